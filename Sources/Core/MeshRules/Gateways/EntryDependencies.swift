import Model

/// Identifies a config entry.
struct EntryName: Hashable, Comparable, Sendable {
  let kind: ConfigEntryKind
  /// In lower case; "" stands for all entries of the kind.
  let name: String

  init(_ kind: ConfigEntryKind, _ name: String) {
    self.kind = kind
    self.name = name.folded
  }

  /// Compares bytes, as the state does: Swift's strings are also equal if only their Unicode normal forms are.
  static func == (a: EntryName, b: EntryName) -> Bool { a.kind == b.kind && a.name.utf8.elementsEqual(b.name.utf8) }

  static func < (a: EntryName, b: EntryName) -> Bool {
    a.kind == b.kind ? bytewiseLess(a.name, b.name) : a.kind.rawValue < b.kind.rawValue
  }
}

/// Passes lookups on to another source, and records them.
final class RecordedEntries<Base: ConfigEntrySource>: ConfigEntrySource {
  private let base: Base
  private(set) var names: Set<EntryName> = []

  init(_ base: Base) { self.base = base }

  func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    names.insert(EntryName(Kind.kind, name))
    return base.entry(kind, name)
  }

  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    names.insert(EntryName(Kind.kind, ""))
    return base.entries(kind)
  }
}

/// For entries whose status is computed: the entries that were looked up for it, whether they exist or not.
struct EntryDependencies: Sendable {
  private var inputs: [EntryName: Set<EntryName>] = [:]
  private var readers: [EntryName: Set<EntryName>] = [:]

  /// The entries whose status a change of this one can affect.
  func dependents(of input: EntryName) -> Set<EntryName> {
    (readers[input] ?? []).union(readers[EntryName(input.kind, "")] ?? [])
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
