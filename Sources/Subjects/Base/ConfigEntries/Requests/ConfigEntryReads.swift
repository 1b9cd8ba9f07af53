package import Model
package import ProconsulAuthorization
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulStore

/// One config entry.
package struct ConfigEntryGet: CacheableQuery, NamespacedQuery {
  package typealias Reply = ConfigEntry?
  package static let method = "ConfigEntry.Get"
  package var kind: ConfigEntryKind
  package var name: String

  package init(_ kind: ConfigEntryKind, _ name: String) {
    self.kind = kind
    self.name = name
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<ConfigEntry?> { state.configEntry(kind, name) }
  package func permission(_ reader: Reader) -> Permission? {
    kind.readPermission(kind == .serviceIntentions && kind.isShared(name) ? anyService : name)
  }
  package func limit(_ reply: inout ConfigEntry?, to reader: Reader) -> Bool { false }

  package var request: ConfigEntryQuery { ConfigEntryQuery(kind, name) }
  package init(request: ConfigEntryQuery) throws(ServerError) { self.init(try request.knownKind(), request.name) }
  package typealias Response = ConfigEntryResponse
}

/// All config entries of a kind.
package struct ConfigEntryList: CacheableQuery, NamespacedQuery {
  package typealias Reply = IndexedConfigEntries
  package static let method = "ConfigEntry.List"
  package var kind: ConfigEntryKind

  package init(_ kind: ConfigEntryKind) { self.kind = kind }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<IndexedConfigEntries> {
    state.configEntries([kind]).map { IndexedConfigEntries(kind, $0) }
  }

  package static func joined(_ parts: [IndexedConfigEntries]) -> IndexedConfigEntries? {
    guard let kind = parts.lazy.flatMap(\.entries).first?.kind, kind.traits.isNamespaced else { return parts.first }
    return IndexedConfigEntries(kind, parts.flatMap(\.entries))
  }

  package var request: ConfigEntryQuery { ConfigEntryQuery(kind, "") }
  package init(request: ConfigEntryQuery) throws(ServerError) { self.init(try request.knownKind()) }
  package typealias Response = IndexedConfigEntries
}

/// The arguments of a query for one config entry, or for all of a kind.
package struct ConfigEntryQuery: RPCReadRequest {
  package var datacenter = ""
  var kind = ""
  var name = ""
  package var options = RPCQueryOptions()

  package init() {}

  init(_ kind: ConfigEntryKind, _ name: String) {
    self.kind = kind.rawValue
    self.name = name
  }

  fileprivate func knownKind() throws(ServerError) -> ConfigEntryKind {
    guard let known = ConfigEntryKind(rawValue: kind) else {
      throw .unknownEntryKind("\(MatchedPhrase.unknownEntryKind): \(kind)")
    }
    return known
  }

  package static let schema = Schema<ConfigEntryQuery>("structs.ConfigEntryQuery") {
    $0.field("Datacenter", \.datacenter)
    $0.field("Kind", \.kind)
    $0.field("Name", \.name)
    $0.embed(\.options)
  }
}

/// The config entries of several kinds, for other datacenters.
package struct ConfigEntryListAll: DescribedQuery, NamespacedQuery {
  package static let method = "ConfigEntry.ListAll"
  /// Unknown kinds have no entries. Releases before 1.9 name no kinds, and cannot decode a response with a later kind.
  private var kinds: [String] = []

  package init() {}
  package init(_ kinds: [ConfigEntryKind]) { self.kinds = kinds.map(\.rawValue) }

  private static let kindsBeforeIntentions = ConfigEntryKind.allCases.filter {
    ReleaseNumber($0.traits.since.major, $0.traits.since.minor) < ReleaseNumber(1, 9)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ConfigEntry]> {
    let wanted = kinds.isEmpty ? Self.kindsBeforeIntentions : kinds.compactMap(ConfigEntryKind.init)
    return state.configEntries(wanted.filter { state.scope.isDefaultNamespace || $0.traits.isNamespaced })
  }

  /// An outsider is denied rather than given an empty list, because a secondary datacenter would then delete its
  /// copies.
  package func permission(_ reader: Reader) -> Permission? { reader.isOutsider ? .serviceReadAll : nil }

  package static let arguments = describe("structs.ConfigEntryListAllRequest") { $0.field("Kinds", \.query.kinds) }
  package typealias Response = IndexedGenericConfigEntries
}
