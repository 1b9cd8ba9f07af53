import ProconsulSystem
import Basics
import Synchronization

/// A label of a metric.
package struct MetricLabel: Sendable, Hashable {
  package var name: String
  package var value: String

  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}

enum MetricKind: Sendable, Hashable { case counter, sample, gauge }

/// Identifies a metric: kind, name without prefix (`raft.apply`) and labels.
struct MetricKey: Sendable, Hashable {
  var kind: MetricKind
  var name: String
  var labels: [MetricLabel]
}

/// All metrics of a process. Callers look up a counter once and keep it; counting then bypasses this object.
///
/// As in Consul, values are aggregated over intervals of ten seconds, and the API shows the last complete one. For Prometheus,
/// totals since the start are kept as well.
package final class MetricsRegistry: Sendable {
  /// The registry of this process.
  package static let shared = MetricsRegistry()

  /// Length of an interval in seconds.
  package static let intervalSeconds: Int64 = 10
  /// The number of complete intervals kept.
  static let intervalsKept = 6
  private static let hotStripes = 8
  private static let transientMax = 4096

  enum Metric: Sendable {
    case counter(MetricCounter)
    case sample(MetricSample)
    case gauge(MetricGauge)

    var cell: MetricCell? {
      switch self {
      case .counter(let counter): counter.cell
      case .sample(let sample): sample.cell
      case .gauge: nil
      }
    }
  }

  struct Entry: Sendable {
    var metric: Metric
    /// Whether it is exposed before it has a value.
    var isDeclared = false
    /// Whether no caller holds it, so that it can be dropped when idle.
    var isTransient = false
    /// Seconds since 1970 of the interval in which it last changed.
    var lastChange: Int64
  }

  struct State: Sendable {
    var entries: [MetricKey: Entry] = [:]
    var help: [String: String] = [:]
    var completed: [MetricsInterval] = []
    var start: Int64
    var collectors: [@Sendable (MetricsRegistry) -> Void] = []
    var listeners: [Int: @Sendable (MetricsInterval) -> Void] = [:]
    var nextListener = 0
    var transientCount = 0
  }

  let state: Mutex<State>
  let detail = MetricsDetailSwitch()

  /// - Parameter now: Seconds since 1970.
  init(now: Int64 = WallClock.seconds) {
    state = Mutex(State(start: now - now % Self.intervalSeconds))
  }

  // MARK: metrics

  package func counter(_ name: String, _ labels: [MetricLabel] = [], isHot: Bool = false) -> MetricCounter {
    let metric = find(MetricKey(kind: .counter, name: name, labels: labels)) {
      .counter(MetricCounter(MetricCell(stripes: isHot ? Self.hotStripes : 1, detail: detail)))
    }
    guard case .counter(let counter) = metric else { preconditionFailure("the key names a counter") }
    return counter
  }

  /// A counter exposed to Prometheus from the start. Otherwise `increase()` would miss the first increment.
  package func declaredCounter(_ name: String, _ labels: [MetricLabel] = [], help: String) -> MetricCounter {
    let counter = counter(name, labels)
    state.withLock {
      $0.entries[MetricKey(kind: .counter, name: name, labels: labels)]?.isDeclared = true
      $0.help[name] = help
    }
    return counter
  }

  package func sample(_ name: String, _ labels: [MetricLabel] = [], isHot: Bool = false) -> MetricSample {
    let metric = find(MetricKey(kind: .sample, name: name, labels: labels)) {
      .sample(MetricSample(MetricCell(stripes: isHot ? Self.hotStripes : 1, detail: detail)))
    }
    guard case .sample(let sample) = metric else { preconditionFailure("the key names a sample") }
    return sample
  }

  package func gauge(_ name: String, _ labels: [MetricLabel] = []) -> MetricGauge {
    let metric = find(MetricKey(kind: .gauge, name: name, labels: labels)) { .gauge(MetricGauge()) }
    guard case .gauge(let gauge) = metric else { preconditionFailure("the key names a gauge") }
    return gauge
  }

  private func find(_ key: MetricKey, _ make: () -> Metric) -> Metric {
    state.withLock { state in
      if let entry = state.entries[key] { return entry.metric }
      let metric = make()
      state.entries[key] = Entry(metric: metric, lastChange: state.start)
      return metric
    }
  }

  /// A counter that is dropped when idle, which happens only when `intervalsEnded` rises. Its label values come from
  /// requests, so the number of such counters is limited. Returns nil beyond the limit.
  func transientCounter(_ name: String, _ label: MetricLabel) -> MetricCounter? {
    let key = MetricKey(kind: .counter, name: name, labels: [label])
    let found: Metric? = state.withLock { state in
      if let entry = state.entries[key] { return entry.metric }
      guard state.transientCount < Self.transientMax else { return nil }
      state.transientCount += 1
      let metric = Metric.counter(MetricCounter(MetricCell(stripes: 1, detail: detail)))
      state.entries[key] = Entry(metric: metric, isTransient: true, lastChange: state.start)
      return metric
    }
    guard case .counter(let counter) = found else { return nil }
    return counter
  }

  let intervalsEnded = Atomic(0)

  /// Replaces all gauges of a name by one for each value of a label.
  package func setGauges(_ name: String, label: String, _ values: [String: Int]) {
    setGauges(name, Dictionary(uniqueKeysWithValues: values.map { ([MetricLabel(label, $0.key)], Double($0.value)) }))
  }

  /// Replaces all gauges of a name by one for each list of labels.
  package func setGauges(_ name: String, _ values: [[MetricLabel]: Double]) {
    for (labels, number) in values { gauge(name, labels).set(number) }
    state.withLock { state in
      for key in state.entries.keys where key.name == name && values[key.labels] == nil { state.entries[key] = nil }
    }
  }

  /// Whether `rpc.server.call` is wanted. It has a series for each method, so the filter blocks it by default.
  package var recordsCalls: Bool { detail.current.contains(.calls) }

  /// Declares metrics with their help texts before they have values.
  func declare(_ definitions: [MetricDefinition]) {
    for definition in definitions {
      let known = definition.labels.prefix(1).flatMap { name in definition.labelValues.map { [MetricLabel(name, $0)] } }
      for labels in known.isEmpty ? [[]] : known { declare(definition, labels) }
    }
  }

  private func declare(_ definition: MetricDefinition, _ labels: [MetricLabel]) {
    switch definition.kind {
    case .counter: _ = counter(definition.name, labels)
    case .sample: _ = sample(definition.name, labels)
    case .gauge: _ = gauge(definition.name, labels)
    }
    state.withLock {
      $0.entries[MetricKey(kind: definition.kind, name: definition.name, labels: labels)]?.isDeclared = true
      $0.help[definition.name] = definition.help
    }
  }

  // MARK: collectors

  /// Adds a function that sets gauges before each interval ends.
  package func addCollector(_ collect: @escaping @Sendable (MetricsRegistry) -> Void) {
    state.withLock { $0.collectors.append(collect) }
  }

  func collect() {
    for collect in state.withLock({ $0.collectors }) { collect(self) }
  }

  // MARK: intervals

  /// Ends the current interval.
  ///
  /// - Parameters:
  ///   - now: Seconds since 1970, in the next interval.
  ///   - idleLimit: Seconds after which idle transient metrics are dropped.
  func endInterval(now: Int64, idleLimit: Int64) {
    let (interval, listeners) = state.withLock { state in
      let interval = Self.take(&state)
      state.completed.append(interval)
      if state.completed.count > Self.intervalsKept { state.completed.removeFirst() }
      state.start = now - now % Self.intervalSeconds
      state.entries = state.entries.filter { !$0.value.isTransient || now - $0.value.lastChange <= idleLimit }
      state.transientCount = state.entries.values.reduce(0) { $0 + ($1.isTransient ? 1 : 0) }
      intervalsEnded.add(1, ordering: .relaxed)
      return (interval, Array(state.listeners.values))
    }
    for listener in listeners { listener(interval) }
  }

  /// Returns the values of the current interval and starts a new one.
  private static func take(_ state: inout State) -> MetricsInterval {
    var interval = MetricsInterval(start: state.start)
    for (key, entry) in state.entries {
      var hasChanged = false
      switch entry.metric {
      case .counter(let counter): hasChanged = interval.add(key, Self.take(counter.cell))
      case .sample(let sample): hasChanged = interval.add(key, Self.take(sample.cell))
      case .gauge(let gauge):
        let value: Double? = gauge.state.withLock { state in
          defer { state.wasSetInInterval = false }
          return state.wasSetInInterval ? state.value : nil
        }
        if let value {
          interval.add(key, gauge: value)
          hasChanged = true
        }
      }
      if hasChanged { state.entries[key]?.lastChange = state.start + intervalSeconds }
    }
    return interval
  }

  private static func take(_ cell: MetricCell) -> Aggregate {
    cell.fold(Aggregate()) { sum, state in
      sum.merge(state.interval)
      state.interval = Aggregate()
      swap(&state.recent, &state.older)
      state.recent.clear()
    }
  }

  /// The last complete interval, or the current one if none is complete.
  package var lastInterval: MetricsInterval {
    state.withLock { state in
      if let last = state.completed.last { return last }
      var interval = MetricsInterval(start: state.start)
      for (key, entry) in state.entries {
        if let cell = entry.metric.cell {
          interval.add(key, cell.fold(Aggregate()) { $0.merge($1.interval) })
        } else if case .gauge(let gauge) = entry.metric {
          let current = gauge.state.withLock { $0 }
          if current.wasSetInInterval { interval.add(key, gauge: current.value) }
        }
      }
      return interval
    }
  }

  /// What a counter or sample recorded in about the last minute, whatever its labels.
  package func recent(_ name: String) -> (count: Int, sum: Double, maximum: Double) {
    let (entries, completed) = state.withLock { ($0.entries, $0.completed) }
    var total = Aggregate()
    for (key, entry) in entries where key.name == name {
      total = entry.metric.cell?.fold(total) { $0.merge($1.interval) } ?? total
    }
    for figures in completed.flatMap({ $0.counters + $0.samples }) where figures.name == name {
      total.merge(Aggregate(count: figures.count, sum: figures.sum, maximum: figures.maximum))
    }
    return (total.count, total.sum, total.maximum)
  }

  /// Calls `receive` with each completed interval, on the thread that ends it.
  ///
  /// - Returns: An id for `removeListener`.
  package func addListener(_ receive: @escaping @Sendable (MetricsInterval) -> Void) -> Int {
    state.withLock { state in
      state.nextListener += 1
      state.listeners[state.nextListener] = receive
      return state.nextListener
    }
  }

  package func removeListener(_ listener: Int) {
    state.withLock { _ = $0.listeners.removeValue(forKey: listener) }
  }
}

/// Counters that differ in one label, such as the service name.
package final class LabelledCounter: Sendable {
  /// The counters that a thread has used in one interval, by the value of their label.
  private struct Recent {
    var interval = 0
    var counters: [String: MetricCounter] = [:]
  }

  private let recent = Striped(Recent())
  private let registry: MetricsRegistry
  private let name: String
  private let label: String

  package init(_ name: String, label: String, in registry: MetricsRegistry = .shared) {
    self.registry = registry
    self.name = name
    self.label = label
  }

  /// Increments the counter for a label value. Beyond the limit on such counters, new values are counted in the metric
  /// without labels.
  package func increment(_ value: String) {
    let interval = registry.intervalsEnded.load(ordering: .relaxed)
    let counter = recent.withOwn { recent in
      if recent.interval != interval { recent = Recent(interval: interval) }
      if let known = recent.counters[value] { return known }
      guard let found = registry.transientCounter(name, MetricLabel(label, value)) else {
        return registry.counter(name)
      }
      recent.counters[value] = found
      return found
    }
    counter.increment()
  }
}
