import ProconsulMeshRules
package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// The instances of a service with the checks of each and of its node.
package struct HealthServiceNodes: CacheableQuery, NamespacedQuery {
  package typealias Reply = [ServiceInstance]
  package static let method = "Health.ServiceNodes"
  package var service: String
  /// Instances must have all of these.
  package var tags: [String]
  /// The mesh-capable instances of the service instead.
  package var connect: Bool
  /// Returns the ingress gateways that expose the service instead.
  package var ingress = false
  /// Returns the API gateways that have a route to the service instead. Older servers return the service's instances.
  package var apiGateway = false
  /// The peer that the service is imported from; "" for a local service.
  package var peer = ""
  package var peerOfCatalog: String { peer }
  /// Instances must have a port of this name, unless it is empty.
  package var portName = ""
  /// Filters instances by health.
  package var health = HealthFilter.all
  /// Whether to merge config entries into proxies and gateways.
  package var mergesConfiguration = false
  package var importer: String?
  package var selection: NodeSelection

  package init(service: String, tags: [String] = [], connect: Bool = false, selection: NodeSelection = NodeSelection())
  {
    self.service = service
    self.tags = tags
    self.connect = connect
    self.selection = selection
  }

  /// Whether a subscription to the service provides all the data that this query needs.
  package var canBeStreamed: Bool {
    selection.near.isEmpty && !service.isEmpty && !ingress && !mergesConfiguration && !apiGateway && importer == nil
      && portName.isEmpty
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    let found =
      if ingress {
        state.ingressNodes(service, peer: peer)
      } else if apiGateway {
        state.apiGatewayNodes(service, peer: peer)
      } else {
        state.healthServiceNodes(service, peer: peer, tags: tags, connect: connect)
      }
    let named = portName.isEmpty ? found : found.map { $0.filter { $0.service.value.port(named: portName) != nil } }
    let selected = named.map { selection.apply(to: health.apply(to: $0), in: state) { $0.node } }
    return mergesConfiguration ? selected.merged(in: state) : selected
  }

  package func isExported(to partition: String, by state: StateSnapshot) -> Bool? {
    peer.isEmpty && !ingress && !apiGateway ? state.partitions(importing: service).contains(partition) : nil
  }

  /// A token that cannot read a service cannot see its proxies or gateways either.
  package func limit(_ reply: inout [ServiceInstance], to reader: Reader) throws(ServerError) -> Bool {
    if connect || ingress || apiGateway, !reader.allows(.serviceRead(service), at: peer) { throw .permissionDenied("") }
    return reply.limit(to: reader)
  }

  package func count(_ instances: [ServiceInstance]) {
    (connect ? LookupCounters.healthConnect : LookupCounters.healthService).count(
      service, tags: tags, found: instances.count)
  }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service, tags: tags, selection: selection)
    request.connect = connect
    request.ingress = ingress
    request.apiGateway = apiGateway
    request.mergeCentralConfig = mergesConfiguration
    request.peerName = peer
    request.portName = portName
    request.importer = importer ?? ""
    return request
  }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(
      service: request.requiredName(), tags: request.wantedTags, connect: request.connect, selection: request.selection)
    ingress = request.ingress
    apiGateway = request.apiGateway
    mergesConfiguration = request.mergeCentralConfig
    peer = request.peerName
    portName = request.portName
    importer = request.importer.isEmpty ? nil : request.importer
    health = HealthFilter(rawValue: request.healthFilterType) ?? .all
  }

  package typealias Response = IndexedCheckServiceNodes
}

package typealias IndexedCheckServiceNodes = IndexedReply<CheckServiceNodesContent>
package enum CheckServiceNodesContent: FilteredContent {
  package typealias Element = CheckServiceNode
  package typealias Root = CheckServiceNode
  package static let schema = describe("structs.IndexedCheckServiceNodes", "Nodes", .neverNil)
}

extension ReadQuery where Reply == [ServiceInstance], Response == IndexedCheckServiceNodes {
  package static func response(_ reply: [ServiceInstance]) -> IndexedCheckServiceNodes {
    IndexedCheckServiceNodes(reply.map { CheckServiceNode($0) })
  }

  package static func reply(_ response: IndexedCheckServiceNodes) -> [ServiceInstance] {
    response.value.compactMap(\.instance)
  }
}

extension CheckServiceNode {
  package init(_ instance: ServiceInstance) {
    self.init()
    node = instance.node
    service = instance.service
    checks = instance.checks
  }

