package import Model
package import ProconsulKernel
package import ProconsulStore

/// All nodes.
package struct CatalogNodes: LastGoodQuery, PartitionedQuery {
  package typealias Reply = [Row<Node>]
  package static let method = "Catalog.ListNodes"
  package var selection: NodeSelection
  package var peer: String

  package init(selection: NodeSelection = NodeSelection(), peer: String = "") {
    self.selection = selection
    self.peer = peer
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<Node>]> {
    state.nodes(peer: peer).map { selection.apply(to: $0, in: state) { $0 } }
  }

  package var request: DCSpecificRequest {
    var request = DCSpecificRequest(selection)
    request.peerName = peer
    return request
  }

  package init(request: DCSpecificRequest) { self.init(selection: request.selection, peer: request.peerName) }
  package typealias Response = IndexedNodes
}

package typealias IndexedNodes = IndexedReply<NodesContent>
package enum NodesContent: FilteredContent {
  package typealias Element = Row<Node>
  package typealias Root = Node
  package static let schema = describe("structs.IndexedNodes", "Nodes", .neverNil)
}

/// A query for a node, by name or id, and its services.
package protocol NodeServicesQuery: NodeQuery, NamespacedQuery where Reply == NodeServices? {
  /// Whether to merge config entries into proxies and gateways.
  var mergesConfiguration: Bool { get set }
}

extension NodeServicesQuery {
  package func evaluate(_ state: StateSnapshot) -> QueryResult<NodeServices?> {
    let found = state.nodeServices(node, peer: peer)
    guard mergesConfiguration else { return found }
    return found.merged(in: state) { node, merge in
      if let services = node?.services { node?.services = services.map(merge) }
    }
  }

  package static func joined(_ parts: [NodeServices?]) -> NodeServices?? {
    let found = parts.compactMap(\.self)
    return .some(found.first.map { NodeServices(node: $0.node, services: found.flatMap(\.services)) })
  }

  /// If the node is hidden, so are its services.
  package func limit(_ reply: inout NodeServices?, to reader: Reader) -> Bool {
    guard let node = reply?.node else { return false }
    if node.isVisible(to: reader) { return reply?.services.limit(to: reader) ?? false }
    reply = nil
    return true
  }

  package var request: NodeSpecificRequest {
    var request = NodeSpecificRequest()
    request.node = node
    request.peerName = peer
    request.mergeCentralConfig = mergesConfiguration
    return request
  }

  package init(request: NodeSpecificRequest) throws(ServerError) {
    if request.node.isEmpty { throw .invalid(MatchedPhrase.Recorded.nodeRequired) }
    self.init(node: request.node)
    peer = request.peerName
    mergesConfiguration = request.mergeCentralConfig
  }
}

/// A node and its services by their ids.
package struct CatalogNodeServices: NodeServicesQuery, CacheableQuery {
  package static let method = "Catalog.NodeServices"
  package var node: String
  package var mergesConfiguration = false
  package var peer = ""

  package init(node: String) { self.node = node }

  package static func response(_ reply: NodeServices?) -> IndexedNodeServices {
    IndexedNodeServices(reply.map { NodeServicesByID($0) })
  }

  package static func reply(_ response: IndexedNodeServices) -> NodeServices? {
    guard let found = response.value, let node = found.node else { return nil }
    return NodeServices(node: node, services: found.services.sorted { bytewiseLess($0.key, $1.key) }.map(\.value))
  }
}

package typealias IndexedNodeServices = IndexedReply<NodeServicesContent>
package enum NodeServicesContent: IndexedContent {
  package typealias Value = NodeServicesByID?
  package static let schema = describe("structs.IndexedNodeServices", "NodeServices")

  package static func filter(_ value: inout NodeServicesByID?, by expression: String) throws(FilterError) {
    let filter = try Filter<NodeService>(expression)
    guard let services = value?.services else { return }
    let selected = try filter.select(from: Array(services)) { $0.value.value }
    value?.services = Dictionary(uniqueKeysWithValues: selected.map { ($0.key, $0.value) })
  }
}

package struct NodeServicesByID: Record {
  package var node: Row<Node>?
  package var services: [String: Row<NodeService>] = [:]

  package init() {}

  init(_ found: NodeServices) {
    node = found.node
    for service in found.services {
      // Ids are unique only within a namespace.
      services[
        service.value.scope.isDefaultNamespace
          ? service.value.id : "\(service.value.scope.namespace)/\(service.value.id)"] =
        service
    }
  }

  package static let schema = Schema<NodeServicesByID>("structs.NodeServices") {
    $0.field("Node", \.node)
    $0.field("Services", \.services, .neverNil)
  }
}

/// A node and the list of its services, as anti-entropy requests them.
package struct CatalogNodeServiceList: LastGoodQuery, NodeServicesQuery {
  package static let method = "Catalog.NodeServiceList"
  package var node: String
  package var mergesConfiguration = false
  package var peer = ""

  package init(node: String) { self.node = node }

  package static func response(_ reply: NodeServices?) -> IndexedNodeServiceList {
    var list = NodeServiceList()
    list.node = reply?.node
    list.services = reply?.services ?? []
    return IndexedNodeServiceList(list)
  }

  package static func reply(_ response: IndexedNodeServiceList) -> NodeServices? {
    response.value.node.map { NodeServices(node: $0, services: response.value.services) }
  }
}

package typealias IndexedNodeServiceList = IndexedReply<NodeServiceListContent>
package enum NodeServiceListContent: IndexedContent {
  package static let empty = NodeServiceList()
  package static let schema = describe("structs.IndexedNodeServiceList", "NodeServices")

  package static func filter(_ value: inout NodeServiceList, by expression: String) throws(FilterError) {
    try value.services.filter(expression) { $0.value }
  }
}

package struct NodeServiceList: Record {
  package var node: Row<Node>?
  package var services: [Row<NodeService>] = []

  package init() {}

  package static let schema = Schema<NodeServiceList>("structs.NodeServiceList") {
    $0.field("Node", \.node)
    $0.field("Services", \.services, .neverNil)
  }
}
