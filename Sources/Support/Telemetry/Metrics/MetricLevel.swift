import Synchronization

/// A gauge that holds until it changes, such as the number of open connections. It is reported in every interval, whereas a plain
/// gauge expires when nobody sets it. Lives as long as the process.
package final class MetricLevel: Sendable {
  private let number = Atomic<Int>(0)
  private let opened: MetricCounter?

  /// - Parameter opened: the name of a counter of all increments.
  package init(_ name: String, opened: String? = nil, _ labels: [MetricLabel] = []) {
    let registry = MetricsRegistry.shared
    self.opened = opened.map { registry.counter($0, labels) }
    registry.addCollector { $0.gauge(name, labels).set(Double(self.value)) }
  }

  package var value: Int { number.load(ordering: .relaxed) }

  package func set(_ value: Int) { number.store(value, ordering: .relaxed) }

  package func add(_ change: Int) {
    number.wrappingAdd(change, ordering: .relaxed)
    if change > 0 { opened?.increment(by: change) }
  }
}
