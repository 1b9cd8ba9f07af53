import ProconsulSystem
import Model
import ProconsulStore

// A namespace can be missing because it was deleted, or because the servers were restored from a snapshot that predates
// it. Agents and secondary datacenters discard their own data in the namespace only in the first case, so the servers
// remember the IDs of deleted namespaces.

extension IndexName {
  /// The prefix of index rows that are named after a deleted ID. A row's value is the log index of the deletion.
  fileprivate static let deletedTenant = "deleted-tenant/"
}

extension Tables {
  /// The ID that distinguishes a namespace from earlier ones with the same name. A default namespace has the ID of its
  /// partition.
  package func id(of scope: Scope) -> String {
    (scope.isDefaultNamespace ? partition(of: scope)?.id : record(of: scope)?.id) ?? ""
  }
}

extension StateTransaction {
  /// The maximum number of remembered deletions: twice the number of namespaces and partitions that can exist at the
  /// same time.
  private static let rememberedMax = 22_000

  package mutating func rememberDeletion(of scopes: [Scope]) {
    checkInvariant(scope.isDefault, "the rows must outlive each namespace")
    for id in scopes.map(tables.id(of:)) where !id.isEmpty { setIndex(IndexName.deletedTenant + id, index) }
    let rows = Array(tables.index.rows.values(prefix: .exact(IndexName.deletedTenant)))
    guard rows.count > Self.rememberedMax else { return }
    for row in rows.sorted(by: { $0.value < $1.value }).dropLast(Self.rememberedMax / 2) { removeIndex(row.name) }
  }
}

/// Reports which of the given namespace IDs were deleted. It needs no permission, because the tokens were deleted with
/// their namespaces, and IDs cannot be guessed.
package struct DeletedNamespaces: DescribedQuery, IndexedQuery {
  package static let method = "Namespace.Deleted"
  package private(set) var ids: [String] = []

  package init() {}
  package init(among ids: [String]) { self.ids = ids }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[String]> {
    var result = QueryResult<[String]>(index: 0, value: [], watch: [])
    for id in ids {
      let deletion = state.result(id, following: IndexName.deletedTenant + id)
      result.follow(deletion)
      if deletion.index > 0 { result.value.append(id) }
    }
    return result
  }

  package func limit(_ reply: inout [String], to reader: Reader) -> Bool { false }

  package typealias Value = [String]
  package typealias Response = IndexedReply<Self>
  package static let arguments = describe("DeletedNamespacesRequest") { $0.field("IDs", \.query.ids) }
  package static let schema = describe("DeletedNamespacesResponse", "IDs")
}

/// Reads the ID of a namespace; "" if the namespace accepts no writes, or if the token has no permission in it.
package struct NamespaceIdentity: PlainQuery, IndexedQuery, NamespacedQuery {
  package static let method = "Namespace.Identity"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<String> {
    .immediate(state.tables.isWritable(state.scope) ? state.tables.id(of: state.scope) : "")
  }

  package func limit(_ reply: inout String, to reader: Reader) -> Bool { false }

  package typealias Reply = String
  package typealias Response = IndexedReply<Self>
  package static let empty = ""
  package static let schema = describe("NamespaceIdentityResponse", "ID")
}
