package import NIOCore
import Synchronization

/// Waits until this server has applied everything that the leader had logged when the wait started.
///
/// The leader is asked for its last index, one request at a time for all waiters. Those that arrive during a request wait for
/// the next one, because its response may be too old for them.
package final class CatchUp: Sendable {
  /// Delay between requests.
  static let pause = TimeAmount.milliseconds(10)
  /// After this time the current state is used as it is.
  package static let timeout = TimeAmount.seconds(2)
  /// A check costs one atomic load.
  private static let pollInterval = TimeAmount.milliseconds(5)

  /// The progress of this server and of the leader.
  package struct Indexes: Sendable {
    /// The last index applied by this server.
    package var applied: @Sendable () -> UInt64
    /// Requests the last index of the leader's log; nil if the leader does not respond.
    package var leader: @Sendable (@escaping @Sendable (UInt64?) -> Void) -> Void
    /// Whether this server knows a leader, but its own state is not usable yet.
    package var isWaitingForState: @Sendable () -> Bool = { false }

    package init(
      applied: @escaping @Sendable () -> UInt64,
      leader: @escaping @Sendable (@escaping @Sendable (UInt64?) -> Void) -> Void
    ) {
      self.applied = applied
      self.leader = leader
    }
  }

  private struct State {
    var indexes: Indexes?
    var waiting: [@Sendable (UInt64?) -> Void] = []
    var isAsking = false
  }

  private let loop: any EventLoop
  private let state = Mutex(State())

  init(on loop: any EventLoop) { self.loop = loop }

  /// Before this call, waits end immediately.
  package func connect(_ indexes: Indexes) { state.withLock { $0.indexes = indexes } }

  var isWaitingForState: Bool { state.withLock { $0.indexes }?.isWaitingForState() ?? false }

  /// - Parameter done: runs on any thread, with the leader's last index if the leader responded.
  func run(_ done: @escaping @Sendable (UInt64?) -> Void) {
    let begins = state.withLock { state in
      state.waiting.append(done)
      defer { state.isAsking = true }
      return !state.isAsking
    }
    if begins { ask() }
  }

  /// - Returns: whether the leader responded and this server has reached the leader's index.
  func wait() async -> Bool {
    let index = await withCheckedContinuation { continuation in run { continuation.resume(returning: $0) } }
    guard let index, let applied = state.withLock({ $0.indexes })?.applied() else { return false }
    return applied >= index
  }

  private func ask() {
    let (waiting, indexes) = state.withLock { state in
      defer { state.waiting = [] }
      return (state.waiting, state.indexes)
    }
    guard let indexes else {
      askNext()
      for done in waiting { done(nil) }
      return
    }
    let deadline = loop.now + Self.timeout
    indexes.leader { [self] index in
      waitUntilApplied(index ?? 0, indexes, until: deadline) { for done in waiting { done(index) } }
      loop.scheduleTask(in: Self.pause) { self.askNext() }
    }
  }

  private func askNext() {
    let continues = state.withLock { state in
      state.isAsking = !state.waiting.isEmpty
      return state.isAsking
    }
    if continues { ask() }
  }

  private func waitUntilApplied(
    _ index: UInt64, _ indexes: Indexes, until deadline: NIODeadline, _ done: @escaping @Sendable () -> Void
  ) {
    if indexes.applied() >= index || loop.now >= deadline { return done() }
    loop.scheduleTask(in: Self.pollInterval) { self.waitUntilApplied(index, indexes, until: deadline, done) }
  }
}
