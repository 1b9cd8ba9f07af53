import Model
import NIOCore
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry
import Synchronization

/// Deletes keys at the end of their TTL while this server leads. The times are in the state, so an election extends none.
final class KeyReaper: LeaderTask {
  private struct State {
    var isLeading = false
    var timer: (task: Scheduled<Void>, due: Timestamp)?
    /// Deletions without a result yet.
    var pending = 0
    var hasFailed = false
  }

  private static let deletionsAtOnce = 1024
  /// The timer is monotonic, and the wall clock may be set meanwhile.
  private static let waitMax = GoDuration.seconds(10)
  private static let retryDelay = GoDuration.seconds(1)
  private static let expired = MetricsRegistry.shared.counter("kvs.expired")

  private let datacenter: String
  private let current: @Sendable () -> StateSnapshot
  private let proposals: LeaderProposals
  private let loop: any EventLoop
  private let now: @Sendable () -> Timestamp
  private let state = Mutex(State())

  init(_ leader: LeaderContext) {
    datacenter = leader.datacenter
    current = leader.current
    proposals = leader.proposals
    loop = leader.loop
    now = leader.wallClock
  }

  func startLeading() {
    state.withLock { $0.isLeading = true }
    schedule()
  }

  func stopLeading() {
    state.withLock {
      $0.isLeading = false
      $0.timer.take()?.task.cancel()
    }
  }

  func applied(_ batch: AppliedBatch) { schedule() }

  private func schedule() {
    let current = current()
    guard !current.expiringKeys.isEmpty,
      let due = current.keysToExpire.first(where: { _ in true })?.value.expirationTime
    else { return }
    state.withLock { state in
      guard state.isLeading, state.pending == 0, state.timer.map({ due < $0.due }) ?? true else { return }
      let delay = min(max(due.since(now()), state.hasFailed ? Self.retryDelay : .zero), Self.waitMax)
      state.timer?.task.cancel()
      state.timer = (loop.scheduleTask(in: .nanoseconds(delay.nanoseconds)) { [weak self] in self?.reap() }, due)
    }
  }

  private func reap() {
    let now = now()
    let rows = Array(
      current().keysToExpire.prefix(Self.deletionsAtOnce).prefix { $0.value.expirationTime <= now })
    state.withLock {
      $0.timer.take()?.task.cancel()
      $0.pending += rows.count
      $0.hasFailed = false
    }
    if rows.isEmpty { schedule() }
    for row in rows { proposals.propose(deletion(of: row.value)) { [weak self] in self?.finished($0) } }
  }

  /// With check-and-set, so that a key that was written again in the meantime stays.
  private func deletion(of expired: KVEntry) -> Command {
    var request = KVSRequest(op: .deleteCAS, entry: KVEntry())
    request.datacenter = datacenter
    request.token = CommandAuthor(.ttl).logged
    request.dirEnt.key = expired.key
    request.dirEnt.modifyIndex = expired.modifyIndex
    return Command(request)
  }

  private func finished(_ result: Result<CommandResult, ServerError>) {
    if result == .success(.bool(true)) { Self.expired.increment() }
    state.withLock {
      $0.pending -= 1
      if case .failure = result { $0.hasFailed = true }
    }
    schedule()
  }
}
