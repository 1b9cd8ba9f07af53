package import Model
import ProconsulMeshRules
package import ProconsulStore

/// Reads config entries from one version of the state and records the lookups, so that a query watches only those entries.
package final class WatchedEntries: ConfigEntrySource {
  private let state: StateSnapshot
  private var seen: Set<WatchPoint> = []

  package init(_ state: StateSnapshot) { self.state = state }

  package var points: [WatchPoint] { Array(seen) }

  package func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    seen.insert(.configEntry(Kind.kind, name.folded))
    return state.entry(kind, name)
  }

  package func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    seen.insert(.configEntries(Kind.kind))
    return state.entries(kind)
  }
}
