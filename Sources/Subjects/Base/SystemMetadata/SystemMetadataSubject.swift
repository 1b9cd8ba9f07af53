package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// Keys and values in which servers record facts about the cluster itself.
package enum SystemMetadataSubject: Subject {
  package static let commands: [any LogCommand.Type] = [SystemMetadataRequest.self, ObservationUpdate.self]
  package static let writes: [any WriteRequest.Type] = [ClusterAcceptance.self]
  package static var endpoints: [Endpoint] { [ClusterAcceptance.endpoint] }

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.systemMetadata, of: SystemMetadataEntry.self, feature: .systemMetadata,
      indexes: [IndexName.systemMetadata]
    ) { tables, writer in
      try writer.add(rows: tables.systemMetadata.rows.values)
      for row in tables.tokenUses.rows.values { try writer.add(row.metadataEntry) }
    } restore: { entry, transaction in
      guard let row = TokenUseRow(entry) else { return transaction.restore(entry) }
      transaction.tables.tokenUses.put(row, owner: transaction.owner)
    }
    .withFeatures(ofRecord: \SystemMetadataEntry.features) {
      Set($0.systemMetadata.rows.values.lazy.flatMap(\.value.features))
    }
    .comparing { tables, writer in
      try writer.add(
        rows: tables.systemMetadata.rows.values.lazy.filter { !$0.value.key.hasPrefix(ObservationUpdate.keyPrefix) })
    }
    .renewable
  ]
}

extension SystemMetadataRequest: RecordCommand {
  package static let commandType = CommandType(31, feature: .systemMetadata)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  /// An operator must be able to throttle a caller that overloads the leader.
  package var isEssential: Bool { true }

  package var requiredFeatures: [LogFeature] { [.systemMetadata] + (entry?.features ?? []) }

  package var applyMetric: MetricSample? { OperationMetrics.sample("fsm.system_metadata", op) }
}

extension Tables {
  var systemMetadata: Table<Row<SystemMetadataEntry>> {
    _read { yield self[shared: Schemas.systemMetadata] }
    _modify { yield &self[shared: Schemas.systemMetadata] }
  }
}

extension Schemas {
  static let systemMetadata = TableKey<Row<SystemMetadataEntry>>(primary: { .of($0.value.key) })
}

extension IndexName {
  static let systemMetadata = "system-metadata"
}

extension SnapshotRecord {
  static let systemMetadata: UInt8 = 31
}

extension LogFeature {
  static let systemMetadata = LogFeature(name: "system metadata", consul: ReleaseNumber(1, 9))
}