  /// Nil if the response lacks the node or the service.
  package var instance: ServiceInstance? {
    guard let node, let service else { return nil }
    return ServiceInstance(node: node, service: service, checks: checks)
  }
}

/// Filters instances by health. The raw values are those on the wire.
package enum HealthFilter: Int, Sendable {
  case all = 0
  case passing = 1
  case notCritical = 2

  package func apply(to instances: [ServiceInstance]) -> [ServiceInstance] {
    switch self {
    case .all: instances
    case .passing: instances.filter { $0.checks.areHealthy(onlyPassing: true) }
    case .notCritical: instances.filter { $0.checks.areHealthy(onlyPassing: false) }
    }
  }
}

/// The checks of all instances of a service.
package struct HealthServiceChecks: LastGoodQuery, NamespacedQuery {
  package typealias Reply = [Row<HealthCheck>]
  package static let method = "Health.ServiceChecks"
  package var service: String
  package var selection: NodeSelection
  package var peer: String

  package init(service: String, selection: NodeSelection = NodeSelection(), peer: String = "") {
    self.peer = peer
    self.service = service
    self.selection = selection
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> {
    state.checks(service: service, peer: peer).map {
      selection.apply(to: $0, in: state) { state.node(named: $0.value.node, peer: peer) }
    }
  }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service, selection: selection)
    request.peerName = peer
    return request
  }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(service: request.requiredName(), selection: request.selection, peer: request.peerName)
  }

  package typealias Response = IndexedHealthChecks
}

/// The checks of a node and of all its services.
package struct HealthNodeChecks: LastGoodQuery, NodeQuery, NamespacedQuery {
  package typealias Reply = [Row<HealthCheck>]
  package static let method = "Health.NodeChecks"
  package var node: String
  package var peer = ""
  private var includesNodeChecks = true

  package init(node: String) { self.node = node }

  package var withoutNodes: Self {
    var query = self
    query.includesNodeChecks = false
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> {
    includesNodeChecks
      ? state.withNodeChecks { $0.checks(node: node, peer: peer) } : state.checks(node: node, peer: peer)
  }

  package typealias Response = IndexedHealthChecks
}

/// All checks in one status, or in `any`.
package struct HealthChecksInState: LastGoodQuery, NamespacedQuery {
  package typealias Reply = [Row<HealthCheck>]
  package static let method = "Health.ChecksInState"
  package var status: String
  private var includesNodeChecks = true
  package var selection: NodeSelection
  package var peer: String

  package init(status: String, selection: NodeSelection = NodeSelection(), peer: String = "") {
    self.peer = peer
    self.status = status
    self.selection = selection
  }

  package var withoutNodes: Self {
    var query = self
    query.includesNodeChecks = false
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> {
    let found =
      includesNodeChecks
      ? state.withNodeChecks { $0.checks(state: status, peer: peer) } : state.checks(state: status, peer: peer)
    var selected = found.map {
      selection.apply(to: $0, in: state) { state.node(named: $0.value.node, peer: peer) }
    }
    if !selection.nodeMeta.isEmpty {
      let nodes = state.read(in: state.scope.defaultNamespace) { $0.ofNodes(peer, ()) }
      selected.index = max(selected.index, nodes.index)
      selected.watch += nodes.watch
    }
    return selected
  }

  package var request: ChecksInStateRequest {
    var request = ChecksInStateRequest(selection)
    request.state = status
    request.peerName = peer
    return request
  }

  package init(request: ChecksInStateRequest) {
    self.init(status: request.state, selection: request.selection, peer: request.peerName)
  }
  package typealias Response = IndexedHealthChecks
}

package struct ChecksInStateRequest: SelectiveRequest {
  package var datacenter = ""
  package var nodeMetaFilters = StringMap()
  package var state = ""
  package var peerName = ""
  package var source = QuerySource()
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<ChecksInStateRequest>("structs.ChecksInStateRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("State", \.state)
    $0.field("PeerName", \.peerName)
    $0.field("Source", \.source)
    $0.embed(\.options)
  }
}

package typealias IndexedHealthChecks = IndexedReply<HealthChecksContent>
package enum HealthChecksContent: FilteredContent {
  package typealias Element = Row<HealthCheck>
  package typealias Root = HealthCheck
  package static let schema = describe("structs.IndexedHealthChecks", "HealthChecks", .neverNil)
}
