import Model
package import ProconsulStore

extension Tables {
  var sessions: Table<Row<Session>> {
    _read { yield self[Schemas.sessions] }
    _modify { yield &self[Schemas.sessions] }
  }
}

extension Schemas {
  enum SessionIndex {
    static let node = 0
    /// By node and check.
    static let check = 1
  }
  static let sessions = TableKey<Row<Session>>(
    primary: { .of($0.value.id) },
    indexes: [
      .init { [.of("", $0.value.node, $0.value.id)] },
      .init { session in session.value.allChecks.map { .of("", session.value.node, $0, session.value.id) } },
    ])
}

extension Session {
  /// The ids of all checks that the session depends on.
  var allChecks: [String] { nodeChecks + checks + serviceChecks.map(\.id) }
}

extension IndexName {
  static let sessions = "sessions"
}

extension WatchPoint {
  package static var sessions: Self { .part(sessionsTopic) }
  /// The id must be folded (lower case).
  package static func session(_ id: String) -> Self { .part(sessionTopic, name: id) }
  package static func nodeSessions(_ node: NodeKey) -> Self {
    .part(nodeSessionsTopic, name: node.name, scope: node.peer)
  }

  private static let sessionsTopic = WatchTopic { old, new, _, _ in
    old.sessions.rows.differs(from: new.sessions.rows)
  }
  private static let sessionTopic = WatchTopic { old, new, id, _ in
    old.sessions[.of(id)] !== new.sessions[.of(id)]
  }
  private static let nodeSessionsTopic = WatchTopic { old, new, node, peer in
    let index = Schemas.SessionIndex.node
    return old.sessions.index(index).differs(from: new.sessions.index(index), below: NodeKey(node, peer: peer).prefix)
  }
}
