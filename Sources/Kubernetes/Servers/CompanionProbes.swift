import ProconsulHTTPServer
import Synchronization

/// `/started` once the server may start, and `/ready` once it has joined. It stays ready when the quorum is lost later,
/// because it still answers stale reads and DNS.
final class CompanionProbes: RequestHandler, Sendable {
  let isPrepared = Atomic(false)
  let hasJoined = Atomic(false)

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    let passes = request.path == "/started" ? isPrepared.load(ordering: .relaxed) : hasJoined.load(ordering: .relaxed)
    response.send(passes ? .ok : .serviceUnavailable, text: "")
    return .respond
  }
}
