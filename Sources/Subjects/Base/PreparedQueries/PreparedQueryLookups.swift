package import Model
package import ProconsulAuthorization
package import ProconsulStore

extension StateSnapshot {
  /// A prepared query by its id.
  package func preparedQuery(_ id: String) -> QueryResult<Row<PreparedQuery>?> {
    let row = tables.preparedQueries[.of(id)]?.row
    return QueryResult(
      index: row?.value.modifyIndex ?? tables.index(of: IndexName.preparedQueries), value: row,
      watch: [.preparedQuery(id.folded)])
  }

  /// All prepared queries, sorted by id.
  package func preparedQueries() -> QueryResult<[Row<PreparedQuery>]> {
    QueryResult(
      index: tables.index(of: IndexName.preparedQueries), value: tables.preparedQueries.rows.values.map(\.row),
      watch: [.preparedQueries])
  }

  /// The prepared queries that are bound to a session.
  package func preparedQueries(boundTo session: String) -> [PreparedQuery] {
    let bound = tables.preparedQueries.index(Schemas.PreparedQueryIndex.session)
    return bound.values(prefix: .of(session, closed: true)).map(\.row.value)
  }

  /// Resolves an id or a name to a prepared query. Without an exact match, renders the template with the longest matching name
  /// prefix.
  ///
  /// - Parameter segment: the network segment of the requesting agent.
  /// - Throws: `StateError.template` if the template cannot be rendered for this name.
  package func resolvePreparedQuery(_ idOrName: String, segment: String = "") throws(StateError) -> PreparedQuery? {
    let table = tables.preparedQueries
    if Identifier.isValid(idOrName), let found = table[.of(idOrName)] {
      return try found.query(named: idOrName, segment: segment)
    }
    if idOrName.isEmpty { return nil }
    let named = table.index(Schemas.PreparedQueryIndex.name).value(.of(idOrName))
    if let named, named.template == nil { return named.row.value }
    var template: PreparedQueryEntry?
    Key.of(idOrName).withUnsafeBytes { key in
      table.index(Schemas.PreparedQueryIndex.template).forEachPrefix(of: key) { template = $0 }
    }
    return try template?.query(named: idOrName, segment: segment)
  }
}

extension PreparedQueryEntry {
  fileprivate func query(named name: String, segment: String) throws(StateError) -> PreparedQuery {
    try template?.render(name: name, segment: segment) ?? row.value
  }
}

extension StateSnapshot {
  /// The tokens with which prepared queries run. A failover query may go months without being executed.
  package var tokensOfPreparedQueries: [HeldToken] {
    tables.allScopes.flatMap { self.in($0).preparedQueries().value }.map(\.value).filter { !$0.token.isEmpty }.map {
      query in
      let name = query.service.service
      return HeldToken(query.token, in: query.service.scope) {
        [.nodeReadAll, name.contains("${") ? .serviceReadAll : .serviceRead(name)]
      }
    }
  }
}
