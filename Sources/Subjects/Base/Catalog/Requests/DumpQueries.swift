import ProconsulMeshRules
package import Model
package import ProconsulKernel
package import ProconsulStore

/// All nodes with their services and checks: the local ones, then those of each peer.
package struct NodeDetailsList: LastGoodQuery, PlainQuery, NamespacedQuery {
  package typealias Reply = [NodeDetails]
  package static let method = "Internal.NodeDump"
  /// Whether to list the nodes on which the namespace has no instance.
  private var includesUnusedNodes = true

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[NodeDetails]> {
    guard includesUnusedNodes else { return state.detailsOfUsedNodes() }
    var result = state.nodeDetails()
    for peer in result.follow(state.peerNames) {
      let imported = result.follow(state.nodeDetails(peer: peer))
      result.value += imported
    }
    return result
  }

  package func limit(_ reply: inout [NodeDetails], to reader: Reader) -> Bool {
    let all = reply.count
    reply.removeAll { !$0.node.isVisible(to: reader) }
    var isFiltered = reply.count < all
    for place in reply.indices where reply[place].limit(to: reader) { isFiltered = true }
    return isFiltered
  }

  /// Each part lists the same local nodes first, to the extent that the reader sees them in that namespace.
  package static func joined(_ parts: [[NodeDetails]]) -> [NodeDetails]? {
    var nodes: [NodeDetails] = []
    var places: [ObjectIdentifier: Int] = [:]
    for details in parts.joined() {
      if let place = places[ObjectIdentifier(details.node)] {
        nodes[place].add(details)
      } else {
        places[ObjectIdentifier(details.node)] = nodes.count
        nodes.append(details)
      }
    }
    return nodes
  }

  package var withoutNodes: Self {
    var query = self
    query.includesUnusedNodes = false
    return query
  }

  package static func response(_ reply: [NodeDetails]) -> IndexedNodeDump {
    var response = IndexedNodeDump(reply.filter(\.node.value.peerName.isEmpty))
    response.importedDump = reply.filter { !$0.node.value.peerName.isEmpty }.map { NodeDumpEntry($0) }
    return response
  }

  package static func reply(_ response: IndexedNodeDump) -> [NodeDetails] {
    (response.dump + response.importedDump).map(\.details)
  }
}

/// One node with its services and checks.
package struct NodeDetailsQuery: LastGoodQuery, NodeQuery, NamespacedQuery {
  package typealias Reply = NodeDetails?
  package static let method = "Internal.NodeInfo"
  package var node: String
  /// The peer that the node is imported from; "" for a local node.
  package var peer = ""

  package init(node: String) { self.node = node }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<NodeDetails?> { state.nodeDetails(node, peer: peer) }

  package func limit(_ reply: inout NodeDetails?, to reader: Reader) -> Bool {
    guard let node = reply?.node else { return false }
    if node.isVisible(to: reader) { return reply?.limit(to: reader) ?? false }
    reply = nil
    return true
  }

  package static func joined(_ parts: [NodeDetails?]) -> NodeDetails?? {
    .some(NodeDetailsList.joined(parts.map { $0.map { [$0] } ?? [] })?.first)
  }

  package static func response(_ reply: NodeDetails?) -> IndexedNodeDump { IndexedNodeDump(reply.map { [$0] } ?? []) }
  package static func reply(_ response: IndexedNodeDump) -> NodeDetails? { response.dump.first?.details }
}

package struct IndexedNodeDump: RPCReply {
  package var dump: [NodeDumpEntry] = []
  package var importedDump: [NodeDumpEntry] = []
  package var meta = RPCQueryMeta()

  package init() {}
  init(_ nodes: [NodeDetails]) { dump = nodes.map { NodeDumpEntry($0) } }

  package mutating func filter(_ expression: String) throws(FilterError) {
    try dump.filter(expression) { $0 }
    try importedDump.filter(expression) { $0 }
  }

  package static let schema = Schema<IndexedNodeDump>("structs.IndexedNodeDump") {
    $0.field("Dump", \.dump, .neverNil)
    $0.field("ImportedDump", \.importedDump)
    $0.embed(\.meta)
  }
}

/// A node with its services and checks. Its datacenter and indexes are not transmitted.
package struct NodeDumpEntry: Record {
  private var node = Node()
  private var services: [Row<NodeService>] = []
  private var checks: [Row<HealthCheck>] = []

  package init() {}

  init(_ details: NodeDetails) {
    node = details.node.value
    services = details.services
    checks = details.checks
  }

  package var details: NodeDetails { NodeDetails(node: Row(node), services: services, checks: checks) }

  package static let schema = Schema<NodeDumpEntry>("structs.NodeInfo") {
    $0.field("ID", \.node.id)
    $0.field("Node", \.node.node)
    $0.field("Partition", \.node.partition)
    $0.field("PeerName", \.node.peerName)
    $0.field("Address", \.node.address)
    $0.field("TaggedAddresses", \.node.taggedAddresses)
    $0.field("Meta", \.node.meta)
    $0.field("Services", \.services, .neverNil)
    $0.field("Checks", \.checks, .neverNil)
  }
}

