import ProconsulSystem
import NIOCore
import ProconsulKernel
import ProconsulStore
import Synchronization

/// Tracks the log index up to which proxies have had time to report on config entries. An index is needed because
/// config entries have no timestamp.
final class ReportHorizon: LeaderTask {
  private struct State {
    var index: UInt64 = 0
    /// The applied index at the latest ticks, oldest first.
    var samples: [UInt64] = []
    var ticks: RepeatedTask?
  }

  /// A report takes up to ten seconds from a proxy to the leader.
  private static let tickInterval = TimeAmount.seconds(5)
  private static let ticksPerReport = 3

  private let store: StateStore
  private let loop: any EventLoop
  private let state = Mutex(State())

  init(_ leader: LeaderContext) {
    store = leader.store
    loop = leader.loop
  }

  /// The index of the horizon; nil on a follower.
  var index: UInt64? { state.withLock { $0.ticks == nil ? nil : $0.index } }

  func startLeading() {
    let ticks = loop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.tickInterval) { [weak self] _ in self?.tick()
    }
    state.withLock { exchange(&$0, with: State(ticks: ticks)) }.ticks?.cancel()
  }

  func stopLeading() { state.withLock { $0.ticks.take() }?.cancel() }

  /// A report shows that the audit has begun.
  func noteReport() {
    let applied = store.current.appliedIndex
    state.withLock { $0.index = max($0.index, applied) }
  }

  private func tick() {
    let applied = store.current.appliedIndex
    state.withLock { state in
      state.samples.append(applied)
      if state.samples.count > Self.ticksPerReport { state.index = max(state.index, state.samples.removeFirst()) }
      checkInvariant(state.samples.count <= Self.ticksPerReport, "only the samples of one reporting period are kept")
    }
  }
}
