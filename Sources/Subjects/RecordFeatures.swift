import Model
import ProconsulKernel
import ProconsulStore

// Some keys, services, virtual IPs and entries of the system metadata need a newer server than other records of their type.

extension Subjects {
  /// What a server must support to restore this snapshot record, besides its type.
  package static func features(inRecord value: UnsafeRawBufferPointer, ofType type: UInt8) throws -> [LogFeature] {
    var reader = MessagePackReader(value)
    return switch type {
    case SnapshotRecord.registration: try RegisterRequest(from: &reader).service?.features ?? []
    case SnapshotRecord.kv: try KVEntry(from: &reader).features
    case SnapshotRecord.virtualIP: try ServiceVirtualIP(from: &reader).restoredFeatures
    case SnapshotRecord.systemMetadata: try SystemMetadataEntry(from: &reader).features
    default: []
    }
  }
}

extension StateSnapshot {
  /// What a server must support to hold those records of this state. Reads every service instance.
  package var recordFeatures: [LogFeature] {
    var features: Set<LogFeature> = []
    for entry in tables.services.rows.values { features.formUnion(entry.service.value.features) }
    if !expiringKeys.isEmpty { features.insert(.expiringKeys) }
    for row in tables.virtualIPs.rows.values { features.formUnion(row.value.restoredFeatures) }
    for row in tables.systemMetadata.rows.values { features.formUnion(row.value.features) }
    return features.sorted { $0.name < $1.name }
  }
}
