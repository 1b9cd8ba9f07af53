package import Model
package import ProconsulStore

extension StateSnapshot {
  /// One session.
  package func session(_ id: String) -> QueryResult<Row<Session>?> {
    let row = tables.sessions[.of(id)]
    return QueryResult(
      index: row?.value.modifyIndex ?? tables.index(of: IndexName.sessions), value: row, watch: [.session(id.folded)])
  }

  /// All sessions, sorted by id.
  package func sessions() -> QueryResult<[Row<Session>]> {
    QueryResult(
      index: tables.index(of: IndexName.sessions), value: Array(tables.sessions.rows.values), watch: [.sessions])
  }

  /// The sessions of one node.
  package func sessions(node: String) -> QueryResult<[Row<Session>]> {
    let node = NodeKey(node)
    let rows = tables.sessions.index(Schemas.SessionIndex.node).values(prefix: node.prefix)
    return QueryResult(
      index: tables.index(of: IndexName.sessions), value: Array(rows), watch: [.nodeSessions(node)])
  }

  /// The keys locked by a session, in byte order.
  package func keys(lockedBy session: String) -> [Row<KVEntry>] {
    Array(tables.kv.index(Schemas.KVIndex.session).values(prefix: .of(session, closed: true)))
  }
}
