import Model
import ProconsulMeshRules
import ProconsulStore

/// Reads config entries from one version of the state and records the lookups, so that a query watches only those entries.
final class WatchedEntries: ConfigEntrySource {
  private let state: StateSnapshot
  private var seen: Set<WatchPoint> = []

  init(_ state: StateSnapshot) { self.state = state }

  var points: [WatchPoint] { Array(seen) }

  func entry<Kind: ConfigEntryRecord>(_ kind: Kind.Type, _ name: String) -> Kind? {
    seen.insert(.configEntry(Kind.kind, name.folded))
    return state.entry(kind, name)
  }

  func entries<Kind: ConfigEntryRecord>(_ kind: Kind.Type) -> [Kind] {
    seen.insert(.configEntries(Kind.kind))
    return state.entries(kind)
  }
}
