package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// Prepared queries. `PreparedQueryExecute` may ask other datacenters, so the server port registers it itself.
package enum PreparedQuerySubject: Subject {
  package static let commands: [any LogCommand.Type] = [PreparedQueryRequest.self]
  package static let queries: [any ReadQuery.Type] = [
    PreparedQueryList.self, PreparedQueryGet.self, PreparedQueryExplain.self, PreparedQueryExecuteRemote.self,
  ]
  package static let writes: [any WriteRequest.Type] = [PreparedQueryApply.self]
  package static let endpoints = Endpoints.preparedQueries

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.preparedQuery, of: PreparedQuery.self, feature: nil, indexes: [IndexName.preparedQueries]
    ) { tables, writer in
      try writer.add(rows: tables.preparedQueries.rows.values.lazy.map(\.row))
    } restore: { query, transaction in
      try transaction.store(query)
    }.withFeatures(
      ofRecord: { (query: PreparedQuery) in query.features },
      inState: { Set($0.preparedQueries.rows.values.flatMap(\.row.value.features)) })
  ]
}

extension PreparedQueryRequest: RecordCommand {
  package static let commandType = CommandType(7, feature: nil)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    // A query without a name needs no permission: knowing its id is enough.
    var affected = op == PreparedQueryOp.delete.rawValue ? [] : [query]
    if let stored = state.preparedQuery(query.id).value?.value { affected.append(stored) }
    return affected.filter(\.hasName).map { RequiredPermission(.queryWrite($0.name)) }
  }

  package var requiredFeatures: [LogFeature] { query.features }
  package var applyMetric: MetricSample? { OperationMetrics.sample("fsm.prepared-query", op) }
}

extension SnapshotRecord {
  static let preparedQuery: UInt8 = 7
}
