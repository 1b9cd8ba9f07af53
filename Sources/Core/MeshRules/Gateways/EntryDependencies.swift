import Model

/// Identifies a config entry.
struct EntryName: Hashable, Comparable, Sendable {
  let kind: ConfigEntryKind
  /// In lower case; "" stands for all entries of the kind.
  let name: String
  let scope: Scope

  init(_ kind: ConfigEntryKind, _ name: ServiceName) {
    self.kind = kind
    self.name = name.name.folded
    scope = kind.traits.isNamespaced ? name.scope : name.scope.defaultNamespace
  }

  var service: ServiceName { ServiceName(name, in: scope) }

  /// Compares bytes, as the state does: Swift's strings are also equal if only their Unicode normal forms are.
  static func == (a: EntryName, b: EntryName) -> Bool {
    a.kind == b.kind && a.scope == b.scope && a.name.utf8.elementsEqual(b.name.utf8)
  }

  static func < (a: EntryName, b: EntryName) -> Bool {
    a.kind == b.kind ? a.service.precedes(b.service) : a.kind.rawValue < b.kind.rawValue
  }
}

/// Passes lookups on to another source, and records them.
struct RecordedEntries<Base: ConfigEntrySource>: ConfigEntrySource {
  private final class Lookups {
    var names: Set<EntryName> = []
  }

  private var base: Base
  private let lookups = Lookups()

  init(_ base: Base) { self.base = base }

  /// The entries that were looked up, in all namespaces.
  var names: Set<EntryName> { lookups.names }
  var scope: Scope { base.scope }
  var scopes: [Scope] { base.scopes }
  var allScopes: [Scope] { base.allScopes }

  func `in`(_ scope: Scope) -> Self {
    var other = self
    other.base = base.in(scope)
    return other
  }

  func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    lookups.names.insert(EntryName(Kind.kind, ServiceName(name, in: scope)))
    return base.entry(kind, name)
  }

  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    lookups.names.insert(EntryName(Kind.kind, ServiceName("", in: scope)))
    return base.entries(kind)
  }
}

/// For entries whose status is computed: the entries that were looked up for it, whether they exist or not.
struct EntryDependencies: Sendable {
  private var inputs: [EntryName: Set<EntryName>] = [:]
  private var readers: [EntryName: Set<EntryName>] = [:]

  /// The entries whose status a change of this one can affect.
  func dependents(of input: EntryName) -> Set<EntryName> {
    (readers[input] ?? []).union(readers[EntryName(input.kind, ServiceName("", in: input.scope))] ?? [])
  }

  mutating func set(_ names: Set<EntryName>, for reader: EntryName) {
    let former = inputs[reader] ?? []
    for input in former.subtracting(names) {
      readers[input]?.remove(reader)
      if readers[input]?.isEmpty == true { readers[input] = nil }
    }
    for input in names.subtracting(former) { readers[input, default: []].insert(reader) }
    inputs[reader] = names.isEmpty ? nil : names
  }
}
