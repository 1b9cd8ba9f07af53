import ProconsulMeshRules
package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// The result of a prepared query.
package struct PreparedQueryResult: Sendable {
  /// The query, rendered for the name if it is a template.
  package var query: PreparedQuery
  /// Sorted by distance if that was requested; otherwise in no particular order.
  package var instances: [ServiceInstance] = []
  /// Whether the order is known to be random. Consul's servers and earlier releases do not say.
  var isShuffled = false
  /// The instances' datacenter; "" if they come from a peer.
  package var datacenter = ""
  package var peer = ""
  /// The number of failover targets that were tried.
  package var failovers = 0
  /// Whether ACLs filtered out any instances.
  package var isFiltered = false
  /// The failover settings, for an empty result.
  var failover = QueryFailoverOptions()

  /// The instances in the order for one response. An agent may answer many requests from one stored result, and must not
  /// send all their callers to the same instance.
  package var instancesForResponse: [ServiceInstance] {
    if isShuffled { return instances.shuffled() }
    // The instances of one node are equally near, so they may trade places.
    var result = instances
    for places in Dictionary(grouping: instances.indices, by: { instances[$0].node.value.node }).values {
      for (place, other) in zip(places, places.shuffled()) { result[place] = instances[other] }
    }
    return result
  }
}

