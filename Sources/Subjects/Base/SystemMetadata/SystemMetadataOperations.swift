package import Model
import ProconsulKernel
package import ProconsulStore

extension StateTransaction {
  /// - Returns: true if an entry was stored.
  mutating func apply(_ request: SystemMetadataRequest) throws(StateError) -> CommandResult {
    guard let entry = request.entry, !entry.key.isEmpty else { throw .missingMetadataKey }
    let key = Key.of(entry.key)
    switch SystemMetadataRequest.Operation(rawValue: request.op) {
    case .upsert:
      var new = entry
      new.createIndex = tables.systemMetadata[key]?.value.createIndex ?? index
      new.modifyIndex = index
      store(new)
      return .bool(true)
    case .delete:
      if tables.systemMetadata.remove(key, owner: owner) != nil { bumpIndex(IndexName.systemMetadata) }
      return .done
    case nil: throw .unknownOperation(kind: "system metadata", operation: request.op)
    }
  }

  /// Stores an entry unchanged.
  mutating func store(_ entry: SystemMetadataEntry) {
    bumpIndex(IndexName.systemMetadata, to: entry.modifyIndex)
    tables.systemMetadata.put(Row(entry), owner: owner)
  }
}

extension StateSnapshot {
  /// The entries of the system metadata whose keys have this prefix.
  package func systemMetadata(prefix: String) -> QueryResult<[Row<SystemMetadataEntry>]> {
    QueryResult(
      index: systemMetadataIndex, value: Array(tables.systemMetadata.rows.values(prefix: .of(prefix))),
      watch: [.index(IndexName.systemMetadata)])
  }

  package var systemMetadataIndex: UInt64 { tables.index(of: IndexName.systemMetadata) }

  /// An entry of the system metadata.
  package func systemMetadata(_ key: String) -> Row<SystemMetadataEntry>? { tables.systemMetadata[.of(key)] }
}

/// Keys of the system metadata by which the servers of Consul know that all of them have a feature.
package enum ConsulFeatureFlags {
  static let virtualIPs = "virtual-ips"

  /// Without them, Consul assigns no virtual IPs and does not look for intentions in config entries.
  package static let all: KeyValuePairs<String, String> = [
    "intention-format": "config-entry", virtualIPs: "true", "virtual-ips-term-gateway": "true",
  ]
}
