import NIOCore
import ProconsulHTTPServer
import ProconsulRPC
import ProconsulTelemetry

/// Logs why clients of a protocol with a plaintext port and a TLS port could not connect, and what to change.
struct HandshakeLog: Sendable {
  private let plain: RejectionLog
  private let secure: RejectionLog
  /// What a client has to change to use TLS, and to do without.
  private let toUseTLS: String
  private let toUsePlaintext: String
  /// The block of options for the TLS port.
  private let options: String

  static func http() -> HandshakeLog {
    let logger = LogOutput.logger("agent.http")
    return HandshakeLog(
      plain: RejectionLog(logger, port: "HTTP port"), secure: RejectionLog(logger, port: "HTTPS port"),
      toUseTLS: "give it an https:// address or CONSUL_HTTP_SSL=true, or point it at ports.http",
      toUsePlaintext: "give it an http:// address without CONSUL_HTTP_SSL, or point it at ports.https",
      options: "tls.https")
  }

  static func grpc() -> HandshakeLog {
    let logger = LogOutput.logger("agent.envoy")
    return HandshakeLog(
      plain: RejectionLog(logger, port: "port for gRPC"), secure: RejectionLog(logger, port: "port for gRPC over TLS"),
      toUseTLS: "give it an https:// address in -grpc-addr and the CA in -grpc-ca-file, or point it at ports.grpc",
      toUsePlaintext: "give it a -grpc-addr without https://, or point it at ports.grpc_tls", options: "tls.grpc")
  }

  var report: HandshakeProblem.Report {
    { problem, client in
      switch problem {
      case .plaintext: secure.log("the client sent plaintext, but this port uses TLS: \(toUseTLS)", from: client)
      case .unexpectedTLS:
        plain.log("the client began a TLS handshake, but this port does not use TLS: \(toUsePlaintext)", from: client)
      case .failed(let reason):
        secure.log("\(reason); compare the client's CA, certificate and TLS versions with \(options)", from: client)
      }
    }
  }
}
