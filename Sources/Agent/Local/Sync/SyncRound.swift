import Logging
import Model
import NIOCore
import Synchronization

/// Carries out a list of writes, a few at a time, and completes when all have responses.
///
/// The node comes first, then services, then single checks: a check cannot be registered before its service. Until the catalog
/// has the current node info, its services and checks are not written: the node in the catalog may be another one. Runs on one
/// event loop, which also receives the responses.
///
/// Services are registered before others are removed, so that callers always find an instance that gets a new ID. Only one whose
/// check moves to its successor goes first, since it would pass as healthy without that check.
final class SyncRound: Sendable {
  /// Maximum number of concurrent writes. Those that are sent together share a packet, and a batch in the leader's log.
  static let parallelWrites = 16

  private struct RoundState {
    var phases: [[SyncAction]]
    var underWay = 0
    var failed = false
    var isStarting = false
    var completion: (@Sendable (Bool) -> Void)?
  }

  private let progress: Mutex<RoundState>
  private let perform: @Sendable (SyncAction, @escaping @Sendable (Bool) -> Void) -> Void

  /// - Parameters:
  ///   - perform: executes one action and reports whether it is done.
  ///   - completion: receives whether all actions are done.
  init(
    _ actions: [SyncAction], perform: @escaping @Sendable (SyncAction, @escaping @Sendable (Bool) -> Void) -> Void,
    completion: @escaping @Sendable (Bool) -> Void
  ) {
    var phases: [[SyncAction]] = [[], [], [], [], []]
    for action in actions { phases[action.phase].append(action) }
    // Actions are taken from the end of a list.
    progress = Mutex(RoundState(phases: phases.map { $0.reversed() }, completion: completion))
    self.perform = perform
  }

  /// Starts all actions that may start. An immediate response re-enters this function and leaves the rest to the running loop.
  func run() {
    let isReentered = progress.withLock { progress in
      defer { progress.isStarting = true }
      return progress.isStarting
    }
    guard !isReentered else { return }
    while let action = next() {
      perform(action) { [self] settled in
        progress.withLock {
          $0.underWay -= 1
          guard !settled else { return }
          $0.failed = true
          if action == .updateNode { $0.phases = [] }
        }
        run()
      }
    }
    progress.withLock { $0.isStarting = false }
    finishIfDone()
  }

  /// The next action that may start. A phase starts when the previous one has ended.
  private func next() -> SyncAction? {
    progress.withLock { progress in
      guard progress.underWay < Self.parallelWrites else { return nil }
      while let phase = progress.phases.first, phase.isEmpty, progress.underWay == 0 { progress.phases.removeFirst() }
      guard let action = progress.phases.first?.last else { return nil }
      progress.phases[0].removeLast()
      progress.underWay += 1
      return action
    }
  }

  private func finishIfDone() {
    let done: (completion: @Sendable (Bool) -> Void, failed: Bool)? = progress.withLock { progress in
      guard progress.underWay == 0, progress.phases.allSatisfy(\.isEmpty), let completion = progress.completion else {
        return nil
      }
      progress.completion = nil
      return (completion, progress.failed)
    }
    done?.completion(done?.failed == false)
  }
}

extension SyncAction {
  fileprivate var phase: Int {
    switch self {
    case .updateNode: 0
    case .deregisterService(_, hasCededCheck: true): 1
    case .registerService: 2
    case .deregisterService: 3
    case .registerCheck, .deregisterCheck: 4
    }
  }
}
