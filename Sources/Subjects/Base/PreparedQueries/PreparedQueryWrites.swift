import ProconsulMeshRules
package import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore
package import ProconsulTelemetry

/// Creates, changes or deletes a prepared query.
package struct PreparedQueryApply: WriteRequest {
  package static let method = "PreparedQuery.Apply"
  package static let duration = RequestMetrics.duration("prepared-query.apply")
  /// Replaces a query's token for callers that may not see it.
  package static let hiddenToken = "<hidden>"

  package var op: PreparedQueryOp
  package var query: PreparedQuery

  package init(_ op: PreparedQueryOp, _ query: PreparedQuery) {
    self.op = op
    self.query = query
  }

  /// Returns the query's id.
  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    var query = query
    if op == .create {
      if !query.id.isEmpty { throw .invalid("the server assigns the ID of a new prepared query: omit it") }
      repeat { query.id = Identifier.random() } while context.state.preparedQuery(query.id).value != nil
    }
    // Authorize first, so that other errors reveal nothing to a caller without permission.
    if query.hasName { try context.require(.queryWrite(query.name)) }
    query.service.omitOwnScopeInTargets()
    if !query.service.scope.isDefault || !query.features.isEmpty, !context.hasTenancy {
      throw .invalid("namespaces are not enabled on the leader: set tenancy.enabled on all servers")
    }
    let group = query.service.samenessGroup
    if op != .delete, !group.isEmpty, !group.contains("${"), query.service.scope.nameProblem == nil,
      context.state.in(query.service.scope, for: try context.reader()?.in(query.service.scope)).members(ofGroup: group)
        .isEmpty
    {
      throw .invalid("there is no sameness-group named \(group): write that config entry first")
    }
    if op != .create { try Self.checkExists(query.id, in: context.state) }
    if op != .delete {
      if let problem = PreparedQueryRules.problem(query) { throw .invalid("Invalid prepared query: \(problem)") }
      if query.isTemplate { try Self.checkPattern(query.template.regexp) }
    }
    var request = PreparedQueryRequest(op: op, query: query)
    request.datacenter = context.datacenter
    let id = query.id
    return .command(Command(request)) { (result) throws(ServerError) in
      _ = try result.success(prefix: MatchedPhrase.applyFailed)
      return id
    }
  }

  /// Stricter than applying the command, which has to replay old ones, but with the same error.
  private static func checkPattern(_ text: String) throws(ServerError) {
    do throws(StateError) {
      _ = try QueryTemplate.pattern(text, isStored: false)
    } catch {
      throw .rejected(MatchedPhrase.applyFailed + "\(error)")
    }
  }

  private static func checkExists(_ id: String, in state: StateSnapshot) throws(ServerError) {
    if let problem = PreparedQueryRules.problem(ofID: id) {
      throw .invalid("\(problem)")
    }
    if state.preparedQuery(id).value == nil {
      throw .invalid("prepared query '\(id)' does not exist: GET /v1/query lists the IDs")
    }
  }

  package var request: PreparedQueryRequest { PreparedQueryRequest(op: op, query: query) }

  package init(request: PreparedQueryRequest) throws(ServerError) {
    guard let op = PreparedQueryOp(rawValue: request.op) else {
      throw .invalid("unknown prepared query operation '\(request.op)'")
    }
    self.init(op, request.query)
  }

  package typealias Response = String
}

extension PreparedQuery {
  /// Whether rules about names apply to the query: it has one, or is a template, whose name may be "".
  package var hasName: Bool { !name.isEmpty || isTemplate }

  var features: [LogFeature] {
    let crosses = service.failover.targets.contains { !$0.namespace.isEmpty || !$0.partition.isEmpty }
    return crosses || service.scope.nameProblem != nil ? [.queriesAcrossNamespaces] : []
  }
}

extension LogFeature {
  static let queriesAcrossNamespaces = LogFeature(name: "a prepared query across namespaces", consul: nil)
}

extension ServiceQuery {
  /// Omits the query's own scope from its failover targets, so that every release can still read a query that names no
  /// other scope.
  fileprivate mutating func omitOwnScopeInTargets() {
    for (place, target) in failover.targets.enumerated() {
      if target.namespace.isSameName(as: scope.namespace) { failover.targets[place].namespace = "" }
      if target.partition.isSameName(as: scope.partition) { failover.targets[place].partition = "" }
    }
  }
}

/// Validates a prepared query before it is committed.
package enum PreparedQueryRules {
  /// Why a server could not take over this query from another one; nil if it can.
  package static func problem(ofStored query: PreparedQuery) -> String? {
    var query = query
    query.token = ""
    do throws(StateError) {
      if query.isTemplate { _ = try QueryTemplate(query) }
    } catch {
      return "\(error)"
    }
    return problem(query)
  }

  static func problem(_ query: PreparedQuery) -> String? {
    if !query.hasName, query.session.isEmpty { return "it has neither a name nor a session: set Name or Session" }
    if query.token == PreparedQueryApply.hiddenToken {
      return "Token is the placeholder '\(query.token)': set the real token, or omit it"
    }
    return scopeProblem(query) ?? problem(query.service) ?? problem(query.dns)
  }

  private static func scopeProblem(_ query: PreparedQuery) -> String? {
    func fixed(_ name: String) -> String { query.isTemplate && name.contains("${") ? "" : name }
    let targets = query.service.failover.targets
    if targets.contains(where: { !$0.datacenter.isEmpty && !Scope(partition: $0.partition).isDefault }) {
      return "a failover target has both Datacenter and Partition: keep one"
    }
    let scopes = [query.service.scope] + targets.map { Scope(namespace: $0.namespace, partition: $0.partition) }
    return scopes.compactMap { Scope(namespace: fixed($0.namespace), partition: fixed($0.partition)).nameProblem }.first
  }

  private static func problem(_ service: ServiceQuery) -> String? {
    if service.service.isEmpty { return "it names no service: set Service.Service" }
    let failover = service.failover
    if !service.samenessGroup.isEmpty, !failover.isEmptyValue || !service.peer.isEmpty {
      return "SamenessGroup conflicts with Failover and Peer: keep one"
    }
    if failover.nearestN < 0 { return "NearestN is \(failover.nearestN): use 0 or more" }
    if !failover.targets.isEmpty, failover.nearestN != 0 || !failover.datacenters.isEmpty {
      return "Failover has Targets as well as NearestN or Datacenters: use one or the other"
    }
    return MetadataRules.problem(service.nodeMeta, allowsReserved: true)
  }

  private static func problem(_ dns: QueryDNSOptions) -> String? {
    guard !dns.ttl.isEmpty else { return nil }
    guard let ttl = GoDuration(dns.ttl) else {
      return "DNS.TTL '\(dns.ttl)' is not a duration: \(GoDuration.reason(dns.ttl))"
    }
    return ttl < .zero ? "DNS.TTL is negative: use 0s or more" : nil
  }

  /// Why the id is malformed; nil if it is valid.
  package static func problem(ofID id: String) -> String? {
    UUIDSyntax.problem(of: id).map { "invalid prepared query ID: \($0)" }
  }
}

extension PreparedQueryRequest: RPCWriteRequest {}
