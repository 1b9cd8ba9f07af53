package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The services that intentions allow a service to call. Consul's agents request them for transparent proxies.
package protocol UpstreamQuery: ReadQuery
where Reply == [ServiceName], Request == ServiceSpecificRequest, Response == IndexedServiceList {
  var service: String { get }
  /// Whether connections are allowed if no intention matches.
  var allowsByDefault: Bool { get set }
  init(service: String)
  /// The names of the candidate upstreams.
  ///
  /// - Parameter entries: only their destinations are of interest; nil for all.
  func candidates(in state: StateSnapshot, among entries: [ServiceIntentions]?) -> QueryResult<[String]>
}

extension UpstreamQuery {
  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.allowsByDefault = server.allowsByDefault
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> {
    let entries = state.tables.intentionEntries(from: service)
    let general = entries.first { $0.name == anyService }?.intentions(from: service) ?? []
    let allowsOthers = mayCall(general)
    let decisions = Dictionary(entries.map { (Key.of($0.name), mayCall($0.intentions(from: service) + general)) }) {
      $1
    }
    let found = candidates(in: state, among: allowsOthers ? nil : entries)
    let allowed = decisions.isEmpty ? found.value : found.value.filter { decisions[.of($0)] ?? allowsOthers }
    return QueryResult(
      index: max(found.index, state.configEntryIndex), value: allowed.map { ServiceName($0) },
      watch: found.watch + [.mentions(of: service, as: .source), .mentions(of: anyService, as: .source)])
  }

  /// An intention with L7 permissions may allow some requests.
  private func mayCall(_ intentions: [Intention]) -> Bool {
    IntentionDecision(
      source: service, among: intentions.inOrder(), allowsByDefault: allowsByDefault, allowsPermissions: true
    ).isAllowed
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(service) }
  package init(request: ServiceSpecificRequest) throws(ServerError) { try self.init(service: request.requiredName()) }
}

/// The services that a service may call: those of the mesh, and those behind terminating gateways.
package struct IntentionUpstreams: UpstreamQuery, CacheableQuery {
  package static let method = "Internal.IntentionUpstreams"
  package let service: String
  package var allowsByDefault = true

  package init(service: String) { self.service = service }

  package func candidates(in state: StateSnapshot, among entries: [ServiceIntentions]?) -> QueryResult<[String]> {
    entries.map { state.callableServices(among: $0.map(\.name)) } ?? state.callableServices()
  }
}

/// The external destinations that a service may call through a terminating gateway.
package struct IntentionDestinations: UpstreamQuery, CacheableQuery {
  package static let method = "Internal.IntentionUpstreamsDestination"
  package let service: String
  package var allowsByDefault = true

  package init(service: String) { self.service = service }

  package func candidates(in state: StateSnapshot, among entries: [ServiceIntentions]?) -> QueryResult<[String]> {
    let defaults = entries?.compactMap { state.entry(ServiceDefaults.self, $0.name) }
    let names = defaults?.filter { $0.destination != nil }.map(\.name) ?? state.tables.destinations
    return QueryResult(index: state.configEntryIndex, value: names, watch: [.mentions(of: "", as: .destination)])
  }
}
