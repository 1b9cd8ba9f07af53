package import Model

/// A change of a config entry.
package enum ConfigEntryChange: Sendable {
  case put(ConfigEntry)
  case delete(ConfigEntryKind, name: String, in: Scope = .default)

  package var kind: ConfigEntryKind {
    switch self {
    case .put(let entry): entry.kind
    case .delete(let kind, _, _): kind
    }
  }

  package var name: String {
    switch self {
    case .put(let entry): entry.name
    case .delete(_, let name, _): name
    }
  }

  package var scope: Scope {
    switch self {
    case .put(let entry): entry.scope
    case .delete(_, _, let scope): scope
    }
  }
}

/// The entries after a change.
struct ChangedEntries<Base: ConfigEntrySource>: ConfigEntrySource {
  let base: Base
  let change: ConfigEntryChange

  var scope: Scope { base.scope }
  var scopes: [Scope] { base.scopes }
  var allScopes: [Scope] { base.allScopes }
  func `in`(_ scope: Scope) -> Self { Self(base: base.in(scope), change: change) }

  private func isChanged(_ kind: ConfigEntryKind) -> Bool {
    kind == change.kind
      && (change.scope == scope || (!kind.traits.isNamespaced && change.scope.isInSamePartition(as: scope)))
  }

  func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    guard isChanged(Kind.kind), name.isSameName(as: change.name) else { return base.entry(kind, name) }
    guard case .put(let entry) = change else { return nil }
    return entry.as(kind)
  }

  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    var entries = base.entries(kind)
    guard isChanged(Kind.kind) else { return entries }
    let name = change.name.folded
    let place = entries.firstIndex { !bytewiseLess($0.name.folded, name) } ?? entries.endIndex
    if place < entries.endIndex, entries[place].name.folded == name { entries.remove(at: place) }
    if case .put(let entry) = change, let record = entry.as(kind) { entries.insert(record, at: place) }
    return entries
  }

  func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] {
    let entries = base.entries(kind, leadingTo: service)
    guard isChanged(Kind.kind) else { return entries }
    return entries.filter { !$0.name.isSameName(as: change.name) } + [entry(kind, change.name)].compactMap(\.self)
  }
}
