import Model
package import NIOCore
package import ProconsulEnrollment
import ProconsulKernel
import ProconsulRPCFraming
import TransportSecurity

/// The calls with which a machine enrolls and renews its certificate (wire/rpc.md, "Enrollment").
package struct EnrollmentDialer: Sendable {
  private static let handshakeTimeout = TimeAmount.seconds(5)

  private let single: SingleCall

  package init(group: any EventLoopGroup, localAddress: String?) {
    single = SingleCall(group: group, localAddress: localAddress, timeout: .seconds(15))
  }

  /// The CAs that a server claims to have, in PEM. The server is not verified.
  package func authorities(at address: String) async throws -> [String] {
    try [String](decoding: await send(EnrollmentCall.authoritiesMethod, RPCArgument(RPCEmpty()), to: address, nil))
  }

  /// Sends the call only after the TLS handshake has proved that one of `authorities` certified a server named
  /// `serverName`.
  package func enroll(_ call: EnrollmentCall, at address: String, trusting authorities: [String], serverName: String)
    async throws -> EnrollmentAnswer
  {
    try EnrollmentAnswer(
      decoding: await send(EnrollmentCall.method, RPCArgument(call), to: address, (authorities, serverName)))
  }

  private func send(
    _ method: String, _ argument: RPCArgument, to address: String, _ trust: (authorities: [String], name: String)?
  ) async throws -> ByteBuffer {
    let context = try TransportSecurity.enrollmentContext(trusting: trust?.authorities)
    return try await single.send(method, argument, to: address, opening: .enrollment) {
      OutgoingSecurity.handshake(
        on: $0, context, trust.map { ServerName($0.name) } ?? .any, timeout: Self.handshakeTimeout)
    }
  }
}

extension EnrollmentCall: RPCGeneralRequest {}
