import Model
import ProconsulStore

/// The histories of all namespaces in one version of the state, the default's first.
struct NamespaceHistories<Change: LoggedChange> {
  let all: [(scope: Scope, history: History<Change>)]

  init(_ tables: Tables) { all = tables.allScopes.map { ($0, tables.in($0)[Change.history]) } }

  var size: Int { all.reduce(0) { $0 + $1.history.size } }
  var oldestIndexes: [UInt64] { all.flatMap { $0.history.logs.map(\.oldestIndex) } }
  var rules: [RetentionRule] { all[0].history.rules }

  /// The bytes that one namespace other than the default may keep. Together they get as much as the default: small ones keep
  /// everything, and the large ones share the rest equally.
  var fairSizeLimit: Int {
    var room = rules.reduce(0) { $0 + min($1.sizeLimit, .max / 128) }
    let sizes = all.dropFirst().map(\.history.size).sorted()
    for (place, size) in sizes.enumerated() {
      let share = room / (sizes.count - place)
      if size > share { return share }
      room -= size
    }
    return .max
  }
}
