package import Model
package import ProconsulAuthorization
package import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// The imported mesh services, which transparent proxies reach by their virtual IPs.
package struct PeeredUpstreams: PartitionedQuery, PlainQuery, IndexedQuery, CacheableQuery {
  package typealias Reply = [PeeredServiceName]
  package typealias Value = [PeeredServiceName]
  package typealias Response = IndexedReply<Self>
  package static let method = "Internal.PeeredUpstreams"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[PeeredServiceName]> {
    var result = state.result([PeeredServiceName](), following: IndexName.peerings)
    let peers = state.tables.allPeerings.map(\.name)
    for peer in peers {
      let imported = state.read(inEach: state.tables.scopes) { state in
        let proxies = state.tables.services.index(Schemas.ServiceIndex.connect).values(prefix: .of(peer, closed: true))
        let names = Set(proxies.compactMap { $0.service.value.connectDestination }).sorted(by: bytewiseLess)
        return state.result(
          names.map { ServiceName($0, in: state.scope) }, following: IndexName.of(peer, IndexName.services))
      }
      result.value += result.follow(imported).map { PeeredServiceName($0, peer: peer) }
    }
    if !peers.isEmpty {
      result.index = max(result.index, state.tables.removalIndex)
      result.watch.append(.namespaces)
    }
    return result
  }

  package func limit(_ reply: inout [PeeredServiceName], to reader: Reader) -> Bool {
    let count = reply.count
    reply.removeAll { !reader.allows(.serviceRead($0.serviceName.name), at: $0.peer) }
    return reply.count < count
  }

  package static let schema = describe("structs.IndexedPeeredServiceList", "Services", .neverNil)
}

/// The mesh services that are exported to each peer, for mesh gateways.
package struct PeeredExports: PartitionedQuery, PlainQuery, IndexedQuery, CacheableQuery {
  package typealias Reply = [String: [ServiceName]]
  package typealias Value = [String: [ServiceName]]
  package typealias Response = IndexedReply<Self>
  package static let method = "Internal.ExportedPeeredServices"
  private var datacenter = ""

  package init() {}

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.datacenter = server.datacenter
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String: [ServiceName]]> {
    var result = state.result(Self.empty, following: IndexName.peerings)
    for peering in state.tables.allPeerings where !peering.hasEnded {
      let names = result.follow(state.exportedNames(to: peering.name))
      for service in (names.services + names.chainsOnly).sorted(by: { $0.precedes($1) }) {
        let chain = state.read(in: service.scope) { $0.exportedChain(of: service.name, datacenter: datacenter) }
        if result.follow(chain) != nil { result.value[peering.name, default: []].append(service) }
      }
    }
    result.watch = Array(Set(result.watch))
    return result
  }

  package func limit(_ reply: inout [String: [ServiceName]], to reader: Reader) -> Bool {
    if reader.allows(.meshWrite) { return false }
    let all = reply
    reply = all.mapValues { $0.filter { reader.in($0.scope).allows(.serviceRead($0.name)) } }.filter {
      !$0.value.isEmpty
    }
    return reply != all
  }

  package static let empty: [String: [ServiceName]] = [:]
  package static let schema = describe("structs.IndexedExportedServiceList", "Services", .neverNil)
}

/// The services that are exported to one peer.
package struct ExportsToPeer: PartitionedQuery, DescribedQuery {
  package typealias Response = IndexedServiceList
  package static let method = "Internal.ExportedServicesForPeer"
  package var peer = ""

  package init() {}
  package init(peer: String) { self.peer = peer }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> {
    var result = state.result([ServiceName](), following: IndexName.peerings)
    guard state.tables.peering(named: peer) != nil else { return result }
    result.value = result.follow(state.exportedNames(to: peer)).services
    return result
  }

  package static let arguments = describe("structs.ServiceDumpRequest") { $0.field("PeerName", \.query.peer) }
}

/// `ResolvedExportedServices` as Consul's agents ask for it, and as its servers answer.
package struct ExportedServicesGet: GRPCQuery, SinglePermissionQuery {
  package struct Reply: ProtobufMessage, Sendable {
    package var services: [ResolvedExportedService] = []

    package init() {}

    package static let layout = ProtobufLayout<Self> { $0.field(1, \.services) }
  }

  package static let protobufPackage = "hashicorp.consul.internal.configentry"
  package static let method = "ConfigEntryService.GetResolvedExportedServices"

  package init() {}

  package static let layout = ProtobufLayout<Self> { _ in }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    ResolvedExportedServices().evaluate(state).map { services in
      var reply = Reply()
      reply.services = services
      return reply
    }
  }

  package var requiredPermission: Permission { .meshRead }
}
