package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// All prepared queries.
package struct PreparedQueryList: PlainQuery {
  package static let method = "PreparedQuery.List"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<PreparedQuery>]> { state.preparedQueries() }

  package func limit(_ reply: inout [Row<PreparedQuery>], to reader: Reader) -> Bool {
    let all = reply.count
    reply = reply.compactMap { query in
      // Unnamed queries are listed only for management tokens; others need to know the id.
      let permission: Permission = query.value.hasName ? .queryRead(query.value.name) : .aclWrite
      return reader.allows(permission) ? query.redacted(for: reader) : nil
    }
    return reply.count < all
  }

  package typealias Response = IndexedPreparedQueries
}

/// One prepared query, by id. A missing query is reported immediately, even to a blocking request.
package struct PreparedQueryGet: DescribedQuery {
  package static let method = "PreparedQuery.Get"
  package var id = ""

  package init() {}
  package init(id: String) { self.id = id }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<PreparedQuery>?> {
    let found = state.preparedQuery(id)
    return found.value == nil ? .immediate(nil) : found
  }

  package func limit(_ reply: inout Row<PreparedQuery>?, to reader: Reader) throws(ServerError) -> Bool {
    guard let query = reply else { return false }
    try query.value.requireReadable(by: reader)
    reply = query.redacted(for: reader)
    return false
  }

  package static let arguments = describe("structs.PreparedQuerySpecificRequest") { $0.field("QueryID", \.query.id) }

  package init(request: ReadArguments<PreparedQueryGet>) throws(ServerError) {
    if let problem = PreparedQueryRules.problem(ofID: request.query.id) { throw .invalid(problem) }
    self = request.query
  }

  package static func response(_ reply: Row<PreparedQuery>?) throws(ServerError) -> IndexedPreparedQueries {
    guard let reply else { throw .objectNotFound(MatchedPhrase.queryNotFound) }
    return IndexedPreparedQueries([reply])
  }

  package static func reply(_ response: IndexedPreparedQueries) -> Row<PreparedQuery>? { response.value.first }
  package static var replyIfNotFound: Row<PreparedQuery>?? { .some(nil) }
}

package typealias IndexedPreparedQueries = IndexedReply<PreparedQueriesContent>
package enum PreparedQueriesContent: IndexedContent {
  package typealias Value = [Row<PreparedQuery>]
  package static let schema = describe("structs.IndexedPreparedQueries", "Queries", .neverNil)
}

/// Resolves a name to a query without executing it.
package struct PreparedQueryExplain: ReadQuery {
  package static let method = "PreparedQuery.Explain"
  package static let duration = RequestMetrics.duration("prepared-query.explain")
  package var idOrName: String
  package var agent: QuerySource

  package init(_ idOrName: String, agent: QuerySource) {
    self.idOrName = idOrName
    self.agent = agent
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Result<PreparedQuery, PreparedQueryError>> {
    .immediate(PreparedQueryError.resolve(idOrName, agent, in: state))
  }

  package func limit(_ reply: inout Reply, to reader: Reader) throws(ServerError) -> Bool {
    guard case .success(let query) = reply else { return false }
    try query.requireReadable(by: reader)
    reply = .success(Row(query).redacted(for: reader).value)
    return false
  }

  package var request: ReadArguments<PreparedQueryExecute> {
    PreparedQueryExecute(idOrName, agent: agent, source: QuerySource(), datacenter: "").request
  }

  package init(request: ReadArguments<PreparedQueryExecute>) {
    self.init(request.query.idOrName, agent: request.query.agent)
  }

  package typealias Response = IndexedReply<PreparedQueryContent>
}

package enum PreparedQueryContent: IndexedContent {
  package static let empty = PreparedQuery()
  package static let schema = describe("structs.PreparedQueryExplainResponse", "Query")
}

extension PreparedQuery {
  /// Knowing the id of an unnamed query is enough to read it.
  fileprivate func requireReadable(by reader: Reader) throws(ServerError) {
    if hasName, !reader.allows(.queryRead(name)) { throw .permissionDenied("") }
  }
}

extension Row<PreparedQuery> {
  /// The query, with its token redacted unless the caller may read all tokens.
  fileprivate func redacted(for reader: Reader) -> Row<PreparedQuery> {
    if value.token.isEmpty || reader.allows(.aclWrite) { return self }
    var copy = value
    copy.token = PreparedQueryApply.hiddenToken
    return Row(copy)
  }
}

extension QuerySource: Hashable {
  /// - Parameters:
  ///   - node: the node to sort by distance from; "" leaves that to the query.
  ///   - ip: the client's address; "" if unknown.
  package init(datacenter: String, node: String = "", ip: String = "") {
    self.init()
    self.datacenter = datacenter
    self.node = node
    self.ip = ip
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(node)
    hasher.combine(ip)
  }
}
