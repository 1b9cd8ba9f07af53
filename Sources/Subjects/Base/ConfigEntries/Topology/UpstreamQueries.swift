package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// The services that intentions allow a service to call. Consul's agents request them for transparent proxies.
package protocol UpstreamQuery: NamespacedQuery
where Reply == [ServiceName], Request == ServiceSpecificRequest, Response == IndexedServiceList {
  var service: String { get }
  /// Whether connections are allowed if no intention matches.
  var allowsByDefault: Bool { get set }
  /// Whether the caller could use the services of other namespaces.
  var spansNamespaces: Bool { get set }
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

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ServiceName]> { evaluate(state) { _ in true } }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[ServiceName]> {
    var result = evaluate(state) { !reader.in($0).isOutsider }
    let imported = result.value.filter { !$0.scope.isInSamePartition(as: state.scope) }
    result.value.removeAll { !$0.scope.isInSamePartition(as: state.scope) }
    let isFiltered = result.value.limit(to: reader)
    if reader.mayImport(into: state.scope) { result.value += imported }
    return LimitedResult(result, isFiltered: isFiltered && !reader.isAnonymous)
  }

  private func evaluate(_ state: StateSnapshot, in isVisible: (Scope) -> Bool) -> QueryResult<[ServiceName]> {
    let source = ServiceName(service, in: state.scope)
    var entries = Dictionary(
      grouping: state.tables.intentionEntries(from: service).filter { $0.scope.isInSamePartition(as: state.scope) },
      by: \.scope)
    let widest =
      entries.removeValue(forKey: state.scope.allNamespaces)?.first?.intentions(from: source, in: state) ?? []
    let isAnywhere = spansNamespaces && state.tables.hasNamespaces && mayCall(widest, from: source)
    let others = !spansNamespaces ? [] : isAnywhere ? state.scopes : entries.keys.sorted()
    var result = state.read(inEach: [state.scope] + others.filter { $0 != state.scope && isVisible($0) }) {
      upstreams(of: source, in: $0, entries[$0.scope] ?? [], beside: widest)
    }
    result.watch += [service, anyService].map { .mentions(of: $0, as: .source) } + state.tables.linkWatch
    result.watch.append(.configEntry(.serviceIntentions, ServiceIntentions.keyOfAllNamespaces))
    if isAnywhere {
      result.index = max(result.index, state.tables.removalIndex)
      result.watch.append(.namespaces)
    }
    result.watch.append(.configEntries(.samenessGroup))
    if spansNamespaces, state.tables.hasNamespaces { addImports(of: source, to: &result, state) }
    return result
  }

  /// Adds the upstreams that other partitions export to the source's partition.
  private func addImports(of source: ServiceName, to result: inout QueryResult<[ServiceName]>, _ state: StateSnapshot) {
    result.followExports(in: state)
    let scopes = state.partitions(exportingTo: source.partition).flatMap { state.in($0).scopes }
    let imported = state.read(inEach: scopes) { state in
      let exported = state.exports.filter { $0.partitions.contains(source.partition) }.map(\.service)
      return candidates(in: state, among: nil).map { names in
        names.map { ServiceName($0, in: state.scope) }.filter { service in
          exported.contains { $0.covers(service) }
            && mayCall(state.intentions(from: source, to: service.name), from: source)
        }
      }
    }
    let names = result.follow(imported)
    result.value += names
  }

  /// The upstreams in one namespace.
  ///
  /// - Parameter widest: the source's intentions for all namespaces.
  private func upstreams(
    of source: ServiceName, in state: StateSnapshot, _ entries: [ServiceIntentions], beside widest: [Intention]
  ) -> QueryResult<[ServiceName]> {
    let general = (entries.first { $0.name == anyService }?.intentions(from: source, in: state) ?? []) + widest
    let allowsOthers = mayCall(general, from: source)
    let decisions = Dictionary(
      entries.map { (Key.of($0.name), mayCall($0.intentions(from: source, in: state) + general, from: source)) }
    ) { $1 }
    let found = candidates(in: state, among: allowsOthers ? nil : entries)
    let allowed = decisions.isEmpty ? found.value : found.value.filter { decisions[.of($0)] ?? allowsOthers }
    return QueryResult(
      index: max(found.index, state.configEntryIndex), value: allowed.map { ServiceName($0, in: state.scope) },
      watch: found.watch)
  }

  /// An intention with L7 permissions may allow some requests.
  private func mayCall(_ intentions: [Intention], from source: ServiceName) -> Bool {
    IntentionDecision(
      source: source, among: intentions.inOrder(), allowsByDefault: allowsByDefault, allowsPermissions: true
    ).isAllowed
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(service) }

  package var request: ServiceSpecificRequest { ServiceSpecificRequest(service) }
  package init(request: ServiceSpecificRequest) throws(ServerError) {
    try self.init(service: request.requiredName())
    spansNamespaces = request.options.knowsNamespaces
  }
}

/// The services that a service may call: those of the mesh, those behind terminating gateways, and virtual services.
package struct IntentionUpstreams: UpstreamQuery, CacheableQuery {
  package static let method = "Internal.IntentionUpstreams"
  package let service: String
  package var allowsByDefault = true
  package var spansNamespaces = true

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
  package var spansNamespaces = true

  package init(service: String) { self.service = service }

  package func candidates(in state: StateSnapshot, among entries: [ServiceIntentions]?) -> QueryResult<[String]> {
    let defaults = entries?.compactMap { state.entry(ServiceDefaults.self, $0.name) }
    let names = defaults?.filter { $0.destination != nil }.map(\.name) ?? state.tables.destinations
    return QueryResult(index: state.configEntryIndex, value: names, watch: [.mentions(of: "", as: .destination)])
  }
}
