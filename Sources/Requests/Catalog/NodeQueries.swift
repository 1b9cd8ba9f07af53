import Model
import State

/// All nodes.
public struct CatalogNodes: ReadQuery {
  public static let method = "Catalog.ListNodes"
  public var selection: NodeSelection

  public init(selection: NodeSelection = NodeSelection()) { self.selection = selection }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<Node>]> {
    state.nodes().map { selection.apply(to: $0, in: state) { $0 } }
  }

  public var request: DCSpecificRequest { DCSpecificRequest(selection) }
  public init(request: DCSpecificRequest) { self.init(selection: request.selection) }
  public typealias Response = IndexedNodes
}

public typealias IndexedNodes = IndexedReply<NodesContent>
public enum NodesContent: FilteredContent {
  public typealias Element = Row<Node>
  public typealias Root = Node
  public static let schema = describe("structs.IndexedNodes", "Nodes", .neverNil)
}

/// Asks for a node, by its name or id, and its services.
public protocol NodeServicesQuery: NodeQuery where Reply == NodeServices? {
  /// Whether proxies and gateways come with what config entries add to them.
  var mergesConfiguration: Bool { get set }
}

extension NodeServicesQuery {
  public func evaluate(_ state: StateSnapshot) -> QueryResult<NodeServices?> {
    let found = state.nodeServices(node)
    guard mergesConfiguration else { return found }
    return found.merged(in: state) { node, merge in
      if let services = node?.services { node?.services = services.map(merge) }
    }
  }

  /// A node that may not be seen hides what is on it.
  public func limit(_ reply: inout NodeServices?, to reader: Reader) -> Bool {
    guard let node = reply?.node else { return false }
    if node.isVisible(to: reader) { return reply?.services.limit(to: reader) ?? false }
    reply = nil
    return true
  }

  public var request: NodeSpecificRequest {
    var request = NodeSpecificRequest()
    request.node = node
    request.mergeCentralConfig = mergesConfiguration
    return request
  }

  public init(request: NodeSpecificRequest) throws(ServerError) {
    if request.node.isEmpty { throw .invalid("Must provide node") }
    self.init(node: request.node)
    mergesConfiguration = request.mergeCentralConfig
  }
}

/// A node and its services by their ids.
public struct CatalogNodeServices: NodeServicesQuery, CacheableQuery {
  public static let method = "Catalog.NodeServices"
  public var node: String
  public var mergesConfiguration = false

  public init(node: String) { self.node = node }

  public static func response(_ reply: NodeServices?) -> IndexedNodeServices {
    IndexedNodeServices(reply.map { NodeServicesByID($0) })
  }

  public static func reply(_ response: IndexedNodeServices) -> NodeServices? {
    guard let found = response.value, let node = found.node else { return nil }
    return NodeServices(node: node, services: found.services.sorted { bytewiseLess($0.key, $1.key) }.map(\.value))
  }
}

public typealias IndexedNodeServices = IndexedReply<NodeServicesContent>
public enum NodeServicesContent: IndexedContent {
  public typealias Value = NodeServicesByID?
  public static let schema = describe("structs.IndexedNodeServices", "NodeServices")

  public static func filter(_ value: inout NodeServicesByID?, by expression: String) throws(FilterError) {
    let filter = try Filter<NodeService>(expression)
    guard let services = value?.services else { return }
    let selected = try filter.select(from: Array(services)) { $0.value.value }
    value?.services = Dictionary(uniqueKeysWithValues: selected.map { ($0.key, $0.value) })
  }
}

public struct NodeServicesByID: Record {
  public var node: Row<Node>?
  public var services: [String: Row<NodeService>] = [:]

  public init() {}

  init(_ found: NodeServices) {
    node = found.node
    for service in found.services { services[service.value.id] = service }
  }

  public static let schema = Schema<NodeServicesByID>("structs.NodeServices") {
    $0.field("Node", \.node)
    $0.field("Services", \.services, .neverNil)
  }
}

/// A node and the list of its services, as agents ask that compare it with what they know.
public struct CatalogNodeServiceList: NodeServicesQuery {
  public static let method = "Catalog.NodeServiceList"
  public var node: String
  public var mergesConfiguration = false

  public init(node: String) { self.node = node }

  public static func response(_ reply: NodeServices?) -> IndexedNodeServiceList {
    var list = NodeServiceList()
    list.node = reply?.node
    list.services = reply?.services ?? []
    return IndexedNodeServiceList(list)
  }

  public static func reply(_ response: IndexedNodeServiceList) -> NodeServices? {
    response.value.node.map { NodeServices(node: $0, services: response.value.services) }
  }
}

public typealias IndexedNodeServiceList = IndexedReply<NodeServiceListContent>
public enum NodeServiceListContent: IndexedContent {
  public static let empty = NodeServiceList()
  public static let schema = describe("structs.IndexedNodeServiceList", "NodeServices")

  public static func filter(_ value: inout NodeServiceList, by expression: String) throws(FilterError) {
    try value.services.filter(expression) { $0.value }
  }
}

public struct NodeServiceList: Record {
  public var node: Row<Node>?
  public var services: [Row<NodeService>] = []

  public init() {}

  public static let schema = Schema<NodeServiceList>("structs.NodeServiceList") {
    $0.field("Node", \.node)
    $0.field("Services", \.services, .neverNil)
  }
}
