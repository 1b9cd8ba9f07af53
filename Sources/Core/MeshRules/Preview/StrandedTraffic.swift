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

extension MeshPreview {
  /// The traffic that the change strands. Omits traffic that was already equally affected before the change.
  package var strandedTraffic: [StrandedTraffic] {
    rerouted.flatMap { service, old, new in
      new.filter { share in
        share.isStranded
          && !old.contains {
            $0.isStranded && $0.match == share.match && $0.target.id == share.target.id
              && $0.percent + 0.001 >= share.percent && ($0.serving == nil || share.serving != nil)
          }
      }.map { traffic($0, of: service) }
    }
  }

  private func traffic(_ share: Share, of service: ServiceName) -> StrandedTraffic {
    var traffic = StrandedTraffic()
    traffic.service = service
    traffic.target = share.target.serviceName
    traffic.subset = share.target.serviceSubset
    traffic.datacenter = datacenter
    traffic.percent = (Double(share.percent) * 100).rounded() / 100
    traffic.failsOver = share.serving != nil
    let percent = traffic.percent == traffic.percent.rounded() ? String(Int(traffic.percent)) : String(traffic.percent)
    let route = share.route > 0 ? " that matches route \(share.route)" : ""
    traffic.text =
      "\(percent)% of the traffic to \(service.label)\(route) would go to \(label(of: share.target)), which has no healthy instance. "
      + (share.serving.map { "The failover would send it to \(label(of: $0))." } ?? "Those calls would fail.")
    return traffic
  }
}

extension MeshPreview.Share {
  var isStranded: Bool { serving?.id != target.id }
}
