import Basics
import ProconsulSystem
import Synchronization

/// What to keep beyond the aggregates of the current interval. It costs memory, so only what is exported is kept.
struct MetricDetail: OptionSet, Sendable {
  let rawValue: UInt8
  /// Quantiles, for Prometheus.
  static let quantiles = MetricDetail(rawValue: 1)
  /// Individual values, for statsd-like servers.
  static let values = MetricDetail(rawValue: 2)
  /// The duration of each RPC method.
  static let calls = MetricDetail(rawValue: 4)
}

/// Aggregates the values of a counter or sample under a lock held for some ten nanoseconds. Hot metrics have several stripes,
/// so that threads rarely contend.
final class MetricCell: Sendable {
  struct State: Sendable {
    var interval = Aggregate()
    var totalCount: UInt64 = 0
    var totalSum = 0.0
    var recent = Histogram()
    var older = Histogram()
    /// Unsent values; beyond the limit they are only counted.
    var unsent: [Float] = []
    var unsentCount = 0
    var unsentSum = 0.0
  }

  /// Individual values kept between flushes. If there were more, statsd gets the sampling rate.
  static let unsentMax = 256

  private final class Stripe: Sendable {
    let state = Mutex(State())
  }

  private let stripes: [Stripe]
  private let detail: MetricsDetailSwitch

  /// - Parameter stripes: A power of two.
  init(stripes: Int, detail: MetricsDetailSwitch) {
    self.stripes = (0..<stripes).map { _ in Stripe() }
    self.detail = detail
  }

  /// - Parameter isSample: false for counters, which have no quantiles.
  func add(_ value: Double, isSample: Bool = true) {
    let detail = detail.current
    stripe.state.withLock { state in
      state.interval.add(value)
      state.totalCount &+= 1
      state.totalSum += value
      if detail.isEmpty { return }
      if isSample, detail.contains(.quantiles) { state.recent.add(value) }
      if detail.contains(.values) {
        state.unsentCount &+= 1
        state.unsentSum += value
        if state.unsent.count < Self.unsentMax { state.unsent.append(Float(value)) }
      }
    }
  }

  /// The stripe of the calling thread.
  private var stripe: Stripe {
    if stripes.count == 1 { return stripes[0] }
    return stripes[SystemThread.stripe(among: stripes.count)]
  }

  /// Folds over all stripes, locking one at a time.
  func fold<T>(_ initial: T, _ body: (inout T, inout State) -> Void) -> T {
    var result = initial
    for stripe in stripes { stripe.state.withLock { body(&result, &$0) } }
    return result
  }
}

/// What all cells of a registry keep.
final class MetricsDetailSwitch: Sendable {
  private let value = Atomic<UInt8>(0)
  var current: MetricDetail { MetricDetail(rawValue: value.load(ordering: .relaxed)) }
  func set(_ detail: MetricDetail) { value.store(detail.rawValue, ordering: .relaxed) }
}

/// Counts events.
package final class MetricCounter: Sendable {
  let cell: MetricCell
  init(_ cell: MetricCell) { self.cell = cell }

  package func increment(by amount: Int = 1) { cell.add(Double(amount), isSample: false) }
}

/// Records a value per event; durations are in milliseconds.
package final class MetricSample: Sendable {
  let cell: MetricCell
  init(_ cell: MetricCell) { self.cell = cell }

  package func record(_ value: Double) { cell.add(value) }

  /// Records the time since `start`, a value of `MetricClock.now`.
  package func record(since start: UInt64) { cell.add(Double(MetricClock.now &- start) / 1_000_000) }
}

/// Holds a current value.
package final class MetricGauge: Sendable {
  struct State: Sendable {
    var value = 0.0
    var wasSetInInterval = false
    var isUnsent = false
    var wasEverSet = false
  }
  let state = Mutex(State())

  package func set(_ value: Double) {
    state.withLock { $0 = State(value: value, wasSetInInterval: true, isUnsent: true, wasEverSet: true) }
  }

  /// Withdraws the value. A declared gauge is then NaN, since 0 would have a meaning; any other disappears.
  package func clear() { state.withLock { $0 = State(value: .nan) } }

  var wasEverSet: Bool { state.withLock { $0.wasEverSet } }
}

/// Monotonic nanoseconds, for durations.
package enum MetricClock {
  @inlinable package static var now: UInt64 { MonotonicClock.now() }
}
