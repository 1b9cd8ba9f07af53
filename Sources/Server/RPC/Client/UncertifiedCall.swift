import Model
package import NIOCore
package import ProconsulCA
import ProconsulRPCFraming

/// An RPC by an agent without a certificate, on its own connection (first byte 7; wire/rpc.md, section 2.4).
package struct UncertifiedCall: Sendable {
  private let security: OutgoingSecurity
  private let single: SingleCall

  package init(
    group: any EventLoopGroup, security: OutgoingSecurity, localAddress: String? = nil,
    timeout: TimeAmount = .seconds(30)
  ) {
    self.security = security
    single = SingleCall(group: group, localAddress: localAddress, timeout: timeout)
  }

  /// Requests the first certificate from a server.
  package func autoEncrypt(
    signingRequest: String, datacenter: String, token: String, at address: String
  ) async throws -> AutoEncryptReply {
    var request = CASignRequest()
    request.csr = signingRequest
    request.token = token
    let argument = RPCArgument(request, in: datacenter)
    return try AutoEncryptReply(decoding: try await call("AutoEncrypt.Sign", argument, at: address))
  }

  /// Requests the initial configuration of an agent (`auto_config`) from a server.
  package func initialConfiguration(_ request: AutoConfigRequest, at address: String) async throws -> AutoConfigResponse
  {
    let argument = RPCArgument(AutoConfigCall(request), in: request.datacenter)
    return try AutoConfigReply(decoding: try await call(InitialConfiguration.method, argument, at: address)).message
  }

  private func call(_ method: String, _ argument: RPCArgument, at address: String) async throws -> ByteBuffer {
    try await single.send(method, argument, to: address, opening: .insecureTLS) { security.secure($0, to: address) }
  }
}
