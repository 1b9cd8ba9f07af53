package import Model

/// Identifies a config entry within a datacenter. Names are case-insensitive.
package struct ConfigEntryID: Sendable, Hashable, Comparable, CustomStringConvertible {
  package let kind: ConfigEntryKind
  /// The entry's name and namespace. The namespace is `*` for the intentions that apply to all namespaces.
  package let service: ServiceName
  private let foldedName: String

  package init(_ kind: ConfigEntryKind, _ name: String, in scope: Scope) {
    self.kind = kind
    if kind == .serviceIntentions, name == ServiceIntentions.keyOfAllNamespaces {
      service = ServiceName(anyService, in: scope.allNamespaces)
    } else {
      service = ServiceName(name, in: kind.traits.isNamespaced ? scope : scope.defaultNamespace)
    }
    foldedName = service.name.folded
  }

  /// Creates an ID from untrusted input, and rejects a misplaced wildcard namespace.
  package init(checking kind: ConfigEntryKind, _ name: String, in scope: Scope) throws(ConfigEntryError) {
    self.init(kind, name, in: scope)
    try require(
      !service.scope.isAllNamespaces || (kind == .serviceIntentions && name == anyService),
      "only the service-intentions named \"*\" can have the Namespace \"*\"; name one namespace")
  }

  package init(_ entry: ConfigEntry) { self.init(entry.kind, entry.name, in: entry.scope) }
  package init(_ change: ConfigEntryChange) { self.init(change.kind, change.name, in: change.scope) }

  /// The namespace whose table holds the entry.
  package var home: Scope { service.scope.isAllNamespaces ? service.scope.defaultNamespace : service.scope }
  /// The name of the entry in that table.
  package var key: String { service.scope.isAllNamespaces ? ServiceIntentions.keyOfAllNamespaces : service.name }
  package var description: String { "\(kind.rawValue)/\(service.label)" }

  package static func == (a: Self, b: Self) -> Bool {
    a.kind == b.kind && a.service.scope == b.service.scope && a.foldedName == b.foldedName
  }

  package static func < (a: Self, b: Self) -> Bool {
    a.kind == b.kind ? a.service.precedes(b.service) : a.kind.rawValue < b.kind.rawValue
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(kind)
    hasher.combine(service.scope)
    hasher.combine(foldedName)
  }
}

extension ConfigEntry {
  /// The entry without what the servers add: its indexes, hash and status.
  package var authored: ConfigEntry {
    var entry = self
    entry.forgetStatus()
    entry.record.common.hash = 0
    entry.record.common.createIndex = 0
    entry.record.common.modifyIndex = 0
    return entry
  }

  /// Whether writing one entry over the other would change nothing. It compares their JSON, because equal entries from a request and
  /// from the log differ in ways that no user can see, such as an empty map instead of none.
  package func hasSameContent(as other: ConfigEntry) -> Bool {
    record.common.namesNamespaces == other.record.common.namesNamespaces
      && self.as(ExportedServices.self)?.exportsNamespacesToPeers
        == other.as(ExportedServices.self)?.exportsNamespacesToPeers
      && authored.record.json == other.authored.record.json
  }
}
