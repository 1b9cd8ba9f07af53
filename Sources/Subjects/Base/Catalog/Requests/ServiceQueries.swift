package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// All service names with their tags.
package struct CatalogServices: CacheableQuery, NamespacedQuery {
  package typealias Reply = [ServiceSummary]
  package static let method = "Catalog.ListServices"
  /// Only services with an instance on a node with this metadata.
  package var nodeMeta: StringMap
  /// A filter expression for instances; "" for all.
  package let filter: String
  /// Lists the services that are imported from this peer instead.
  package let peer: String
  private let matcher: Filter<ServiceNode>?

  package init(nodeMeta: StringMap = StringMap()) {
    self.nodeMeta = nodeMeta
    filter = ""
    peer = ""
    matcher = nil
  }

  /// - Throws: `FilterError` for an invalid filter.
  package init(nodeMeta: StringMap, filter: String, peer: String = "") throws(FilterError) {
    self.nodeMeta = nodeMeta
    self.filter = filter
    self.peer = peer
    matcher = filter.isEmpty ? nil : try Filter(filter)
  }

  package static func == (a: CatalogServices, b: CatalogServices) -> Bool {
    a.nodeMeta == b.nodeMeta && a.filter == b.filter && a.peer == b.peer
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(nodeMeta)
    hasher.combine(filter)
    hasher.combine(peer)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceSummary]> {
    nodeMeta.isEmpty || needsRefining ? state.services(peer: peer) : state.services(nodeMeta: nodeMeta, peer: peer)
  }

  package func limit(_ reply: inout [ServiceSummary], to reader: Reader) -> Bool {
    if peer.isEmpty { return reply.limit(to: reader) }
    let count = reply.count
    reply.removeAll { !reader.allows(.serviceRead($0.name), at: peer) }
    return reply.count < count
  }

  package var needsRefining: Bool { matcher != nil }

  package func refine(_ reply: [ServiceSummary], in state: StateSnapshot) throws(ServerError) -> [ServiceSummary] {
    guard let matcher else { return reply }
    let candidates = reply.flatMap { service in
      state.serviceNodes(service.name, peer: peer).value
        .filter { nodeMeta.isEmpty || $0.node.value.meta.contains(all: nodeMeta) }
        .map { (name: service.name, instance: $0) }
    }
    do throws(FilterError) {
      let matching = Dictionary(grouping: try matcher.select(from: candidates) { ServiceNode($0.instance) }, by: \.name)
      return reply.compactMap { service in
        guard let found = matching[service.name] else { return nil }
        let tags = found.flatMap(\.instance.service.value.tags).withoutDuplicates
        return ServiceSummary(name: service.name, tags: tags)
      }
    } catch {
      throw .invalid(error.description)
    }
  }

  package var request: DCSpecificRequest {
    var request = DCSpecificRequest(NodeSelection(nodeMeta: nodeMeta))
    request.options.filter = filter
    request.peerName = peer
    return request
  }

  package init(request: DCSpecificRequest) throws(ServerError) {
    do throws(FilterError) {
      try self.init(nodeMeta: request.nodeMetaFilters, filter: request.options.filter, peer: request.peerName)
    } catch {
      throw .invalid(error.description)
    }
  }

  package static func response(_ reply: [ServiceSummary]) -> IndexedServices {
    IndexedServices(Dictionary(reply.lazy.map { ($0.name, RPCList($0.tags)) }) { $1 })
  }

  package static func reply(_ response: IndexedServices) -> [ServiceSummary] {
    response.value.sorted { bytewiseLess($0.key, $1.key) }.map { ServiceSummary(name: $0.key, tags: $0.value.elements) }
  }
}

package typealias IndexedServices = IndexedReply<ServicesContent>
package enum ServicesContent: IndexedContent {
  /// The tags by service name. A service without tags has an empty list.
  package static let empty: [String: RPCList<String>] = [:]
  package static let schema = describe("structs.IndexedServices", "Services", .neverNil)
}

