import NIOCore
import ProconsulTelemetry

/// The record of one request or one TCP connection, from which metrics, access logs, spans and tap events are made.
final class StreamInfo {
  let connection: ConnectionInfo
  let start: NIODeadline
  var end: NIODeadline
  /// Nil for TCP.
  var request: Head?
  var response: Head?
  var failure: Failure?
  var isHTTP2 = false
  var route: Route?
  var cluster: Cluster?
  /// That of the latest try.
  var instance: Instance?
  var trace: TraceContext?
  /// What RBAC saw when it allowed the request, and forwarding removes or rewrites. Needed to authorize it again.
  var authorized: (authority: String, claims: VerifiedClaims)?
  /// From the downstream.
  var bytesReceived = 0
  /// To the downstream.
  var bytesSent = 0

  init(connection: ConnectionInfo, start: NIODeadline) {
    self.connection = connection
    self.start = start
    end = start
  }

  /// 0 for TCP, and if no response was sent.
  var status: Int {
    if let response { return response.status }
    guard request != nil, let failure else { return 0 }
    return failure.codes.http
  }

  var duration: TimeAmount { end - start }
  var milliseconds: Double { duration.seconds * 1000 }

  func recordStats() {
    cluster?.stats.record(self)
    route?.stats.record(self)
  }
}
