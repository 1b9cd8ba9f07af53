package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulMeshRules
package import ProconsulStore

/// All intentions, in order of precedence.
package struct IntentionList: DescribedQuery, NamespacedQuery {
  package static let method = "Intention.List"
  package static var needsMesh: Bool { true }

  /// Whether the legacy intentions table is requested, which is always empty.
  private var isLegacy = false

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<IndexedIntentions> {
    state.intentions().map { isLegacy ? IndexedIntentions([], from: "legacy") : IndexedIntentions($0) }
  }

  package static func joined(_ parts: [IndexedIntentions]) -> IndexedIntentions? {
    IndexedIntentions(parts.flatMap(\.intentions).inOrder())
  }

  package static let arguments = describe("structs.IntentionListRequest") { $0.field("Legacy", \.query.isLegacy) }
  package typealias Response = IndexedIntentions
}

/// Intentions, and their storage format.
package struct IndexedIntentions: RPCReply, GuardedReply {
  package private(set) var intentions: [Intention] = []
  /// `config`, or `legacy` before the migration.
  private var dataOrigin = ""
  package var meta = RPCQueryMeta()

  package init() {}

  init(_ intentions: [Intention], from dataOrigin: String = "config") {
    self.intentions = intentions
    self.dataOrigin = dataOrigin
  }

  var isFromLegacyTable: Bool { dataOrigin == "legacy" }

  package mutating func limit(to reader: Reader) -> Bool { intentions.limit(to: reader) }
  package mutating func filter(_ expression: String) throws(FilterError) { try intentions.filter(expression) { $0 } }

  package static let schema = Schema<IndexedIntentions>("structs.IndexedIntentions") {
    $0.field("Intentions", \.intentions, .neverNil)
    $0.field("DataOrigin", \.dataOrigin)
    $0.embed(\.meta)
  }
}

extension Intention: Guarded {
  /// Read access to either the source or the destination is enough, but a namespace learns nothing about another
  /// namespace's services.
  package func isVisible(to reader: Reader) -> Bool {
    let scope = destination.scope
    let reader = scope.isAllNamespaces && scope.isInSamePartition(as: reader.scope) ? reader : reader.in(scope)
    return reader.allows(.intentionRead(destinationName))
      || (sourcePeer.isEmpty && !reader.isOutsider && reader.in(source.scope).allows(.intentionRead(sourceName)))
  }
}

/// One intention.
package struct IntentionGet: NamespacedQuery {
  package static let method = "Intention.Get"
  package static var needsMesh: Bool { true }

  package enum Name: Sendable, Hashable {
    case ends(source: ServiceName, peer: String = "", destination: ServiceName)
    /// The id of an intention created through the legacy API.
    case id(String)
  }

  package var name: Name

  package init(_ name: Name) { self.name = name }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Intention?> {
    switch name {
    case .ends(let source, let peer, let destination):
      state.intention(source: source, peer: peer, destination: destination)
    case .id(let id): state.intention(id: id)
    }
  }

  package func limit(_ reply: inout Intention?, to reader: Reader) throws(ServerError) -> Bool {
    if let intention = reply, !intention.isVisible(to: reader) { throw .permissionDenied("") }
    return false
  }

  package var request: IntentionQueryRequest {
    var request = IntentionQueryRequest()
    switch name {
    case .id(let id): request.intentionID = id
    case .ends(let source, let peer, let destination):
      request.exact = IntentionQueryExact(
        sourceNS: source.namespace, sourceName: source.name, destinationNS: destination.namespace,
        destinationName: destination.name, sourcePartition: source.scope.partitionOrEmpty,
        destinationPartition: destination.scope.partitionOrEmpty, sourcePeer: peer)
      request.namesNamespaces = !source.scope.isDefault || !destination.scope.isDefault
    }
    return request
  }

  package init(request: IntentionQueryRequest) throws(ServerError) {
    if let exact = request.exact {
      self.init(
        .ends(
          source: request.service(exact.sourceName, in: exact.sourceNS, exact.sourcePartition), peer: exact.sourcePeer,
          destination: request.service(exact.destinationName, in: exact.destinationNS, exact.destinationPartition)))
    } else {
      if let problem = Self.problem(ofID: request.intentionID) { throw .invalid(problem) }
      self.init(.id(request.intentionID))
    }
  }

  /// Why the id is malformed; nil if it is valid.
  package static func problem(ofID id: String) -> String? {
    UUIDSyntax.problem(of: id).map { "invalid intention ID: \($0)" }
  }

  package static func response(_ reply: Intention?) throws(ServerError) -> IndexedIntentions {
    guard let reply else { throw .objectNotFound(MatchedPhrase.intentionNotFound) }
    return IndexedIntentions([reply])
  }

  package static func reply(_ response: IndexedIntentions) -> Intention? { response.intentions.first }
  package static var replyIfNotFound: Intention?? { .some(nil) }
}

