package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// Sessions: leases that hold locks. The RPC method `Session.Apply` chooses between `SessionCreate` and `SessionDestroy`.
package enum SessionSubject: Subject {
  package static let commands: [any LogCommand.Type] = [SessionRequest.self]
  package static let queries: [any ReadQuery.Type] = [SessionGet.self, SessionList.self, NodeSessions.self]
  package static let writes: [any WriteRequest.Type] = [SessionRenew.self]
  package static let endpoints = Endpoints.sessions

  package static let snapshotSections = [
    SnapshotSection(SnapshotRecord.session, of: Session.self, feature: nil, indexes: [IndexName.sessions]) {
      tables, writer in
      try writer.add(rows: tables.sessions.rows.values)
    } restore: { session, transaction in
      transaction.store(session)
    }.namespaced
  ]

  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {
    while limit > 0, let session = transaction.tables.sessions.rows.first {
      transaction.destroySession(session.value.id)
      limit -= 1
    }
  }

  package static func addNamespaceTasks(to leader: inout LeaderContext) {
    let task = SessionLeaderTask(leader)
    leader.add(task)
    leader.components[(any SessionRenewing).self] = task.timers
  }
}

extension SessionRequest: RecordCommand {
  package static let commandType = CommandType(3, feature: nil)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    transaction.attribute(to: token)
    return try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    if op == "create" { return [RequiredPermission(.sessionWrite(session.node))] }
    return state.permissions(toEndSession: session.id)
  }

  package var applyMetric: MetricSample? { Self.metrics[op] }
  private static let metrics = OperationMetrics("fsm.session", ["create", "destroy"])
}

extension StateSnapshot {
  /// The permissions to destroy a session, and to delete what is deleted with it. Releasing a lock does not change its key.
  func permissions(toEndSession id: String) -> [RequiredPermission] {
    guard let session = session(id).value?.value else { return [] }
    let deletesKeys = session.behavior == SessionBehavior.delete
    let keys = deletesKeys ? keys(lockedBy: session.id).map { Permission.keyWrite($0.value.key) } : []
    let queries = preparedQueries(boundTo: session.id).filter(\.hasName).map { Permission.queryWrite($0.name) }
    return [RequiredPermission(.sessionWrite(session.node))]
      + (keys + queries).map { RequiredPermission($0, isHidden: true) }
  }
}

extension SnapshotRecord {
  static let session: UInt8 = 3
}
