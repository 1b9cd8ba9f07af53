import Model
import NIOCore
import ProconsulTelemetry

/// What became of one request, or of one connection that carried bytes.
final class Passage {
  let start: NIODeadline
  var end: NIODeadline
  /// Nil for bytes.
  var request: Head?
  var response: Head?
  var failure: Failure?
  var isHTTP2 = false
  var route: Route?
  var cluster: Cluster?
  var instance: Instance?
  var trace: TraceContext?
  /// What intentions saw of a request that they allowed, and what forwarding takes away from it.
  var judged: (authority: String, claims: [String: Dynamic])?
  /// From the caller, and to them.
  var bytesReceived = 0
  var bytesSent = 0

  init(_ now: NIODeadline) { (start, end) = (now, now) }

  var status: Int { response?.status ?? (request == nil ? 0 : failure?.codes.http ?? 0) }
  var milliseconds: Double { (end - start).seconds * 1000 }

  func count() {
    cluster?.traffic.add(self)
    route?.traffic.add(self)
  }
}

extension SocketAddress {
  var text: String {
    pathname ?? (self.protocol == .inet6 ? "[\(ipAddress ?? "")]" : ipAddress ?? "") + ":\(port ?? 0)"
  }
}
