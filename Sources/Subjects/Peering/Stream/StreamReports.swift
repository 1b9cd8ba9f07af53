import Model
import ProconsulTelemetry
import Synchronization

/// What the leader knows of a peering's stream.
struct StreamReport: Sendable {
  var status = PeeringStreamStatus()
  var isConnected = false
  /// Why the last stream ended, or the last attempt to open one failed.
  var failure: (reason: String, needsNewToken: Bool)?
  /// In nanoseconds of the leader's clock; nil if there has been no stream.
  var disconnectedAt: UInt64?
  /// One of the resources that either side refuses at present, with the reason.
  var refusal: String?

  /// How long a peer may be away before it counts as unhealthy, in nanoseconds.
  private static let tolerance: UInt64 = 120_000_000_000

  func isHealthy(now: UInt64) -> Bool {
    refusal == nil && (isConnected || disconnectedAt.map { now &- $0 < Self.tolerance } ?? false)
  }
}

/// The reports of all peerings, by id, for readers on any thread.
final class StreamReports: Sendable {
  private let reports = Mutex<[String: StreamReport]>([:])

  func update(_ id: String, _ change: (inout StreamReport) -> Void) {
    reports.withLock { change(&$0[id, default: StreamReport()]) }
  }

  func keep(only ids: Set<String>) { reports.withLock { $0 = $0.filter { ids.contains($0.key) } } }

  /// A stored peering with the state of its stream.
  func shown(_ stored: Peering) -> Peering {
    var peering = stored
    let report = reports.withLock { $0[stored.id] } ?? StreamReport()
    peering.streamStatus = report.status
    if stored.hasEnded { return peering }
    peering.streamStatus?.problem = (report.isConnected ? report.refusal : report.failure?.reason) ?? ""
    if report.isConnected {
      peering.state = .active
    } else if let failure = report.failure {
      peering.streamStatus?.needsNewToken = failure.needsNewToken
      peering.state = .failing
    }
    return peering
  }

  /// Sets the gauges for the peerings of all partitions, and removes the gauges of peerings that no longer exist.
  static func publishMetrics(of partitions: [(reports: StreamReports, peerings: [Peering])], now: UInt64) {
    let peerings = partitions.flatMap(\.peerings)
    let all = Dictionary(partitions.flatMap { $0.reports.reports.withLock { $0 } }) { first, _ in first }
    func set(_ name: String, _ value: (StreamReport) -> Int) {
      var values: [[MetricLabel]: Double] = [:]
      for peering in peerings {
        let labels = [MetricLabel("peer_name", peering.name), MetricLabel("peer_id", peering.id)]
        values[labels] = Double(value(all[peering.id] ?? StreamReport()))
      }
      MetricsRegistry.shared.setGauges(name, values)
    }
    set("peering.healthy") { $0.isHealthy(now: now) ? 1 : 0 }
    set("peering.exported_services") { $0.status.exportedServices.count }
    set("peering.imported_services") { $0.status.importedServices.count }
  }
}

enum PeeringMetrics {
  static let opened = MetricsRegistry.shared.counter("peering.stream.opened")
  static let failed = MetricsRegistry.shared.counter("peering.stream.failed")
  static let sent = MetricsRegistry.shared.counter("peering.resources.sent")
  static let received = MetricsRegistry.shared.counter("peering.resources.received")
  static let refused = MetricsRegistry.shared.counter("peering.resources.refused")
  static let commands = MetricsRegistry.shared.counter("peering.import.commands")
}