/// Executes a prepared query in one datacenter.
package struct PreparedQueryExecute: CacheableQuery, DescribedQuery {
  package typealias Reply = Result<PreparedQueryResult, PreparedQueryError>
  package static let method = "PreparedQuery.Execute"
  package static let duration = RequestMetrics.duration("prepared-query.execute")
  package static var canBlock: Bool { false }

  package var idOrName = ""
  /// The maximum number of instances; 0 for no limit.
  package var limit = 0
  /// Whether to return the service's mesh instances, regardless of the query's own setting.
  package var connect = false
  /// The agent that received the request.
  package var agent = QuerySource()
  /// The client.
  package var source = QuerySource()
  /// The datacenter that executes the query.
  package var datacenter = ""
  /// The caller's ACL rules. They are part of the cache key, because cache entries are not refreshed when ACLs change.
  var callerRules: RulesIdentity?

  package init() {}

  package init(_ idOrName: String, agent: QuerySource, source: QuerySource, datacenter: String) {
    self.idOrName = idOrName
    self.agent = agent
    self.source = source
    self.datacenter = datacenter
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Result<PreparedQueryResult, PreparedQueryError>> {
    evaluate(state, visibleTo: nil)
  }

  /// Results are filtered with the query's own token, or else with the request's.
  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Reply> {
    let result = evaluate(state, visibleTo: reader)
    let isFiltered = (try? result.value.get())?.isFiltered ?? false
    return LimitedResult(result, isFiltered: isFiltered && !reader.isAnonymous)
  }

  package func limit(_ reply: inout Reply, to reader: Reader) -> Bool { false }

  /// - Parameter reader: the caller; nil disables filtering.
  func evaluate(
    _ state: StateSnapshot, visibleTo reader: Reader?
  ) -> QueryResult<Result<PreparedQueryResult, PreparedQueryError>> {
    .immediate(
      PreparedQueryError.resolve(idOrName, agent, in: state).map { query in
        var result = ServiceSearch(query, connect: connect, datacenter: datacenter, reader).find(in: state)
        let near = near(query, in: state)
        result.instances = NodeSelection(near: near).apply(to: result.instances, in: state) { $0.node }
        let hasMoved = !near.isEmpty && result.bringForward(near)
        result.isShuffled = !hasMoved && (near.isEmpty || state.coordinate(of: near) == nil)
        if limit > 0 { result.instances = Array(result.instances.prefix(limit)) }
        result.failover = query.service.failover
        return result
      })
  }

  /// The node to sort by distance from; the client's choice overrides the query's. Distances are known only within a
  /// datacenter.
  private func near(_ query: PreparedQuery, in state: StateSnapshot) -> String {
    let origin = source.datacenter.isEmpty ? agent.datacenter : source.datacenter
    guard origin.isEmpty || origin == datacenter else { return "" }
    switch source.near.isEmpty ? query.service.near : source.near {
    case "_agent": return agent.near
    case "_ip":
      if source.ip.isEmpty { return "" }
      return state.nodes().value.first { $0.value.address == source.ip }?.value.node ?? ""
    case let node: return node
    }
  }

  package static let arguments = describe("structs.PreparedQueryExecuteRequest") {
    $0.field("QueryIDOrName", \.query.idOrName)
    $0.field("Limit", \.query.limit)
    $0.field("Connect", \.query.connect)
    $0.field("Source", \.query.source)
    $0.field("Agent", \.query.agent)
  }
  package typealias Response = PreparedQueryExecuteResponse
}

/// Executes a query that another datacenter resolved and is failing over.
package struct PreparedQueryExecuteRemote: DescribedQuery {
  package static let method = "PreparedQuery.ExecuteRemote"
  package static let duration = RequestMetrics.duration("prepared-query.execute_remote")
  package var query = PreparedQuery()
  package var limit = 0
  package var connect = false
  private var datacenter = ""

  package init() {}

  package init(_ query: PreparedQuery, limit: Int, connect: Bool) {
    self.query = query
    self.limit = limit
    self.connect = connect
  }

  package func with(_ server: ServerContext) -> PreparedQueryExecuteRemote {
    var query = self
    query.datacenter = server.datacenter
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<PreparedQueryResult> {
    evaluate(state, visibleTo: nil)
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<PreparedQueryResult> {
    let result = evaluate(state, visibleTo: reader)
    return LimitedResult(result, isFiltered: result.value.isFiltered && !reader.isAnonymous)
  }

  package func limit(_ reply: inout PreparedQueryResult, to reader: Reader) -> Bool { false }

  /// - Parameter reader: the caller; nil disables filtering.
  func evaluate(_ state: StateSnapshot, visibleTo reader: Reader?) -> QueryResult<PreparedQueryResult> {
    var result = ServiceSearch(query, connect: connect, datacenter: datacenter, reader).find(in: state)
    result.isShuffled = true
    if limit > 0 { result.instances = Array(result.instances.prefix(limit)) }
    return .immediate(result)
  }

  package static let arguments = describe("structs.PreparedQueryExecuteRemoteRequest") {
    $0.field("Query", \.query.query)
    $0.field("Limit", \.query.limit)
    $0.field("Connect", \.query.connect)
  }
  package typealias Response = PreparedQueryExecuteResponse
}

/// The result of a prepared query on the wire. It includes only the parts of the query that callers see.
package struct PreparedQueryExecuteResponse: SingleValueReply {
  private var service = ""
  private var scope = Scope.default
  package private(set) var nodes: [CheckServiceNode] = []
  private var dns = QueryDNSOptions()
  package private(set) var datacenter = ""
  private var peerName = ""
  package private(set) var failovers = 0
  private var isShuffled = false
  package var meta = RPCQueryMeta()

  package init() {}

  package init(_ value: PreparedQueryResult) {
    service = value.query.service.service
    scope = value.query.service.scope
    nodes = value.instances.map { CheckServiceNode($0) }
    dns = value.query.dns
    datacenter = value.datacenter
    peerName = value.peer
    failovers = value.failovers
    isShuffled = value.isShuffled
  }

  package var value: PreparedQueryResult {
    var query = PreparedQuery()
    query.service.service = service
    query.service.scope = scope
    query.dns = dns
    var result = PreparedQueryResult(query: query)
    result.instances = nodes.compactMap(\.instance)
    result.datacenter = datacenter
    result.peer = peerName
    result.failovers = failovers
    result.isShuffled = isShuffled
    return result
  }

  package static let schema = Schema<PreparedQueryExecuteResponse>("structs.PreparedQueryExecuteResponse") {
    $0.field("Service", \.service)
    $0.scope(\.scope)
    $0.field("Nodes", \.nodes, .neverNil)
    $0.field("DNS", \.dns)
    $0.field("Datacenter", \.datacenter)
    $0.field("PeerName", \.peerName)
    $0.field("Failovers", \.failovers)
    $0.field("Shuffled", \.isShuffled, [.omitEmpty, .omitEmptyOnWire])
    $0.embed(\.meta)
  }
}

extension PreparedQueryResult {
  /// How many results are searched for the source node: with usable coordinates it is near the front.
  private static let searchDepth = 10

  /// Moves the source node to the front, since no node is nearer to it than itself.
  ///
  /// - Returns: whether an instance of that node is now first.
  fileprivate mutating func bringForward(_ node: String) -> Bool {
    let place = instances.prefix(Self.searchDepth).firstIndex {
      $0.node.value.peerName.isEmpty && $0.node.value.node.lowercased() == node.lowercased()
    }
    if let place, place > 0 { instances.swapAt(0, place) }
    return place != nil
  }
}

/// Finds and filters the instances that match a query.
private struct ServiceSearch {
  private let query: PreparedQuery
  private let connect: Bool
  private let datacenter: String
  /// The caller; nil disables filtering.
  private let reader: Reader?
  /// Whether the query's token does not exist, in which case nothing is visible.
  private let isBlind: Bool
  private let wanted: [String]
  private let unwanted: [String]

  init(_ query: PreparedQuery, connect: Bool, datacenter: String, _ reader: Reader?) {
    self.query = query
    self.connect = connect || query.service.connect
    self.datacenter = datacenter
    self.reader = (query.token.isEmpty ? reader : reader?.with(token: query.token))?.in(query.service.scope)
    isBlind = reader != nil && self.reader == nil
    let tags = query.service.tags.map { $0.lowercased() }
    wanted = tags.filter { !$0.hasPrefix("!") }
    unwanted = tags.filter { $0.hasPrefix("!") }.map { String($0.dropFirst()) }
  }

  func find(in state: StateSnapshot) -> PreparedQueryResult {
    let local = state.in(query.service.scope, for: reader)
    let members =
      query.service.samenessGroup.isEmpty || isBlind ? [] : local.members(ofGroup: query.service.samenessGroup)
    if !members.isEmpty { return find(at: members, in: local) }
    var result = PreparedQueryResult(query: query)
    result.peer = query.service.peer
    if result.peer.isEmpty { result.datacenter = datacenter }
    let exporter = exporter(in: state)
    let found = (exporter ?? local).healthServiceNodes(query.service.service, peer: result.peer, connect: connect).value
    let matching = found.filter { isHealthy($0) && hasMeta($0) && hasTags($0) }
    let visible = exporter == nil ? matching.filter(isVisible) : matching
    result.isFiltered = visible.count < matching.count
    result.instances = visible.shuffled()
    return result
  }

  /// The state of the service's namespace, if the service is exported to the reader's partition and the reader is
  /// allowed to use imports.
  private func exporter(in state: StateSnapshot) -> StateSnapshot? {
    guard let reader, !reader.isUnlimited, !query.service.scope.isDefault || !reader.ownScope.isDefault else {
      return nil
    }
    let source = state.in(query.service.scope)
    let isExported =
      query.service.peer.isEmpty
      ? source.partitions(importing: query.service.service).contains(reader.ownScope.partition)
      : reader.ownScope.isInSamePartition(as: source.scope)
    return isExported && reader.mayImport(into: reader.ownScope) ? source : nil
  }

  /// Returns the result of the first member that has a match.
  private func find(at members: [SamenessGroupMember], in state: StateSnapshot) -> PreparedQueryResult {
    var result = PreparedQueryResult(query: query)
    result.datacenter = datacenter
    let service = ServiceName(query.service.service, in: state.scope)
    for (place, member) in members.enumerated() {
      result.failovers = place
      let found =
        state.instances(HealthServiceNodes(service: service.name, connect: connect), at: member, for: reader)?.value
        ?? []
      result.instances = found.filter { isHealthy($0) && hasMeta($0) && hasTags($0) }.shuffled()
      if result.instances.isEmpty { continue }
      result.query.service.scope = member.twin(of: service).scope
      result.peer = member.peer
      if !member.peer.isEmpty { result.datacenter = "" }
      break
    }
    return result
  }

  private func isHealthy(_ instance: ServiceInstance) -> Bool {
    instance.checks.areHealthy(onlyPassing: query.service.onlyPassing, ignoring: query.service.ignoreCheckIDs)
  }

  private func hasMeta(_ instance: ServiceInstance) -> Bool {
    instance.node.value.meta.contains(all: query.service.nodeMeta)
      && instance.service.value.meta.contains(all: query.service.serviceMeta)
  }

  private func hasTags(_ instance: ServiceInstance) -> Bool {
    if wanted.isEmpty, unwanted.isEmpty { return true }
    let tags = Set(instance.service.value.tags.map { $0.lowercased() })
    return wanted.allSatisfy(tags.contains) && !unwanted.contains(where: tags.contains)
  }

  private func isVisible(_ instance: ServiceInstance) -> Bool {
    !isBlind && reader.map { instance.isVisible(to: $0) } ?? true
  }
}
