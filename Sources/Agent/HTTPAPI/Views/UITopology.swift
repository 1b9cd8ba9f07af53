import Model
import ProconsulSubjects

/// What a service calls and what calls it, as the user interface wants it.
struct UITopology: Record {
  var `protocol` = ""
  var isTransparent = false
  var upstreams: [UINeighbour] = []
  var downstreams: [UINeighbour] = []
  var isFiltered = false

  init() {}

  init(_ answer: IndexedServiceTopology) {
    isFiltered = answer.isFiltered
    guard let found = answer.topology else { return }
    self.protocol = found.protocol
    isTransparent = found.isTransparent
    upstreams = UINeighbour.all(found.upstreams, found.upstreamSources, found.upstreamDecisions)
    downstreams = UINeighbour.all(found.downstreams, found.downstreamSources, found.downstreamDecisions)
  }

  static let schema = Schema<UITopology>("agent.ServiceTopology") {
    $0.field("Protocol", \.protocol)
    $0.field("TransparentProxy", \.isTransparent)
    $0.field("Upstreams", \.upstreams)
    $0.field("Downstreams", \.downstreams)
    $0.field("FilteredByACLs", \.isFiltered)
  }
}

/// A service at the other end of a call.
struct UINeighbour: Record {
  var summary = UIServiceSummary()
  /// From what the call is known.
  var source = ""
  var intention = IntentionSummary()

  init() {}

  /// - Parameter nodes: the instances of the services, and their proxies.
  static func all(
    _ nodes: [CheckServiceNode], _ sources: [String: String], _ decisions: [String: IntentionSummary]
  ) -> [UINeighbour] {
    let instances = nodes.compactMap(\.instance)
    return UIServiceSummary.summaries(of: instances, datacenter: instances.first?.node.value.datacenter ?? "")
      .filter { $0.kind != ServiceKind.connectProxy }
      .map { summary in
        var neighbour = UINeighbour()
        neighbour.summary = summary
        neighbour.source = sources[summary.name] ?? ""
        neighbour.intention = decisions[summary.name] ?? IntentionSummary()
        return neighbour
      }
  }

  static let schema = Schema<UINeighbour>("agent.ServiceTopologySummary") {
    $0.embed(\.summary)
    $0.field("Source", \.source)
    $0.field("Intention", \.intention)
  }
}
