package import Model
package import ProconsulKernel

/// The arguments of a query about a node.
package struct NodeSpecificRequest: RPCReadRequest {
  package var datacenter = ""
  package var node = ""
  package var peerName = ""
  package var mergeCentralConfig = false
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<NodeSpecificRequest>("structs.NodeSpecificRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Node", \.node)
    $0.field("PeerName", \.peerName)
    $0.field("MergeCentralConfig", \.mergeCentralConfig)
    $0.embed(\.options)
  }
}

/// A query about one node.
package protocol NodeQuery: ReadQuery where Request == NodeSpecificRequest {
  /// The node's name, or its id if the query supports that.
  var node: String { get }
  /// The peer that the node is imported from; "" for a local node.
  var peer: String { get set }
  init(node: String)
}

/// A query about data that only local nodes have.
package protocol LocalNodeQuery: NodeQuery {}

extension LocalNodeQuery {
  package var peer: String {
    get { "" }
    set {}
  }
}

extension NodeQuery {
  package var request: NodeSpecificRequest {
    var request = NodeSpecificRequest()
    request.node = node
    request.peerName = peer
    return request
  }

  package init(request: NodeSpecificRequest) throws(ServerError) {
    self.init(node: request.node, peer: request.peerName)
  }

  package init(node: String, peer: String) {
    self.init(node: node)
    self.peer = peer
  }
}

/// The arguments of a query about a service.
package struct ServiceSpecificRequest: SelectiveRequest {
  package var datacenter = ""
  package var peerName = ""
  package var samenessGroup = ""
  /// See `ReadQuery.importer`; "" for none.
  package var importer = ""
  package var nodeMetaFilters = StringMap()
  package var serviceName = ""
  package var serviceKind = ""
  /// Only instances that have a port of this name. Sent by Consul 1.22 and later.
  package var portName = ""
  /// Sent by releases before 1.3; `serviceTags` takes precedence.
  package var serviceTag = ""
  package var serviceTags: [String] = []
  package var serviceAddress = ""
  /// Whether to filter by the tags.
  package var tagFilter = false
  package var connect = false
  package var ingress = false
  package var apiGateway = false
  package var mergeCentralConfig = false
  /// 1: only passing instances; 2: all but critical ones.
  package var healthFilterType = 0
  package var source = QuerySource()
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<ServiceSpecificRequest>("structs.ServiceSpecificRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("PeerName", \.peerName)
    $0.field("SamenessGroup", \.samenessGroup)
    $0.field("Importer", \.importer, .optIn)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("ServiceName", \.serviceName)
    $0.field("ServiceKind", \.serviceKind)
    $0.field("PortName", \.portName, [.omitEmpty, .omitEmptyOnWire])
    $0.field("ServiceTag", \.serviceTag)
    $0.field("ServiceTags", \.serviceTags)
    $0.field("ServiceAddress", \.serviceAddress)
    $0.field("TagFilter", \.tagFilter)
    $0.field("Connect", \.connect)
    $0.field("Ingress", \.ingress)
    $0.field("APIGateway", \.apiGateway, [.omitEmpty, .omitEmptyOnWire])
    $0.field("MergeCentralConfig", \.mergeCentralConfig)
    $0.field("HealthFilterType", \.healthFilterType)
    $0.field("Source", \.source)
    $0.embed(\.options)
  }
}

extension ServiceSpecificRequest {
  @inline(__always)
  init(_ service: String, tags: [String] = [], selection: NodeSelection = NodeSelection()) {
    self.init(selection)
    serviceName = service
    serviceTags = tags
    tagFilter = !tags.isEmpty
  }

  /// The tags that instances must have.
  var wantedTags: [String] {
    guard tagFilter else { return [] }
    return serviceTags.isEmpty && !serviceTag.isEmpty ? [serviceTag] : serviceTags
  }

  /// - Throws: `ServerError.invalid` if the name is empty.
  func requiredName(of thing: String = "service") throws(ServerError) -> String {
    if serviceName.isEmpty { throw .invalid("the request has no \(thing) name") }
    return serviceName
  }
}

extension DCSpecificRequest: SelectiveRequest {}
