import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore

/// The services that intentions allow a service to call. Consul's agents request them for transparent proxies.
package protocol UpstreamQuery: ReadQuery
where Reply == [ServiceName], Request == ServiceSpecificRequest, Response == IndexedServiceList {
  var service: String { get }
  /// Whether connections are allowed if no intention matches.
  var allowsByDefault: Bool { get set }
  init(service: String)
  /// The names of the candidate upstreams.
  func candidates(in state: StateSnapshot) -> QueryResult<[String]>
}

extension UpstreamQuery {
  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.allowsByDefault = server.allowsByDefault
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> {
    let found = candidates(in: state)
    return QueryResult(
      index: max(found.index, state.configEntryIndex),
      value: found.value.filter { mayCall($0, state) }.map { ServiceName($0) },
      watch: found.watch + [.configEntries(.serviceIntentions)])
  }

  /// An intention with L7 permissions may allow some requests.
  private func mayCall(_ name: String, _ state: StateSnapshot) -> Bool {
    IntentionDecision(
      source: service, among: state.intentions(about: name, as: .destination).value, allowsByDefault: allowsByDefault,
      allowsPermissions: true
    ).isAllowed
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(service) }
  package init(request: ServiceSpecificRequest) throws(ServerError) { try self.init(service: request.requiredName()) }
}

/// The services of the mesh that a service may call.
package struct IntentionUpstreams: UpstreamQuery, CacheableQuery {
  package static let method = "Internal.IntentionUpstreams"
  package let service: String
  package var allowsByDefault = true

  package init(service: String) { self.service = service }

  package func candidates(in state: StateSnapshot) -> QueryResult<[String]> {
    state.serviceNames(kind: KindOf.connectEnabled)
  }
}

/// The external destinations that a service may call through a terminating gateway.
package struct IntentionDestinations: UpstreamQuery, CacheableQuery {
  package static let method = "Internal.IntentionUpstreamsDestination"
  package let service: String
  package var allowsByDefault = true

  package init(service: String) { self.service = service }

  package func candidates(in state: StateSnapshot) -> QueryResult<[String]> {
    let names = state.entries(ServiceDefaults.self).filter { $0.destination != nil }.map(\.name)
    return QueryResult(index: state.configEntryIndex, value: names, watch: [.configEntries(.serviceDefaults)])
  }
}

/// The upstreams imported from peers. Always empty, since peering is not supported.
package struct PeeredUpstreams: PlainQuery, IndexedQuery {
  package typealias Value = [PeeredServiceName]
  package typealias Response = IndexedReply<Self>
  package static let method = "Internal.PeeredUpstreams"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[PeeredServiceName]> {
    QueryResult(index: 0, value: [], watch: [.index("peering")])
  }

  package func limit(_ reply: inout [PeeredServiceName], to reader: Reader) -> Bool { false }

  package static let schema = describe("structs.IndexedPeeredServiceList", "Services", .neverNil)
}

/// The services exported to each peer. Always empty, since peering is not supported.
package struct PeeredExports: PlainQuery, IndexedQuery {
  package typealias Value = [String: [ServiceName]]
  package typealias Response = IndexedReply<Self>
  package static let method = "Internal.ExportedPeeredServices"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String: [ServiceName]]> {
    QueryResult(index: 0, value: [:], watch: [.index("peering")])
  }

  package func limit(_ reply: inout [String: [ServiceName]], to reader: Reader) -> Bool { false }

  package static let empty: [String: [ServiceName]] = [:]
  package static let schema = describe("structs.IndexedExportedServiceList", "Services", .neverNil)
}
