import ProconsulMeshRules
import ProconsulKernel
import Model
import ProconsulStore

/// Records that intentions, a gateway or a route in one namespace refer to services of another namespace. These rows
/// map a namespace to the entries elsewhere that affect it. Snapshots do not contain them.
private final class EntryLink: Sendable {
  /// The namespace that is referred to. It may be all namespaces of a partition, or a namespace that does not exist.
  let target: Scope
  let entry: ConfigEntry

  init(_ target: Scope, _ entry: ConfigEntry) {
    self.target = target
    self.entry = entry
  }

  var key: Key { Self.prefix(target, entry.kind) + .of(entry.scope.description, entry.record.key) }

  static func prefix(_ target: Scope, _ kind: ConfigEntryKind) -> Key {
    .of(target.description, kind.rawValue, closed: true)
  }
}

extension Schemas {
  fileprivate static let entryLinks = TableKey<EntryLink>(primary: { $0.key })
}

extension IndexName {
  /// The index of the last change to an entry of another namespace that affects this namespace.
  fileprivate static let linkedEntries = "linked-config-entries"
}

extension Tables {
  /// The entries of other namespaces that refer to this namespace, or to all namespaces.
  func linkedEntries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    guard hasNamespaces else { return [] }
    let links = self[shared: Schemas.entryLinks].rows
    var seen: Set<ServiceName> = []
    return [scope, scope.allNamespaces].flatMap { links.values(prefix: EntryLink.prefix($0, Kind.kind)) }
      .filter { $0.entry.scope != scope && seen.insert($0.entry.record.service).inserted }
      .compactMap { $0.entry.as(kind) }
  }

  /// The watch points of `linkedEntries`. Changes to those entries count in `configEntryIndex`.
  var linkWatch: [WatchPoint] { hasNamespaces ? [.index(IndexName.linkedEntries)] : [] }
}

extension ConfigEntry {
  fileprivate var linkedScopes: Set<Scope> {
    let kinds: [ConfigEntryKind] = [.serviceIntentions, .ingressGateway, .terminatingGateway, .httpRoute, .tcpRoute]
    guard kinds.contains(kind) else { return [] }
    // An entry for all namespaces needs no links within its partition, since every namespace there reads it anyway.
    return scope.isAllNamespaces ? otherScopes.filter { !$0.isInSamePartition(as: scope) } : otherScopes
  }
}

extension StateTransaction {
  mutating func updateLinks(from old: ConfigEntry?, to new: ConfigEntry?) {
    if let old {
      for target in old.linkedScopes {
        tables[shared: Schemas.entryLinks].remove(EntryLink(target, old).key, owner: owner)
      }
    }
    if let new {
      for target in new.linkedScopes { tables[shared: Schemas.entryLinks].put(EntryLink(target, new), owner: owner) }
    }
  }

  /// Notifies the other namespaces that a change affects.
  mutating func announceChange(from old: ConfigEntry?, to new: ConfigEntry?) {
    guard tables.hasNamespaces, let entry = new ?? old else { return }
    let key = entry.record.key
    let isShared = entry.kind.isShared(key)
    let linked = (old?.linkedScopes ?? []).union(new?.linkedScopes ?? [])
    let targets = Set(
      (isShared ? tables.scopes : [])
        + linked.flatMap { $0.isAllNamespaces ? tables.in($0.defaultNamespace).scopes : [$0] }
    ).sorted()
    if concernsExports(entry) { within(.default) { $0.bumpIndex(IndexName.partitionExports) } }
    let home = scope
    for target in targets where target != scope {
      within(target) {
        if isShared, target.isInSamePartition(as: home) { return $0.configEntryChanged(entry.kind, key) }
        $0.bumpIndex(IndexName.configEntries)
        $0.bumpIndex(IndexName.linkedEntries)
        if entry.kind == .ingressGateway || entry.kind == .terminatingGateway { $0.gatewaysChanged() }
      }
    }
  }

  /// Whether the entry can change what another partition may read or call.
  private func concernsExports(_ entry: ConfigEntry) -> Bool {
    switch entry.kind {
    case .exportedServices, .samenessGroup: tables.partitionRecords.count > 0
    case .serviceRouter, .serviceSplitter, .serviceResolver, .serviceIntentions:
      tables.exports.contains { !$0.partitions.isEmpty }
    default: false
    }
  }

  /// Removes the entries of a namespace that is being deleted, regardless of what depends on them.
  mutating func removeConfigEntries(limit: inout Int) {
    while limit > 0, let entry = tables.configEntries.rows.first?.entry {
      remove(entry)
      limit -= 1
    }
  }
}
