import Basics
package import Model
import ProconsulAgentConfiguration
import ProconsulCA
import ProconsulDNS
package import ProconsulHTTPAPI
import ProconsulLastGood
import ProconsulOperator
import ProconsulServer
import ProconsulStore
import ProconsulSystem
import ProconsulTelemetry
import Synchronization
import TransportSecurity

extension MetricsSettings {
  init(_ telemetry: RuntimeConfiguration.Telemetry) {
    self.init()
    prefix = telemetry.metricsPrefix
    hostName = telemetry.disableHostname ? nil : NodeIdentity.hostName
    allowedPrefixes = telemetry.allowedPrefixes
    blockedPrefixes = telemetry.blockedPrefixes
    exportsOTLP = !telemetry.otlp.endpoint.isEmpty
    filterDefault = telemetry.filterDefault
    prometheusRetention = telemetry.prometheusRetention.nanoseconds / 1_000_000_000
    if telemetry.prometheusRetention > .zero { prometheusRetention = max(prometheusRetention, 1) }
  }
}

extension RuntimeConfiguration.Telemetry {
  /// The configured metrics servers.
  var targets: [MetricsTarget] {
    var targets: [MetricsTarget] = []
    if let statsdAddress { targets.append(MetricsTarget(statsdAddress)) }
    if let statsiteAddress { targets.append(MetricsTarget(statsiteAddress)) }
    if let dogstatsdAddress { targets.append(MetricsTarget(dogstatsdAddress, tags: dogstatsdTags)) }
    return targets
  }
}

extension Agent {
  /// Starts aggregating metrics and sending them to the configured servers.
  func startMetrics() {
    let telemetry = configuration.telemetry
    let registry = MetricsRegistry.shared
    let driver = MetricsDriver(
      registry, settings: MetricsSettings(telemetry), targets: telemetry.targets,
      logger: LogOutput.logger("agent.telemetry"))
    state.withLock { $0.metrics = driver }
    registry.addCollector { RuntimeMetrics.collect(into: $0) }
    registry.addCollector { [weak self] in self?.collectMetrics(into: $0) }
    if telemetry.enableHostMetrics {
      let host = HostMetrics(dataDirectory: configuration.dataDirectory)
      registry.addCollector { host.collect(into: $0) }
    }
    // A series per service suits only systems with labels.
    let hasLabels = telemetry.prometheusRetention > .zero || !telemetry.otlp.endpoint.isEmpty
    watchCertificates(with: registry, reportsLeaves: hasLabels)
    if let server, hasLabels {
      let census = Mutex(ServiceCensus())
      registry.addCollector { registry in
        let counts = server.isLeader ? census.withLock { $0.take(server.store.current, now: WallClock.seconds) } : [:]
        registry.setGauges("catalog.service.count", label: "service", counts)
      }
    }
    driver.start()
  }

  private func collectMetrics(into registry: MetricsRegistry) {
    registry.gauge("version", [MetricLabel("version", Release.version), MetricLabel("pre_release", "")]).set(1)
    if let expiry = security.certificateExpiry {
      registry.gauge("agent.tls.cert.expiry").set(Double(expiry - Int(WallClock.seconds)))
    }
    registry.gauge("leaf-certs.entries_count").set(Double(leaves.count))
    if let status = lastGood?.status {
      registry.gauge("last_good.size").set(Double(status.size))
      registry.gauge("last_good.outage").set(status.outage?.inSeconds ?? 0)
    }
    collectLeadership(into: registry)
    guard let server else { return }
    server.collectMetrics(into: registry)
    if server.isLeader {
      let state = server.autopilotState
      registry.gauge("autopilot.healthy").set(state.isHealthy ? 1 : 0)
      registry.gauge("autopilot.failure_tolerance").set(Double(state.failureTolerance))
    }
    let datacenter = [MetricLabel("datacenter", configuration.datacenter)]
    registry.gauge("members.servers", datacenter).set(Double(members.aliveCount(role: "consul")))
    registry.gauge("members.clients", datacenter).set(Double(members.aliveCount(role: "node")))
  }

  /// Cheap enough for every scrape, so that a change of the leader shows at once.
  private func collectLeadership(into registry: MetricsRegistry) {
    let isLeader = server?.isLeader == true
    if server != nil {
      for name in ["server.isLeader", "raft.leader"] { registry.gauge(name).set(isLeader ? 1 : 0) }
    }
    if !isLeader { for name in Self.gaugesOfLeader { registry.gauge(name).clear() } }
  }

