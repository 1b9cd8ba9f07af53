import NIOCore
import Synchronization

/// Commands that a leader must commit and that no later event would trigger again. If one is lost to a full disk, a
/// restore or a leadership transfer, the missing commands are recomputed and proposed again.
package final class PersistentDuty: Sendable {
  private static let retryDelay = TimeAmount.seconds(1)

  private struct State {
    var isActive = false
    var retry: Scheduled<Void>?
  }

  private let proposals: LeaderProposals
  private let loop: any EventLoop
  private let state = Mutex(State())

  package init(proposals: LeaderProposals, loop: any EventLoop) {
    self.proposals = proposals
    self.loop = loop
  }

  /// - Parameter missing: the commands that the current state lacks, in order.
  package func perform(_ missing: @escaping @Sendable () -> [Command]) {
    state.withLock { $0.isActive = true }
    propose(missing)
  }

  package func stop() {
    state.withLock {
      $0.retry?.cancel()
      $0 = State()
    }
  }

  private func propose(_ missing: @escaping @Sendable () -> [Command]) {
    for command in missing() { proposals.propose(command, ifLost: { [weak self] in self?.retry(missing) }) }
  }

  private func retry(_ missing: @escaping @Sendable () -> [Command]) {
    state.withLock { state in
      guard state.isActive, state.retry == nil else { return }
      state.retry = loop.scheduleTask(in: Self.retryDelay) { [weak self] in self?.retryNow(missing) }
    }
  }

  private func retryNow(_ missing: @escaping @Sendable () -> [Command]) {
    let isActive = state.withLock { state in
      state.retry = nil
      return state.isActive
    }
    if isActive { propose(missing) }
  }
}
