package import Model
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  mutating func apply(_ request: SessionRequest) throws(StateError) -> CommandResult {
    switch request.op {
    case "create":
      try createSession(request.session)
      return .text(request.session.id)
    case "destroy":
      destroySession(request.session.id)
      return .done
    default: throw .unknownOperation(kind: "Session", operation: request.op)
    }
  }

  /// Creates a session. The id was chosen before.
  ///
  /// - Throws: `missingNode`, `missingCheck`, `criticalCheck`, `missingSessionID`.
  package mutating func createSession(_ session: Session) throws(StateError) {
    if session.id.isEmpty { throw .missingSessionID }
    let node = NodeKey(session.node)
    guard nodeEntry(node) != nil else { throw .missingNode }
    for id in session.allChecks {
      guard let check = checkRow(id, node: node) ?? nodeCheck(id, node: node) else { throw .missingCheck(id: id) }
      // Such a check is critical until its session exists.
      if check.value.followsSession, !follows(.ordinarySessionChecks) { continue }
      if check.value.status == CheckStatus.critical.rawValue { throw .criticalCheck(id: id) }
    }
    var session = session
    if session.behavior.isEmpty { session.behavior = SessionBehavior.release }
    session.createIndex = index
    session.modifyIndex = index
    store(session)
    for check in checks(following: session) {
      report(.passing, MatchedPhrase.Stored.sessionCheckOutput(session: session.id, isValid: true), to: check)
    }
  }

  mutating func store(_ session: Session) {
    var session = session
    session.scope = scope
    if tables.sessions.put(Row(session), owner: owner) == nil { countUsage { $0.sessions += 1 } }
    sessionChanged(session)
  }

  /// Destroys a session, if it exists: releases its locks or deletes their keys, deletes its prepared queries, and makes the
  /// checks that follow it critical, which destroys the sessions that depend on those.
  package mutating func destroySession(_ id: String) {
    // No recursion: users decide how long a chain of sessions and checks is.
    var ending = [id]
    while let id = ending.popLast() {
      guard let session = tables.sessions.remove(.of(id), owner: owner)?.value else { continue }
      countUsage { $0.sessions -= 1 }
      sessionChanged(session)
      releaseLocks(of: session)
      deletePreparedQueries(of: session)
      for check in checks(following: session) {
        report(.critical, MatchedPhrase.Stored.sessionCheckOutput(session: session.id, isValid: false), to: check)
        ending += sessions(ofCheck: check.checkID, node: check.nodeKey)
        destroySessionsInNamespaces(of: check)
      }
    }
  }

  /// The checks of the session's node that name the session.
  private func checks(following session: Session) -> [HealthCheck] {
    if follows(.ordinarySessionChecks) { return [] }
    let index = tables.checks.index(Schemas.CheckIndex.session)
    let rows = index.values(prefix: .of("", session.node, session.name, closed: true))
    // Keys ignore case, names of sessions do not.
    return rows.map(\.value).filter { $0.definition.value.sessionName == session.name }
  }

  private mutating func report(_ status: CheckStatus, _ output: String, to check: HealthCheck) {
    var check = check
    check.status = status.rawValue
    check.output = output
    update(check)
  }

  private mutating func sessionChanged(_ session: Session) {
    bumpIndex(IndexName.sessions)
    notifyWatchers(of: .sessions)
    notifyWatchers(of: .session(session.id.folded))
    notifyWatchers(of: .nodeSessions(NodeKey(session.node)))
    updatePresence(on: NodeKey(session.node))
  }

  /// Destroys the sessions that depend on a check.
  mutating func destroySessions(ofCheck check: String, node: NodeKey) {
    for id in sessions(ofCheck: check, node: node) { destroySession(id) }
  }

  /// Destroys the sessions of other namespaces that depend on a check of a node.
  mutating func destroySessionsInNamespaces(of check: HealthCheck) {
    guard check.serviceID.isEmpty else { return }
    inNamespaces(on: check.nodeKey) { $0.destroySessions(ofCheck: check.checkID, node: check.nodeKey) }
  }

  private func sessions(ofCheck check: String, node: NodeKey) -> [String] {
    let index = tables.sessions.index(Schemas.SessionIndex.check)
    if index.isEmpty { return [] }
    return index.values(prefix: .of(node.peer, node.name, check, closed: true)).map(\.value.id)
  }

  mutating func destroySessions(ofNode node: NodeKey) {
    let index = tables.sessions.index(Schemas.SessionIndex.node)
    for session in Array(index.values(prefix: node.prefix)) { destroySession(session.value.id) }
  }
}
