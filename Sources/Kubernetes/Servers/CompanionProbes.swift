import Basics
import NIOCore
import ProconsulHTTPServer
import Synchronization

/// `/started` once the server may start, and `/ready` once it has joined. It stays ready when the quorum is lost later,
/// because it still answers stale reads and DNS. `/stopping` is answered once the server may stop.
final class CompanionProbes: RequestHandler, Sendable {
  let isPrepared = Atomic(false)
  let hasJoined = Atomic(false)
  let shutdown = Mutex<ServerShutdown?>(nil)

  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    // Anybody may ask for this, since only the StatefulSet decides whether a server leaves.
    if request.path == "/stopping", let shutdown = shutdown.withLock({ $0 }) {
      let send = response.loop.hopping { response.send(.ok, text: "") }
      Task {
        await shutdown.prepare()
        send()
      }
      return .respond
    }
    let passes = request.path == "/started" ? isPrepared.load(ordering: .relaxed) : hasJoined.load(ordering: .relaxed)
    response.send(passes ? .ok : .serviceUnavailable, text: "")
    return .respond
  }
}