/// All instances with their checks, and the services behind gateways.
package struct ServiceDump: CacheableQuery, NamespacedQuery {
  package static let method = "Internal.ServiceDump"
  /// Only instances of this kind; nil for all.
  package var kind: String?
  /// Only the instances imported from this peer. Without it or a kind, those of all peers follow the local ones.
  package var peer: String

  package var importer: String?

  package init(kind: String? = nil, peer: String = "") {
    self.kind = kind
    self.peer = peer
  }

  package struct Reply: Sendable, GuardedReply, CountableReply {
    package var instances: [ServiceInstance]
    package var gateways: [GatewayService] = []

    package var isLong: Bool { instances.isLong || gateways.isLong }

    package mutating func limit(to reader: Reader) -> Bool {
      let hidesInstances = instances.limit(to: reader)
      let hidesGateways = gateways.limit(to: reader)
      return hidesInstances || hidesGateways
    }
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    var found = state.serviceDump(kind: kind, peer: peer)
    guard peer.isEmpty else { return found.map { Reply(instances: $0) } }
    for peer in kind == nil ? found.follow(state.read(in: state.scope.defaultNamespace, \.peerNames)) : [] {
      let imported = found.follow(state.serviceDump(peer: peer))
      found.value += imported
    }
    if importer != nil { return found.map { Reply(instances: $0) } }
    let gateways = state.gatewayServices()
    return QueryResult(
      index: max(found.index, gateways.index), value: Reply(instances: found.value, gateways: gateways.value),
      watch: found.watch + gateways.watch)
  }

  /// A partition that imports anything may have to go through the mesh gateways.
  package func isExported(to partition: String, by state: StateSnapshot) -> Bool? {
    kind == ServiceKind.meshGateway && peer.isEmpty ? state.exportsAnything(to: partition) : nil
  }

  package static func joined(_ parts: [Reply]) -> Reply? {
    Reply(instances: parts.flatMap(\.instances), gateways: parts.flatMap(\.gateways))
  }

  package var request: ServiceDumpRequest {
    var request = ServiceDumpRequest()
    request.serviceKind = kind ?? ""
    request.importer = importer ?? ""
    request.useServiceKind = kind != nil
    request.peerName = peer
    return request
  }

  package init(request: ServiceDumpRequest) {
    self.init(kind: request.useServiceKind ? request.serviceKind : nil, peer: request.peerName)
    importer = request.importer.isEmpty ? nil : request.importer
  }

  package static func response(_ reply: Reply) -> IndexedNodesWithGateways {
    var response = IndexedNodesWithGateways()
    response.nodes = reply.instances.filter(\.node.value.peerName.isEmpty).map { CheckServiceNode($0) }
    response.importedNodes = reply.instances.filter { !$0.node.value.peerName.isEmpty }.map { CheckServiceNode($0) }
    response.gateways = reply.gateways
    return response
  }

  package static func reply(_ response: IndexedNodesWithGateways) -> Reply {
    Reply(instances: (response.nodes + response.importedNodes).compactMap(\.instance), gateways: response.gateways)
  }
}

package struct ServiceDumpRequest: RPCSourcedRequest {
  package var datacenter = ""
  package var serviceKind = ""
  package var useServiceKind = false
  package var nodesOnly = false
  package var importer = ""
  package var peerName = ""
  package var source = QuerySource()
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<ServiceDumpRequest>("structs.ServiceDumpRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("ServiceKind", \.serviceKind)
    $0.field("UseServiceKind", \.useServiceKind)
    $0.field("NodesOnly", \.nodesOnly)
    $0.field("Importer", \.importer, .optIn)
    $0.field("PeerName", \.peerName)
    $0.field("Source", \.source)
    $0.embed(\.options)
  }
}

package struct IndexedNodesWithGateways: RPCReply {
  package var nodes: [CheckServiceNode] = []
  package var importedNodes: [CheckServiceNode] = []
  package var gateways: [GatewayService] = []
  package var meta = RPCQueryMeta()

  package init() {}

  package mutating func filter(_ expression: String) throws(FilterError) {
    try nodes.filter(expression) { $0 }
    try importedNodes.filter(expression) { $0 }
  }

  package static let schema = Schema<IndexedNodesWithGateways>("structs.IndexedNodesWithGateways") {
    $0.field("Nodes", \.nodes, .neverNil)
    $0.field("ImportedNodes", \.importedNodes)
    $0.field("Gateways", \.gateways, .neverNil)
    $0.embed(\.meta)
  }
}

extension NodeDetails {
  /// Adds the data that another namespace has on the same node.
  fileprivate mutating func add(_ other: NodeDetails) {
    services += other.services
    checks += other.checks.filter { !$0.value.serviceID.isEmpty }
  }
}