/// The instances of a service, without their health.
package struct CatalogServiceNodes: CacheableQuery, NamespacedQuery {
  package typealias Reply = [ServiceInstance]
  package static let method = "Catalog.ServiceNodes"
  package var service: String
  /// Instances must have all of these.
  package var tags: [String]
  /// Returns the service's mesh instances instead: its proxies and native instances.
  package var connect: Bool
  /// The peer that the service is imported from; "" for a local service.
  package var peer = ""
  package var peerOfCatalog: String { peer }
  /// If set, returns the instances of any service that have this service address instead.
  package var address = ""
  /// Whether to merge config entries into proxies and gateways.
  package var mergesConfiguration = false
  package var selection: NodeSelection

  package init(service: String, tags: [String] = [], connect: Bool = false, selection: NodeSelection = NodeSelection())
  {
    self.service = service
    self.tags = tags
    self.connect = connect
    self.selection = selection
  }

  /// The instances with a service address. Agents use it for reverse DNS lookups when no node has the address.
  package init(address: String) {
    self.init(service: "")
    self.address = address
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceInstance]> {
    guard address.isEmpty else {
      return state.owners(ofAddress: address, peer: peer).map { $0.instances(in: state, peer) }
    }
    let found =
      connect
      ? state.connectServiceNodes(service, peer: peer, tags: tags) : state.serviceNodes(service, peer: peer, tags: tags)
    let selected = found.map { selection.apply(to: $0, in: state) { $0.node } }
    return mergesConfiguration ? selected.merged(in: state) : selected
  }

  /// A token that cannot read a service cannot see its proxies, nor when they change.
  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[ServiceInstance]> {
    if connect, !reader.allows(.serviceRead(service), at: peer) {
      return LimitedResult(.immediate([]), includesMetadata: false)
    }
    var result = evaluate(state)
    if reader.isUnlimited { return LimitedResult(result) }
    let isFiltered = result.value.limit(to: reader)
    return LimitedResult(result, isFiltered: isFiltered && !reader.isAnonymous)
  }

  package func count(_ instances: [ServiceInstance]) {
    guard address.isEmpty else { return }
    (connect ? LookupCounters.catalogConnect : LookupCounters.catalogService).count(
      service, tags: tags, found: instances.count)
  }

  package var request: ServiceSpecificRequest {
    var request = ServiceSpecificRequest(service, tags: tags, selection: selection)
    request.connect = connect
    request.peerName = peer
    request.serviceAddress = address
    request.mergeCentralConfig = mergesConfiguration
    return request
  }

  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(
      service: request.serviceAddress.isEmpty ? request.requiredName() : request.serviceName, tags: request.wantedTags,
      connect: request.connect, selection: request.selection)
    peer = request.peerName
    address = request.serviceAddress
    mergesConfiguration = request.mergeCentralConfig
  }

  package static func response(_ reply: [ServiceInstance]) -> IndexedServiceNodes {
    IndexedServiceNodes(reply.map { ServiceNode($0) })
  }

  package static func reply(_ response: IndexedServiceNodes) -> [ServiceInstance] { response.value.map(\.instance) }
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

package typealias IndexedServiceNodes = IndexedReply<ServiceNodesContent>
package enum ServiceNodesContent: FilteredContent {
  package typealias Element = ServiceNode
  package typealias Root = ServiceNode
  package static let schema = describe("structs.IndexedServiceNodes", "ServiceNodes", .neverNil)
}

/// The names of all services.
package struct CatalogServiceList: CacheableQuery, PlainQuery, IndexedQuery, NamespacedQuery {
  package typealias Reply = [ServiceName]
  package typealias Value = [ServiceName]
  package typealias Response = IndexedReply<Self>
  package static let method = "Catalog.ServiceList"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> {
    state.services().map { $0.map { ServiceName($0.name, in: state.scope) } }
  }

  package static let schema = describe("structs.IndexedServiceList", "Services", .neverNil)
}

package typealias IndexedServiceList = IndexedReply<CatalogServiceList>

extension ServiceName: Guarded {
  package func isVisible(to reader: Reader) -> Bool { reader.in(scope).allows(.serviceRead(name)) }
}