  private static let gaugesOfLeader = [
    "autopilot.healthy", "autopilot.failure_tolerance", "raft.leader.oldestLogAge", "raft.leader.dispatchNumLogs",
    "raft.commitNumLogs",
  ]

  /// Prints the metrics of the last minute to standard error.
  func printMetrics() {
    let settings = MetricsSettings(configuration.telemetry)
    Self.onOwnThread {
      let console = QueuedSink(to: .standardError, level: .info)
      for interval in MetricsRegistry.shared.recentIntervals { console.writeText(interval.text(settings)) }
    }
  }

  // MARK: answers

  package func describeMetrics(_ writer: inout JSONWriter) {
    Self.encode(MetricsRegistry.shared.lastInterval, configuration.telemetry, &writer)
  }

  package var prometheusMetrics: String? {
    let telemetry = configuration.telemetry
    guard telemetry.prometheusRetention > .zero else { return nil }
    collectLeadership(into: .shared)
    return MetricsRegistry.shared.prometheusText(MetricsSettings(telemetry))
  }

  package func streamMetrics(_ receive: @escaping @Sendable (String) -> Void) -> any LogSubscription {
    let registry = MetricsRegistry.shared
    let listener = registry.addListener { [self] interval in
      var writer = JSONWriter(capacity: 8 * 1024)
      Self.encode(interval, configuration.telemetry, &writer)
      receive(String(decoding: writer.bytes, as: UTF8.self))
    }
    return MetricsSubscription(listener: listener)
  }

  private static func encode(
    _ interval: MetricsInterval, _ telemetry: RuntimeConfiguration.Telemetry, _ writer: inout JSONWriter
  ) {
    let interval = interval.named(MetricsSettings(telemetry))
    writer.beginObject()
    writer.member("Timestamp")
    writer.string(interval.timestamp)
    writer.member("Gauges")
    writer.array(interval.gauges) { writer, gauge in
      writer.beginObject()
      writer.member("Name")
      writer.string(gauge.name)
      writer.member("Value")
      Dynamic.double(gauge.value).encodeJSON(&writer, [])
      encode(gauge.labels, &writer)
      writer.endObject()
    }
    writer.member("Points")
    writer.array([String]()) { $0.string($1) }
    for (name, figures) in [("Counters", interval.counters), ("Samples", interval.samples)] {
      writer.member(name)
      writer.array(figures) { encode($1, &$0) }
    }
    writer.endObject()
  }

  private static func encode(_ figures: MetricsInterval.Figures, _ writer: inout JSONWriter) {
    writer.beginObject()
    writer.member("Name")
    writer.string(figures.name)
    writer.member("Count")
    writer.integer(figures.count)
    for (name, value) in [
      ("Rate", figures.rate), ("Sum", figures.sum), ("Min", figures.minimum), ("Max", figures.maximum),
      ("Mean", figures.mean), ("Stddev", figures.standardDeviation),
    ] {
      writer.member(name)
      Dynamic.double(value).encodeJSON(&writer, [])
    }
    encode(figures.labels, &writer)
    writer.endObject()
  }

  private static func encode(_ labels: [MetricLabel], _ writer: inout JSONWriter) {
    writer.member("Labels")
    writer.beginObject()
    for label in labels {
      writer.member(label.name)
      writer.string(label.value)
    }
    writer.endObject()
  }

  package func describeHost(_ writer: inout JSONWriter) {
    MachineDescription(dataDirectory: configuration.dataDirectory).encodeJSON(&writer)
  }
}

private struct MetricsSubscription: LogSubscription {
  let listener: Int
  func cancel() { MetricsRegistry.shared.removeListener(listener) }
}

/// Counts DNS queries.
struct DNSMetrics: DNSObserver {
  private let domain: MetricSample
  private let reverse: MetricSample

  init(node: String) {
    let labels = [MetricLabel("node", node)]
    domain = MetricsRegistry.shared.sample("dns.domain_query", labels, isHot: true)
    reverse = MetricsRegistry.shared.sample("dns.ptr_query", labels, isHot: true)
  }

  func answered(_ kind: DNSQueryKind, type: DNSRecordType, after duration: Duration) {
    let (seconds, attoseconds) = duration.components
    let milliseconds = Double(seconds) * 1000 + Double(attoseconds) / 1e15
    switch kind {
    case .domain: domain.record(milliseconds)
    case .reverse: reverse.record(milliseconds)
    case .recursive: break
    }
  }
}
