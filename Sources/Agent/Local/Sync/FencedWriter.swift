import ProconsulSystem
import Model
import NIOCore
import ProconsulBaseSubjects
import ProconsulKernel
import Synchronization

/// Sends a write to the leader of the agent's datacenter.
protocol CatalogWriter: Sendable {
  func write<Write: NodeWrite>(
    _ request: Fenced<Write>, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<SyncReceipt, ServerError>) -> Void)
}

struct BackendWriter: CatalogWriter {
  let backend: any Backend

  func write<Write: NodeWrite>(
    _ request: Fenced<Write>, in scope: Scope, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<SyncReceipt, ServerError>) -> Void
  ) { backend.write(request, in: scope, datacenter: backend.datacenter, token: token, on: loop, completion) }
}

/// Sends the agent's writes under an epoch, and abandons the epoch when the outcome of a write is unknown. The leader
/// then rejects that write if it arrives after a later one (`WriteFences`).
final class FencedWriter: Sendable {
  typealias Completion = @Sendable (Result<Bool, ServerError>) -> Void

  private struct Epoch: Equatable {
    /// The current epoch; 0 asks the leader for a new one.
    var number: UInt64 = 0
    /// Counts the changes of `number`. A response to a request from before a change may carry an older epoch.
    var version = 0
  }

  /// The maximum number of attempts per write. A second attempt is normal after an election. More are needed only if
  /// other writes fail in the meantime.
  private static let attemptsMax = 4

  private let servers: any CatalogWriter
  private let epoch = Mutex(Epoch())

  init(_ servers: any CatalogWriter) { self.servers = servers }

  func write<Write: NodeWrite>(
    _ write: Write, in scope: Scope, token: String, attempt: Int = 1, on loop: any EventLoop,
    _ completion: @escaping Completion
  ) {
    checkInvariant(attempt <= Self.attemptsMax, "retries stop at the limit")
    let sent = epoch.withLock { $0 }
    let request = Fenced(write, epoch: sent.number)
    servers.write(request, in: scope, token: token, on: loop) { [self] result in
      switch result {
      case .success(let receipt) where receipt.retryWithEpoch == 0: completion(.success(true))
      case .success(let receipt):
        replace(sent, by: receipt.retryWithEpoch)
        guard attempt < Self.attemptsMax else {
          return completion(.failure(.rejected("the leader keeps rejecting the epoch of this agent's writes")))
        }
        self.write(write, in: scope, token: token, attempt: attempt + 1, on: loop, completion)
      case .failure(let error):
        if error.leavesWriteUncertain { epoch.withLock { $0 = Epoch(number: 0, version: $0.version + 1) } }
        completion(.failure(error))
      }
    }
  }

  private func replace(_ sent: Epoch, by number: UInt64) {
    epoch.withLock { if $0 == sent { $0 = Epoch(number: number, version: sent.version + 1) } }
  }
}

extension ServerError {
  /// Whether the write may still be applied. Only errors that are known to rule that out say no.
  var leavesWriteUncertain: Bool {
    switch self {
    case .noLeader, .noServers, .invalid, .rateLimited, .overloaded, .throttled, .tooManyCalls: false
    default: !isRefusal && !isNamespaceRefusal
    }
  }
}
