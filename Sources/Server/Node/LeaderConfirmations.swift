import NIOCore
import ProconsulRaft
import Synchronization

/// Lets the consistent reads of one turn of an event loop share a confirmation of leadership, and with it the thread switches.
///
/// A read may only use a confirmation that was requested after the read arrived (the Raft dissertation, section 6.4).
final class LeaderConfirmations: Sendable {
  typealias Completion = @Sendable (Result<Void, RaftError>) -> Void

  /// The reads of each loop for which no confirmation has been requested yet.
  private let waiting = Mutex<[ObjectIdentifier: [Completion]]>([:])
  private let verify: @Sendable (@escaping Completion) -> Void

  /// - Parameter verify: requests a confirmation from Raft.
  init(verify: @escaping @Sendable (@escaping Completion) -> Void) { self.verify = verify }

  /// - Parameter completion: runs on `loop`.
  func confirm(on loop: any EventLoop, _ completion: @escaping Completion) {
    let count = waiting.withLock { waiting in
      waiting[ObjectIdentifier(loop), default: []].append(completion)
      return waiting[ObjectIdentifier(loop)]?.count
    }
    guard count == 1 else { return }
    loop.execute {
      let reads = self.waiting.withLock { $0.removeValue(forKey: ObjectIdentifier(loop)) } ?? []
      self.verify { result in
        loop.execute { for read in reads { read(result) } }
      }
    }
  }
}
