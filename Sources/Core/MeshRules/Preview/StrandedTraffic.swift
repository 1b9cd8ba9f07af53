package import Model

/// Traffic that a change sends to a service or subset without a healthy instance.
package struct StrandedTraffic: Record {
  /// The service that callers ask for.
  package var service = ServiceName()
  package var target = ServiceName()
  package var subset = ""
  package var datacenter = ""
  /// The affected percentage of the service's traffic, or of one route's traffic.
  package var percent = 0.0
  /// Whether a failover target takes the traffic. If not, the calls fail.
  package var failsOver = false
  /// A sentence that describes this finding.
  package var text = ""

  package init() {}

  package static let schema = Schema<StrandedTraffic>("StrandedTraffic") {
    $0.field("Service", \.service)
    $0.field("Target", \.target)
    $0.field("Subset", \.subset, .omitEmpty)
    $0.field("Datacenter", \.datacenter)
    $0.field("Percent", \.percent)
    $0.field("FailsOver", \.failsOver)
    $0.field("Text", \.text)
  }
}
