import ProconsulHTTPServer
import TransportSecurity

extension HTTPServer {
  /// Listens at the pod's addresses of both families, or of IPv4 where the kernel has no IPv6.
  func startOnAllAddresses(port: Int, tls: (@Sendable () -> TLSContext?)? = nil) async throws -> Listening {
    do {
      return try await start([HTTPListener(.tcp(host: "::", port: port), tls: tls)])
    } catch {
      return try await start([HTTPListener(.tcp(host: "0.0.0.0", port: port), tls: tls)])
    }
  }
}
