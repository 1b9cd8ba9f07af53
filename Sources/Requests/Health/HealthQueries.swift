import Model
import State

/// The instances of a service with the checks of each and of its node.
public struct HealthServiceNodes: CacheableQuery {
  public static let method = "Health.ServiceNodes"
  public var service: String
  /// Instances must have all of these.
  public var tags: [String]
  /// The mesh-capable instances of the service instead.
  public var connect: Bool
  /// The ingress gateways that lead to the service instead.
  public var ingress = false
  /// Another cluster whose service is meant; "" for this one.
  public var peer = ""
  /// Which instances count by their health.
  public var health = HealthFilter.all
  /// Whether proxies and gateways come with what config entries add to them.
  public var mergesConfiguration = false
  public var selection: NodeSelection

  public init(service: String, tags: [String] = [], connect: Bool = false, selection: NodeSelection = NodeSelection()) {
    self.service = service
    self.tags = tags
    self.connect = connect
    self.selection = selection
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    let found =
      ingress
      ? state.ingressNodes(service, peer: peer)
      : state.healthServiceNodes(service, peer: peer, tags: tags, connect: connect)
    let selected = found.map { selection.apply(to: health.apply(to: $0), in: state) { $0.node } }
    return mergesConfiguration ? selected.merged(in: state) : selected
  }

  /// Who may not see a service may not learn what speaks for it.
  public func limit(_ reply: inout [ServiceInstance], to reader: Reader) throws(ServerError) -> Bool {
    if connect || ingress, !reader.allows(.serviceRead(service), at: peer) { throw .permissionDenied("") }
    return reply.limit(to: reader)
  }

  public func count(_ answer: [ServiceInstance]) {
    (connect ? RequestMetrics.healthConnect : RequestMetrics.healthService).count(
      service, tags: tags, found: answer.count)
  }

  public var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service, tags: tags, selection: selection)
    request.connect = connect
    request.ingress = ingress
    request.mergeCentralConfig = mergesConfiguration
    request.peerName = peer
    return request
  }

  public init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(
      service: request.requiredName(), tags: request.wantedTags, connect: request.connect, selection: request.selection)
    ingress = request.ingress
    mergesConfiguration = request.mergeCentralConfig
    peer = request.peerName
    health = HealthFilter(rawValue: request.healthFilterType) ?? .all
  }

  public typealias Response = IndexedCheckServiceNodes
}

public typealias IndexedCheckServiceNodes = IndexedReply<CheckServiceNodesContent>
public enum CheckServiceNodesContent: FilteredContent {
  public typealias Element = CheckServiceNode
  public typealias Root = CheckServiceNode
  public static let schema = describe("structs.IndexedCheckServiceNodes", "Nodes", .neverNil)
}

extension ReadQuery where Reply == [ServiceInstance], Response == IndexedCheckServiceNodes {
  public static func response(_ reply: [ServiceInstance]) -> IndexedCheckServiceNodes {
    IndexedCheckServiceNodes(reply.map { CheckServiceNode($0) })
  }

  public static func reply(_ response: IndexedCheckServiceNodes) -> [ServiceInstance] {
    response.value.compactMap(\.instance)
  }
}

extension CheckServiceNode {
  public init(_ instance: ServiceInstance) {
    self.init()
    node = instance.node
    service = instance.service
    checks = instance.checks
  }

  /// Nil where the other side left something out.
  public var instance: ServiceInstance? {
    guard let node, let service else { return nil }
    return ServiceInstance(node: node, service: service, checks: checks)
  }
}

/// Which instances count by their health. The numbers are those of the wire.
public enum HealthFilter: Int, Sendable {
  case all = 0
  case passing = 1
  case notCritical = 2

  public func apply(to instances: [ServiceInstance]) -> [ServiceInstance] {
    switch self {
    case .all: instances
    case .passing: instances.filter { $0.checks.areHealthy(onlyPassing: true) }
    case .notCritical: instances.filter { $0.checks.areHealthy(onlyPassing: false) }
    }
  }
}

/// The checks of all instances of a service.
public struct HealthServiceChecks: ReadQuery {
  public static let method = "Health.ServiceChecks"
  public var service: String
  public var selection: NodeSelection

  public init(service: String, selection: NodeSelection = NodeSelection()) {
    self.service = service
    self.selection = selection
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> {
    state.checks(service: service).map { selection.apply(to: $0, in: state) { state.node(named: $0.value.node) } }
  }

  public var request: ServiceSpecificRequest { ServiceSpecificRequest(service, selection: selection) }

  public init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(service: request.requiredName(), selection: request.selection)
  }

  public typealias Response = IndexedHealthChecks
}

/// The checks of a node and of all its services.
public struct HealthNodeChecks: NodeQuery {
  public static let method = "Health.NodeChecks"
  public var node: String

  public init(node: String) { self.node = node }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> { state.checks(node: node) }

  public typealias Response = IndexedHealthChecks
}

/// All checks in one status, or in `any`.
public struct HealthChecksInState: ReadQuery {
  public static let method = "Health.ChecksInState"
  public var status: String
  public var selection: NodeSelection

  public init(status: String, selection: NodeSelection = NodeSelection()) {
    self.status = status
    self.selection = selection
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<HealthCheck>]> {
    state.checks(state: status).map { selection.apply(to: $0, in: state) { state.node(named: $0.value.node) } }
  }

  public var request: ChecksInStateRequest {
    var request = ChecksInStateRequest(selection)
    request.state = status
    return request
  }

  public init(request: ChecksInStateRequest) { self.init(status: request.state, selection: request.selection) }
  public typealias Response = IndexedHealthChecks
}

public struct ChecksInStateRequest: SelectiveRequest {
  public var datacenter = ""
  public var nodeMetaFilters = StringMap()
  public var state = ""
  public var peerName = ""
  public var source = QuerySource()
  public var options = RPCQueryOptions()

  public init() {}

  public static let schema = Schema<ChecksInStateRequest>("structs.ChecksInStateRequest") {
    $0.field("Datacenter", \.datacenter)
    $0.field("NodeMetaFilters", \.nodeMetaFilters)
    $0.field("State", \.state)
    $0.field("PeerName", \.peerName)
    $0.field("Source", \.source)
    $0.embed(\.options)
  }
}

public typealias IndexedHealthChecks = IndexedReply<HealthChecksContent>
public enum HealthChecksContent: FilteredContent {
  public typealias Element = Row<HealthCheck>
  public typealias Root = HealthCheck
  public static let schema = describe("structs.IndexedHealthChecks", "HealthChecks", .neverNil)
}
