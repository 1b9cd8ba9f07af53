import Model
import State

/// All service names with their tags.
public struct CatalogServices: CacheableQuery {
  public static let method = "Catalog.ListServices"
  /// Only services with an instance on a node with this metadata.
  public var nodeMeta: StringMap
  /// Only instances that match count; "" for all.
  public let filter: String
  private let matcher: Filter<ServiceNode>?

  public init(nodeMeta: StringMap = StringMap()) {
    self.nodeMeta = nodeMeta
    filter = ""
    matcher = nil
  }

  /// - Throws: `FilterError` for a filter that is none.
  public init(nodeMeta: StringMap, filter: String) throws(FilterError) {
    self.nodeMeta = nodeMeta
    self.filter = filter
    matcher = filter.isEmpty ? nil : try Filter(filter)
  }

  public static func == (a: CatalogServices, b: CatalogServices) -> Bool {
    a.nodeMeta == b.nodeMeta && a.filter == b.filter
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(nodeMeta)
    hasher.combine(filter)
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceSummary]> {
    nodeMeta.isEmpty || needsRefining ? state.services() : state.services(nodeMeta: nodeMeta)
  }

  public var needsRefining: Bool { matcher != nil }

  public func refine(_ reply: [ServiceSummary], in state: StateSnapshot) throws(ServerError) -> [ServiceSummary] {
    guard let matcher else { return reply }
    let candidates = reply.flatMap { service in
      state.serviceNodes(service.name, tags: []).value
        .filter { nodeMeta.isEmpty || $0.node.value.meta.contains(all: nodeMeta) }
        .map { (name: service.name, instance: $0) }
    }
    do throws(FilterError) {
      let matching = Dictionary(grouping: try matcher.select(from: candidates) { ServiceNode($0.instance) }, by: \.name)
      return reply.compactMap { service in
        guard let found = matching[service.name] else { return nil }
        var seen: Set<String> = []
        let tags = found.flatMap(\.instance.service.value.tags).filter { seen.insert($0).inserted }
        return ServiceSummary(name: service.name, tags: tags)
      }
    } catch {
      throw .invalid(error.description)
    }
  }

  public var request: DCSpecificRequest {
    var request = DCSpecificRequest(NodeSelection(nodeMeta: nodeMeta))
    request.options.filter = filter
    return request
  }

  public init(request: DCSpecificRequest) throws(ServerError) {
    do throws(FilterError) {
      try self.init(nodeMeta: request.nodeMetaFilters, filter: request.options.filter)
    } catch {
      throw .invalid(error.description)
    }
  }

  public static func response(_ reply: [ServiceSummary]) -> IndexedServices {
    IndexedServices(Dictionary(reply.lazy.map { ($0.name, RPCList($0.tags)) }) { $1 })
  }

  public static func reply(_ response: IndexedServices) -> [ServiceSummary] {
    response.value.sorted { bytewiseLess($0.key, $1.key) }.map { ServiceSummary(name: $0.key, tags: $0.value.elements) }
  }
}

public typealias IndexedServices = IndexedReply<ServicesContent>
public enum ServicesContent: IndexedContent {
  /// The tags by name. No tags are an empty list, too.
  public static let empty: [String: RPCList<String>] = [:]
  public static let schema = describe("structs.IndexedServices", "Services", .neverNil)
}

/// The instances of a service, without their health.
public struct CatalogServiceNodes: CacheableQuery {
  public static let method = "Catalog.ServiceNodes"
  public var service: String
  /// Instances must have all of these.
  public var tags: [String]
  /// The mesh-capable instances of the service instead: its proxies, or itself where it is native.
  public var connect: Bool
  /// Another cluster whose service is meant; "" for this one.
  public var peer = ""
  /// Asks for the instances of all services that have this address for their own instead; "" for none.
  public var address = ""
  /// Whether proxies and gateways come with what config entries add to them.
  public var mergesConfiguration = false
  public var selection: NodeSelection

  public init(service: String, tags: [String] = [], connect: Bool = false, selection: NodeSelection = NodeSelection()) {
    self.service = service
    self.tags = tags
    self.connect = connect
    self.selection = selection
  }

  /// What has an address. Agents ask for it where no node has the address, to answer DNS.
  public init(address: String) {
    self.init(service: "")
    self.address = address
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    guard address.isEmpty else {
      return state.owners(ofAddress: address, peer: peer).map { $0.instances(in: state, peer) }
    }
    let found =
      connect
      ? state.connectServiceNodes(service, peer: peer, tags: tags) : state.serviceNodes(service, peer: peer, tags: tags)
    let selected = found.map { selection.apply(to: $0, in: state) { $0.node } }
    return mergesConfiguration ? selected.merged(in: state) : selected
  }

  /// Who may not see a service may not learn what speaks for it, nor when that changes.
  public func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[ServiceInstance]> {
    if connect, !reader.allows(.serviceRead(service), at: peer) {
      return LimitedResult(.immediate([]), includesMetadata: false)
    }
    var result = evaluate(state)
    if reader.isUnlimited { return LimitedResult(result) }
    let isFiltered = result.value.limit(to: reader)
    return LimitedResult(result, isFiltered: isFiltered && !reader.isAnonymous)
  }

  public func count(_ answer: [ServiceInstance]) {
    guard address.isEmpty else { return }
    (connect ? RequestMetrics.catalogConnect : RequestMetrics.catalogService).count(
      service, tags: tags, found: answer.count)
  }

  public var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service, tags: tags, selection: selection)
    request.connect = connect
    request.peerName = peer
    request.serviceAddress = address
    request.mergeCentralConfig = mergesConfiguration
    return request
  }

  public init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(
      service: request.serviceAddress.isEmpty ? request.requiredName() : request.serviceName, tags: request.wantedTags,
      connect: request.connect, selection: request.selection)
    peer = request.peerName
    address = request.serviceAddress
    mergesConfiguration = request.mergeCentralConfig
  }

  public static func response(_ reply: [ServiceInstance]) -> IndexedServiceNodes {
    IndexedServiceNodes(reply.map { ServiceNode($0) })
  }

  public static func reply(_ response: IndexedServiceNodes) -> [ServiceInstance] { response.value.map(\.instance) }
}

extension AddressOwners {
  /// The services with their nodes.
  fileprivate func instances(in state: StateSnapshot, _ peer: String) -> [ServiceInstance] {
    let names = Set(services.map(\.value.service.folded)).sorted(by: bytewiseLess)
    return names.flatMap { state.serviceNodes($0, peer: peer).value }.filter { instance in
      let found = instance.service.value
      return services.contains { $0.value.id == found.id && $0.value.address == found.address }
    }
  }
}

public typealias IndexedServiceNodes = IndexedReply<ServiceNodesContent>
public enum ServiceNodesContent: FilteredContent {
  public typealias Element = ServiceNode
  public typealias Root = ServiceNode
  public static let schema = describe("structs.IndexedServiceNodes", "ServiceNodes", .neverNil)
}

/// The names of all services.
public struct CatalogServiceList: CacheableQuery, PlainQuery, IndexedQuery {
  public typealias Value = [ServiceName]
  public typealias Response = IndexedReply<Self>
  public static let method = "Catalog.ServiceList"

  public init() {}

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> {
    state.services().map { $0.map { ServiceName($0.name) } }
  }

  public static let schema = describe("structs.IndexedServiceList", "Services", .neverNil)
}

public typealias IndexedServiceList = IndexedReply<CatalogServiceList>

extension ServiceName: Guarded {
  public func isVisible(to reader: Reader) -> Bool { reader.allows(.serviceRead(name)) }
}
