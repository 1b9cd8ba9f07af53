package import Model
package import ProconsulMeshRules
package import ProconsulStore

extension Tables: ConfigEntrySource {
  func configEntry(_ kind: ConfigEntryKind, _ name: String) -> ConfigEntry? {
    configEntries(holding: kind, name)[.of(kind.rawValue, name)]?.entry
  }

  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    configEntry(Kind.kind, name)?.as(Kind.self)
  }

  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    configEntries(holding: Kind.kind).rows.values(prefix: .of(Kind.kind.rawValue, closed: true)).compactMap {
      $0.entry.as(Kind.self)
    }
  }

  package func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] {
    entries(kind, mentioning: [service], as: .service(Kind.kind))
  }

  /// The names of the services whose service-defaults have a `Destination`.
  var destinations: [String] { entries(ServiceDefaults.self, mentioning: [""], as: .destination).map(\.name) }

  /// The entries, in all namespaces, that may have intentions whose source is a service of this namespace.
  func intentionEntries(from source: String) -> [ServiceIntentions] {
    entries(ServiceIntentions.self, mentioning: [source, anyService], as: .source).filter { $0.scope == scope }
      + linkedEntries(ServiceIntentions.self)
      + [entry(ServiceIntentions.self, ServiceIntentions.keyOfAllNamespaces)].compactMap(\.self)
  }

  /// The entries whose destination includes a service of this namespace.
  fileprivate func intentionEntries(to service: String) -> [ServiceIntentions] {
    Set([service, anyService, ServiceIntentions.keyOfAllNamespaces]).compactMap { entry(ServiceIntentions.self, $0) }
  }
}

extension StateSnapshot: ConfigEntrySource {
  package var scopes: [Scope] { tables.scopes }
  package var allScopes: [Scope] { tables.allScopes }

  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? { tables.entry(kind, name) }
  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] { tables.entries(kind) }

  package func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] {
    tables.entries(kind, leadingTo: service)
  }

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
      tables.configEntries(holding: kind).rows.values(prefix: .of(kind.rawValue, closed: true)).map(\.entry)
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
        let names = Set(entry.intentions(from: ServiceName(service, in: scope), in: self).map(\.source))
        return entry.sources.filter { names.contains($0.target(from: entry.scope)) }.map { Intention($0, of: entry) }
      }
      var result = ordered(found)
      result.watch += tables.linkWatch
      return result
    }
    let entries = tables.intentionEntries(to: service)
    return QueryResult(
      index: configEntryIndex, value: entries.flatMap(expandedIntentions).inOrder(),
      watch: [.configEntries(.samenessGroup)]
        + [service.folded, anyService, ServiceIntentions.keyOfAllNamespaces].map {
          .configEntry(.serviceIntentions, $0)
        })
  }

  /// The intentions that decide whether one service may call another, in order of precedence.
  func intentions(from source: ServiceName, to destination: String) -> [Intention] {
    tables.intentionEntries(to: destination).flatMap { $0.intentions(from: source, in: self) }.inOrder()
  }

  /// An intention by source and destination.
  package func intention(source: ServiceName, peer: String = "", destination: ServiceName) -> QueryResult<Intention?> {
    QueryResult(
      index: configEntryIndex,
      value: tables.intentions(to: destination)?.intention {
        $0.target(from: destination.scope) == source && $0.peer == peer && $0.samenessGroup.isEmpty
      },
      watch: [destination.name.folded, ServiceIntentions.keyOfAllNamespaces].map {
        .configEntry(.serviceIntentions, $0)
      })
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
