package import Model
package import ProconsulStore

extension Tables {
  var configEntries: Table<ConfigEntryRow> {
    _read { yield self[Schemas.configEntries] }
    _modify { yield &self[Schemas.configEntries] }
  }

  /// The table that holds the entry with this kind and key. An entry that applies to all namespaces is in the default
  /// namespace's table.
  func configEntries(holding kind: ConfigEntryKind, _ key: String = "") -> Table<ConfigEntryRow> {
    scope.isDefaultNamespace || !kind.isShared(key) ? configEntries : self[ofPartition: Schemas.configEntries]
  }
}

extension Schemas {
  static let configEntries = TableKey<ConfigEntryRow>(primary: { .of($0.entry.kind.rawValue, $0.entry.record.key) })
}

extension IndexName {
  package static let configEntries = "config-entries"
  /// The services behind gateways.
  static let gatewayServices = "gateway-services"
  /// Only in snapshots of Consul.
  static let meshTopology = "mesh-topology"
  static let legacyIntentions = "connect-intentions"
}

extension WatchPoint {
  /// All config entries of a kind.
  package static func configEntries(_ kind: ConfigEntryKind) -> Self { .part(kindTopic, scope: kind.rawValue) }
  /// The name must be folded (lower case).
  package static func configEntry(_ kind: ConfigEntryKind, _ name: String) -> Self {
    .part(entryTopic, name: name, scope: kind.rawValue)
  }

  private static let kindTopic = WatchTopic { old, new, _, kind in
    guard let known = ConfigEntryKind(rawValue: kind) else { return false }
    return old.configEntries(holding: known).rows.differs(
      from: new.configEntries(holding: known).rows, below: .of(kind, closed: true))
  }
  private static let entryTopic = WatchTopic { old, new, name, kind in
    guard let known = ConfigEntryKind(rawValue: kind) else { return false }
    return old.configEntries(holding: known, name)[.of(kind, name)]
      !== new.configEntries(holding: known, name)[.of(kind, name)]
  }
}

/// A config entry of any kind.
final class ConfigEntryRow: Sendable {
  let entry: ConfigEntry

  init(_ entry: ConfigEntry) { self.entry = entry }
}
