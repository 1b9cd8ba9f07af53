import Model
import NIOCore
import ProconsulKernel
import ProconsulStore
import ProconsulTelemetry
import Synchronization

/// Reaps tombstones while this server leads: runs `TombstoneExpiry` on an event loop.
final class TombstoneReaper: LeaderTask {
  private struct State {
    var expiry = TombstoneExpiry()
    var timer: Scheduled<Void>?
  }

  private static let duration = MetricsRegistry.shared.sample("leader.reapTombstones")

  private let datacenter: String
  private let current: @Sendable () -> StateSnapshot
  private let proposals: LeaderProposals
  private let loop: any EventLoop
  private let now: @Sendable () -> UInt64
  private let state = Mutex(State())

  init(_ leader: LeaderContext) {
    datacenter = leader.datacenter
    current = leader.current
    proposals = leader.proposals
    loop = leader.loop
    now = leader.now
  }

  func startLeading() { recordDeletion(index: current().tombstoneIndex) }

  func stopLeading() {
    state.withLock {
      $0.timer?.cancel()
      $0 = State()
    }
  }

  func stateReplaced() {
    stopLeading()
    startLeading()
  }

  func resume() {}

  /// Commands of other subjects delete keys, too: transactions, and whatever ends a session.
  func applied(_ batch: AppliedBatch) {
    guard let first = batch.entries.first(where: { $0.command.as(TombstoneRequest.self) == nil }) else { return }
    let newest = current().tombstoneIndex
    if newest >= first.index { recordDeletion(index: newest) }
  }

  private func recordDeletion(index: UInt64) {
    guard index > 0 else { return }
    state.withLock {
      $0.expiry.recordDeletion(index: index, now: now())
      schedule(&$0)
    }
  }

  private func schedule(_ state: inout State) {
    guard state.timer == nil, let deadline = state.expiry.nextDeadline else { return }
    let now = now()
    let delay = Int64(clamping: deadline > now ? deadline - now : 0)
    state.timer = loop.scheduleTask(in: .nanoseconds(delay)) { [weak self] in self?.reap() }
  }

  private func reap() {
    let index = state.withLock {
      $0.timer = nil
      let index = $0.expiry.expired(now: now())
      schedule(&$0)
      return index
    }
    guard let index else { return }
    var request = TombstoneRequest()
    request.datacenter = datacenter
    request.op = "reap"
    request.reapIndex = index
    proposals.propose(Command(request)) { [start = MetricClock.now] _ in Self.duration.record(since: start) }
  }
}
