package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The upstreams and downstreams of a mesh service within its namespace, for the UI.
package struct ServiceTopologyGet: NamespacedQuery {
  package static let method = "Internal.ServiceTopology"
  package var service: String
  /// `ServiceKind.typical` or that of an ingress or API gateway.
  package var kind: String
  private var server = ServerContext(datacenter: "", allowsByDefault: true)

  package init(_ service: String, kind: String) {
    self.service = service
    self.kind = kind
  }

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.server = server
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<IndexedServiceTopology> {
    let proxies = state.serviceDump(kind: ServiceKind.connectProxy)
    let callable = state.callableServices(includingVirtual: false)
    let search = TopologySearch(
      state: state, server: server, proxies: proxies.value.map(\.service.value).filter { $0.peerName.isEmpty },
      callable: callable.value)
    return QueryResult(
      index: max(proxies.index, callable.index, state.configEntryIndex),
      value: IndexedServiceTopology(search.topology(of: service, kind: kind)),
      watch: proxies.watch + callable.watch + TopologySearch.entryKinds.map { .configEntries($0) })
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service)
    request.serviceKind = kind
    return request
  }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(request.requiredName(), kind: request.serviceKind)
  }

  package typealias Response = IndexedServiceTopology
}

package struct IndexedServiceTopology: RPCReply, GuardedReply {
  package var topology: ServiceTopology?
  package var isFiltered = false
  package var meta = RPCQueryMeta()

  package init() {}
  init(_ topology: ServiceTopology) { self.topology = topology }

  package mutating func limit(to reader: Reader) -> Bool {
    func isHidden(_ node: CheckServiceNode) -> Bool { !(node.instance?.isVisible(to: reader) ?? false) }
    guard let all = topology else { return false }
    let hiddenRouted = all.routedUpstreams.filter { !reader.allows(.serviceRead($0)) }
    guard !hiddenRouted.isEmpty || (all.upstreams + all.downstreams).contains(where: isHidden) else { return false }
    topology?.upstreams.removeAll(where: isHidden)
    topology?.downstreams.removeAll(where: isHidden)
    for name in hiddenRouted {
      topology?.upstreamSources[name] = nil
      topology?.upstreamDecisions[name] = nil
    }
    isFiltered = true
    return true
  }

  package static let schema = Schema<IndexedServiceTopology>("structs.IndexedServiceTopology") {
    $0.field("ServiceTopology", \.topology)
    $0.field("FilteredByACLs", \.isFiltered)
    $0.embed(\.meta)
  }
}

package struct ServiceTopology: Record {
  /// The instances of the upstreams, and their proxies.
  package var upstreams: [CheckServiceNode] = []
  /// The instances of the downstreams, and their proxies.
  package var downstreams: [CheckServiceNode] = []
  /// By service.
  package var upstreamDecisions: [String: IntentionSummary] = [:]
  package var downstreamDecisions: [String: IntentionSummary] = [:]
  /// Why each service is listed; see `TopologySource`.
  package var upstreamSources: [String: String] = [:]
  package var downstreamSources: [String: String] = [:]
  package var `protocol` = ""
  /// Whether the service has proxies, and all are transparent.
  package var isTransparent = false

  package init() {}

  /// The upstreams that exist only as a router, splitter or resolver.
  package var routedUpstreams: [String] {
    upstreamSources.filter { $0.value == TopologySource.routing.rawValue }.keys.sorted(by: bytewiseLess)
  }

  package static let schema = Schema<ServiceTopology>("structs.ServiceTopology") {
    $0.field("Upstreams", \.upstreams)
    $0.field("Downstreams", \.downstreams)
    $0.field("UpstreamDecisions", \.upstreamDecisions)
    $0.field("DownstreamDecisions", \.downstreamDecisions)
    $0.field("MetricsProtocol", \.protocol)
    $0.field("TransparentProxy", \.isTransparent)
    $0.field("UpstreamSources", \.upstreamSources)
    $0.field("DownstreamSources", \.downstreamSources)
  }
}

/// The evidence that one service calls another.
enum TopologySource: String {
  /// The registration of the caller's proxy, or the config entry of a gateway.
  case registration = "proxy-registration"
  /// The same, for an upstream that has no instances but a router, splitter or resolver.
  case routing = "routing-config"
  /// The caller is native or its proxy transparent, and an exact or a wildcard intention allows the call.
  case specificIntention = "specific-intention"
  case wildcardIntention = "wildcard-intention"
  /// The caller is native or its proxy transparent, no intention matches, and the default policy allows the call.
  case allowedByDefault = "default-allow"
}

/// The intention decision for a call.
package struct IntentionSummary: Record {
  /// False if the decision depends on the request.
  package var isAllowed = false
  package var hasPermissions = false
  /// The system that manages the intention, if its metadata names one.
  package var externalSource = ""
  /// Whether the intention names both services.
  package var isExact = false
  package var allowsByDefault = false

  package init() {}

  init(_ decision: IntentionDecision, allowsByDefault: Bool) {
    isAllowed = decision.isAllowed
    self.allowsByDefault = allowsByDefault
    guard let intention = decision.intention else { return }
    hasPermissions = !intention.permissions.isEmpty
    externalSource = intention.meta["external-source"] ?? ""
    isExact = intention.sourceName != anyService && intention.destinationName != anyService
  }

  /// The source of a transparent proxy's call; nil if intentions deny it.
  var source: TopologySource? {
    guard isAllowed || hasPermissions else { return nil }
    return isExact ? .specificIntention : allowsByDefault ? .allowedByDefault : .wildcardIntention
  }

  package static let schema = Schema<IntentionSummary>("structs.IntentionDecisionSummary") {
    $0.field("Allowed", \.isAllowed)
    $0.field("HasPermissions", \.hasPermissions)
    $0.field("ExternalSource", \.externalSource)
    $0.field("HasExact", \.isExact)
    $0.field("DefaultAllow", \.allowsByDefault)
  }
}
