import Model
import ProconsulBaseSubjects

/// A service's upstreams and downstreams, for the web interface.
struct UITopology: Record {
  var `protocol` = ""
  var isTransparent = false
  var upstreams: [UINeighbor] = []
  var downstreams: [UINeighbor] = []
  var isFiltered = false

  init() {}

  init(_ answer: IndexedServiceTopology, datacenter: String) {
    isFiltered = answer.isFiltered
    guard let found = answer.topology else { return }
    self.protocol = found.protocol
    isTransparent = found.isTransparent
    upstreams = UINeighbor.all(found.upstreams, found.upstreamSources, found.upstreamDecisions)
    for name in found.routedUpstreams {
      var summary = UIServiceSummary()
      summary.name = name
      summary.datacenter = datacenter
      upstreams.append(UINeighbor(summary, found.upstreamSources, found.upstreamDecisions))
    }
    downstreams = UINeighbor.all(found.downstreams, found.downstreamSources, found.downstreamDecisions)
  }

  static let schema = Schema<UITopology>("agent.ServiceTopology") {
    $0.field("Protocol", \.protocol)
    $0.field("TransparentProxy", \.isTransparent)
    $0.field("Upstreams", \.upstreams)
    $0.field("Downstreams", \.downstreams)
    $0.field("FilteredByACLs", \.isFiltered)
  }
}

/// An upstream or downstream service.
struct UINeighbor: Record {
  var summary = UIServiceSummary()
  /// How the dependency was discovered.
  var source = ""
  var intention = IntentionSummary()

  init() {}

  init(_ summary: UIServiceSummary, _ sources: [String: String], _ decisions: [String: IntentionSummary]) {
    self.summary = summary
    source = sources[summary.name] ?? ""
    intention = decisions[summary.name] ?? IntentionSummary()
  }

  /// - Parameter nodes: the instances of the services, and their proxies.
  static func all(
    _ nodes: [CheckServiceNode], _ sources: [String: String], _ decisions: [String: IntentionSummary]
  ) -> [UINeighbor] {
    let instances = nodes.compactMap(\.instance)
    return UIServiceSummary.summaries(of: instances, datacenter: instances.first?.node.value.datacenter ?? "")
      .filter { $0.kind != ServiceKind.connectProxy }
      .map { UINeighbor($0, sources, decisions) }
  }

  static let schema = Schema<UINeighbor>("agent.ServiceTopologySummary") {
    $0.embed(\.summary)
    $0.field("Source", \.source)
    $0.field("Intention", \.intention)
  }
}
