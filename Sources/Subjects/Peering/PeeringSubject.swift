import Model
import ProconsulKernel
import ProconsulStore

/// Cluster peerings and resources. Proconsul does not use them, but keeps them current for the servers of its cluster that do.
enum PeeringSubject: Subject {
  static let commands: [any LogCommand.Type] = [OpaqueCommand.self]

  static let snapshotSections = OpaqueRecord.Kind.allCases.map(section)

  /// Each record is a protobuf message within MessagePack. One that does not decode is kept as it is.
  private static func section(_ kind: OpaqueRecord.Kind) -> SnapshotSection {
    let feature = OpaqueCommand.commandType(kind.rawValue).feature
    var section = SnapshotSection(
      kind.rawValue, feature: feature, indexes: [IndexName.peerings, IndexName.trustBundles]
    ) { tables, writer in
      for row in tables.opaque.rows.values(prefix: kind.prefix) {
        try writer.add { $0.binary(row.record.message.bytes) }
      }
    } read: { reader, transaction in
      guard let message = try? reader.binary(), let record = try? OpaqueRecord(kind, ProtobufFields(message)) else {
        return false
      }
      transaction.store(record)
      return true
    }
    section.followsIndexes = true
    return section
  }
}

extension Tables {
  var opaque: Table<OpaqueRow> {
    _read { yield self[Schemas.opaque] }
    _modify { yield &self[Schemas.opaque] }
  }
}

extension Schemas {
  static let opaque = TableKey<OpaqueRow>(primary: { $0.record.key })
}

extension IndexName {
  static let peerings = "peering"
  static let trustBundles = "peering-trust-bundles"
}

extension LogFeature {
  static let peerings = LogFeature(name: "a cluster peering", consul: ReleaseNumber(1, 14))
  static let resources = LogFeature(name: "a resource", consul: ReleaseNumber(1, 16))
}
