package import Model
package import ProconsulMeshRules
package import ProconsulStore

extension Tables: ConfigEntrySource {
  func configEntry(_ kind: ConfigEntryKind, _ name: String) -> ConfigEntry? {
    configEntries[.of(kind.rawValue, name)]?.entry
  }

  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    configEntry(Kind.kind, name)?.as(Kind.self)
  }

  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    configEntries.rows.values(prefix: .of(Kind.kind.rawValue, closed: true)).compactMap { $0.entry.as(Kind.self) }
  }

  package func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] {
    entries(kind, mentioning: [service], as: .service(Kind.kind))
  }

  /// The names of the services whose service-defaults have a `Destination`.
  var destinations: [String] { entries(ServiceDefaults.self, mentioning: [""], as: .destination).map(\.name) }

  /// The entries that may have intentions with a local service as their source.
  func intentionEntries(from source: String) -> [ServiceIntentions] {
    entries(ServiceIntentions.self, mentioning: [source, anyService], as: .source)
  }
}

extension StateSnapshot: ConfigEntrySource {
  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? { tables.entry(kind, name) }
  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] { tables.entries(kind) }

  /// The index of the last change of any config entry.
  package var configEntryIndex: UInt64 { tables.index(of: IndexName.configEntries) }

  /// A config entry. All entries share an index, but changes of others do not wake this query.
  package func configEntry(_ kind: ConfigEntryKind, _ name: String) -> QueryResult<ConfigEntry?> {
    QueryResult(
      index: configEntryIndex, value: tables.configEntry(kind, name),
      watch: [.configEntry(kind, name.folded)])
  }

  /// The entries of the given kinds, in that order, sorted by name.
  package func configEntries(_ kinds: [ConfigEntryKind]) -> QueryResult<[ConfigEntry]> {
    let entries = kinds.flatMap { kind in
      tables.configEntries.rows.values(prefix: .of(kind.rawValue, closed: true)).map(\.entry)
    }
    return QueryResult(
      index: configEntryIndex, value: entries, watch: kinds.map { .configEntries($0) })
  }

  // MARK: Intentions

  /// All intentions, in order of precedence.
  package func intentions() -> QueryResult<[Intention]> {
    ordered(tables.entries(ServiceIntentions.self).flatMap(\.intentions))
  }

  /// The intentions with a service as source or destination, in order of precedence.
  package func intentions(about service: String, as side: IntentionSide) -> QueryResult<[Intention]> {
    guard side == .destination else {
      // Consul also lists the sources of that name in peers, beside a local one.
      let found = tables.intentionEntries(from: service).flatMap { entry in
        let names = Set(entry.intentions(from: service).map(\.sourceName))
        return entry.sources.filter { names.contains($0.name) }.map { Intention($0, of: entry) }
      }
      return ordered(found)
    }
    let entries = Set([service, anyService]).compactMap { tables.entry(ServiceIntentions.self, $0) }
    return QueryResult(
      index: configEntryIndex, value: entries.flatMap(\.intentions).inOrder(),
      watch: [.configEntry(.serviceIntentions, service.folded), .configEntry(.serviceIntentions, anyService)])
  }

  /// The intentions that decide whether one service may call another, in order of precedence.
  func intentions(from source: String, to destination: String) -> [Intention] {
    let entries = Set([destination, anyService]).compactMap { tables.entry(ServiceIntentions.self, $0) }
    return entries.flatMap { $0.intentions(from: source) }.inOrder()
  }

  /// An intention by source and destination.
  package func intention(source: String, peer: String = "", destination: String) -> QueryResult<Intention?> {
    QueryResult(
      index: configEntryIndex,
      value: tables.entry(ServiceIntentions.self, destination)?
        .intention { $0.name == source && $0.peer == peer && $0.samenessGroup.isEmpty },
      watch: [.configEntry(.serviceIntentions, destination.folded)])
  }

  /// An intention of the legacy API, by id.
  package func intention(id: String) -> QueryResult<Intention?> {
    QueryResult(
      index: configEntryIndex,
      value: tables.legacyIntentions(id: id)?.intention { $0.legacyID == id },
      watch: [.configEntries(.serviceIntentions)])
  }

  /// The result of changing one intention in its config entry, without the hash.
  ///
  /// - Throws: `ConfigEntryError` if the change is invalid.
  package func outcome(of op: IntentionOp, _ mutation: IntentionMutation) throws(ConfigEntryError)
    -> IntentionChange.Outcome
  {
    try tables.outcome(of: op, mutation)
  }

  private func ordered(_ intentions: [Intention]) -> QueryResult<[Intention]> {
    QueryResult(index: configEntryIndex, value: intentions.inOrder(), watch: [.configEntries(.serviceIntentions)])
  }
}
