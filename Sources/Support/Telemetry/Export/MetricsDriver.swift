import Basics
package import Logging
import ProconsulSystem
import Synchronization

/// A metrics server.
package struct MetricsTarget: Sendable, Equatable {
  let address: MetricsAddress
  /// Added to all metrics for DogStatsD (`dogstatsd_tags`); nil for statsd and statsite, which have no tags.
  let tags: [String]?

  package init(_ address: MetricsAddress, tags: [String]? = nil) {
    self.address = address
    self.tags = tags
  }
}

/// Ends intervals on time and sends metrics, on its own thread, until the process exits.
package final class MetricsDriver: Sendable {
  /// How metrics are named, and where they are sent.
  struct Plan: Equatable {
    var settings: MetricsSettings
    var targets: [MetricsTarget]
  }

  private let registry: MetricsRegistry
  let plan: Mutex<Plan>
  private let logger: Logger

  package init(
    _ registry: MetricsRegistry, settings: MetricsSettings, targets: [MetricsTarget], logger: Logger
  ) {
    self.registry = registry
    plan = Mutex(Plan(settings: settings, targets: targets))
    self.logger = logger
    registry.declare(MetricDefinition.all)
    setDetail()
  }

  /// Applies a reloaded configuration from the next second on.
  package func update(_ settings: MetricsSettings, targets: [MetricsTarget]) {
    plan.withLock { $0 = Plan(settings: settings, targets: targets) }
    setDetail()
  }

  private func setDetail() {
    let plan = plan.withLock { $0 }
    var detail = MetricDetail()
    if plan.settings.prometheusRetention > 0 || plan.settings.exportsOTLP { detail.insert(.quantiles) }
    if plan.settings.allows(plan.settings.fullName("rpc.server.call", isGauge: false)) { detail.insert(.calls) }
    if !plan.targets.isEmpty { detail.insert(.values) }
    registry.detail.set(detail)
  }

  package func start() {
    guard let thread = SystemThread.start(name: "metrics", { self.run() }) else {
      return logger.error("cannot start the metrics thread")
    }
    thread.detach()
  }

  private static func sleepToNextSecond() {
    SystemThread.sleep(for: .nanoseconds(1_000_000_000 - WallClock.nanoseconds % 1_000_000_000))
  }

  /// Sends every second, and ends the interval every ten seconds by the clock.
  private func run() {
    var followed = plan.withLock { $0 }
    var connections = followed.targets.map { TargetConnection($0, settings: followed.settings) }
    var interval = WallClock.seconds / MetricsRegistry.intervalSeconds
    var isFirst = true
    while true {
      Self.sleepToNextSecond()
      let now = WallClock.seconds
      let wanted = plan.withLock { $0 }
      if wanted != followed {
        followed = wanted
        connections = wanted.targets.map { TargetConnection($0, settings: wanted.settings) }
      }
      let isOver = now / MetricsRegistry.intervalSeconds != interval
      if isOver || isFirst { registry.collect() }
      isFirst = false
      if isOver {
        registry.endInterval(now: now, idleLimit: max(followed.settings.prometheusRetention, 60))
        interval = now / MetricsRegistry.intervalSeconds
      }
      if !connections.isEmpty {
        let changes = registry.takeChanges()
        for outlet in connections { outlet.send(changes, logger) }
      }
    }
  }
}

/// One target with its connection.
private final class TargetConnection {
  private let connection: MetricsConnection
  private let lines: MetricsLines
  private let address: MetricsAddress
  private var isBroken = false

  init(_ target: MetricsTarget, settings: MetricsSettings) {
    address = target.address
    connection = MetricsConnection(address)
    lines = MetricsLines(dialect: target.tags.map { .tagged($0) } ?? .plain, settings: settings)
  }

  func send(_ changes: [MetricChange], _ logger: Logger) {
    var packer = LinePacker(limit: connection.packetLimit)
    for change in changes {
      for line in lines.lines(change) { packer.add(line) }
    }
    let succeeded = connection.send(packer.packets)
    if !succeeded, !isBroken {
      logger.warning("failed to send metrics", metadata: ["address": "\(address)", "error": "\(connection.problem)"])
    }
    isBroken = !succeeded
  }
}