/// The matching intentions for each service, in order of precedence.
package struct IntentionMatch: CacheableQuery, NamespacedQuery {
  package typealias Reply = [[Intention]]
  package static let method = "Intention.Match"
  package static var needsMesh: Bool { true }
  package var side: IntentionSide
  package var services: [String]

  package init(_ services: [String], as side: IntentionSide) {
    self.side = side
    self.services = services
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[[Intention]]> {
    var result = QueryResult<[[Intention]]>(index: 0, value: [], watch: [])
    for service in services {
      let found = state.intentions(about: service, as: side)
      result.index = max(result.index, found.index)
      result.value.append(found.value)
      result.watch += found.watch
    }
    return result
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<[[Intention]]>
  {
    for service in services { try reader.require(.intentionRead(service)) }
    let result = evaluate(state)
    guard side == .source, state.tables.hasNamespaces else { return LimitedResult(result) }
    return LimitedResult(
      result.map { $0.map { $0.filter { $0.destination.scope == state.scope || $0.isVisible(to: reader) } } })
  }

  package func limit(_ reply: inout [[Intention]], to reader: Reader) -> Bool { false }

  package var request: IntentionQueryRequest {
    var request = IntentionQueryRequest()
    request.match = IntentionQueryMatch(type: side.rawValue, entries: services.map { IntentionMatchEntry(name: $0) })
    return request
  }

  package init(request: IntentionQueryRequest) throws(ServerError) {
    guard let match = request.match, let side = IntentionSide(rawValue: match.type) else {
      throw .invalid("unknown match type: use source or destination")
    }
    self.init(match.entries.map(\.name), as: side)
  }

  package typealias Response = IndexedReply<IntentionMatchesContent>
}

package enum IntentionMatchesContent: IndexedContent {
  package typealias Value = [[Intention]]
  package static let schema = describe("structs.IndexedIntentionMatches", "Matches")
}

/// Whether one service may connect to another.
package struct IntentionCheck: NamespacedQuery {
  package static let method = "Intention.Check"
  package static var needsMesh: Bool { true }
  package var source: ServiceName
  /// The destination service, in the namespace of the query.
  package var destination: String
  private var allowsByDefault = true

  package init(source: ServiceName, destination: String) {
    self.source = source
    self.destination = destination
  }

  package func with(_ server: ServerContext) -> IntentionCheck {
    var query = self
    query.allowsByDefault = server.allowsByDefault
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Bool> {
    guard
      source.scope.isInSamePartition(as: state.scope)
        || state.partitions(importing: destination).contains(source.partition)
    else {
      return .immediate(false)
    }
    let intentions = state.intentions(from: source, to: destination)
    return .immediate(
      IntentionDecision(source: source, among: intentions, allowsByDefault: allowsByDefault).isAllowed)
  }

  package func permission(_ reader: Reader) -> Permission? { .serviceRead(destination) }
  package func limit(_ reply: inout Bool, to reader: Reader) -> Bool { false }

  package var request: IntentionQueryRequest {
    var request = IntentionQueryRequest()
    request.check = IntentionQueryCheck(
      sourceNS: source.namespace, sourceName: source.name, destinationName: destination,
      sourcePartition: source.scope.partitionOrEmpty)
    request.namesNamespaces = !source.scope.isDefault
    return request
  }

  package init(request: IntentionQueryRequest) throws(ServerError) {
    guard let check = request.check else { throw .invalid("the request has no source and destination: set Check") }
    if check.sourceType != "consul" { throw .invalid("unknown SourceType \"\(check.sourceType)\": use consul") }
    self.init(
      source: request.service(check.sourceName, in: check.sourceNS, check.sourcePartition),
      destination: check.destinationName)
  }

  package static func response(_ reply: Bool) -> IntentionQueryCheckResponse {
    IntentionQueryCheckResponse(allowed: reply)
  }

  package static func reply(_ response: IntentionQueryCheckResponse) -> Bool { response.allowed }
}

package struct IntentionQueryCheckResponse: Record {
  fileprivate var allowed = false

  package init() {}
  fileprivate init(allowed: Bool) { self.allowed = allowed }

  package static let schema = Schema<IntentionQueryCheckResponse>("structs.IntentionQueryCheckResponse") {
    $0.field("Allowed", \.allowed)
  }
}
