package import Model
package import ProconsulMeshRules
package import ProconsulStore

/// Reads config entries from one version of the state and records the lookups, so that a query watches only those entries.
package struct WatchedEntries: ConfigEntrySource {
  private final class Lookups {
    var points: Set<WatchPoint> = []
    var index: UInt64

    init(index: UInt64) { self.index = index }
  }

  private var state: StateSnapshot
  /// The namespace of the query.
  private let own: Scope
  private let lookups: Lookups

  package init(_ state: StateSnapshot) {
    self.state = state
    own = state.scope
    lookups = Lookups(index: state.configEntryIndex)
  }

  package var points: [WatchPoint] { Array(lookups.points) }
  /// The index of the last change to a config entry in the namespaces that were read.
  package var index: UInt64 { lookups.index }
  package var scope: Scope { state.scope }
  package var scopes: [Scope] { state.scopes }
  package var allScopes: [Scope] { state.allScopes }

  package func `in`(_ scope: Scope) -> Self {
    var other = self
    other.state = state.in(scope)
    lookups.index = max(lookups.index, other.state.configEntryIndex, other.state.tables.scopeIndex)
    return other
  }

  private func note(_ point: WatchPoint) { lookups.points.insert(scope == own ? point : point.in(scope)) }

  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    note(.configEntry(Kind.kind, name.folded))
    return state.entry(kind, name)
  }

  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    note(.configEntries(Kind.kind))
    return state.entries(kind)
  }

  package func entries<Kind: ChainEntry>(_ kind: Kind.Type, leadingTo service: String) -> [Kind] {
    note(.mentions(of: service, as: .service(Kind.kind)))
    return state.entries(kind, leadingTo: service)
  }
}
