import Model
import ProconsulStore

/// The histories of all namespaces in one version of the state, starting with the default namespace.
struct NamespaceHistories<Change: LoggedChange> {
  let all: [(scope: Scope, history: History<Change>)]

  init(_ tables: Tables) { all = tables.allScopes.map { ($0, tables.in($0)[Change.history]) } }

  var size: Int { all.reduce(0) { $0 + $1.history.size } }
  var oldestIndexes: [UInt64] { all.flatMap { $0.history.logs.flatMap { [$0.oldestIndex] + $0.gaps.map(\.through) } } }
  var rules: [RetentionRule] { all[0].history.rules }

  /// For each rule, the number of bytes that one non-default namespace may keep. Together these namespaces get as much
  /// as the default namespace: small ones keep everything, and large ones share the rest equally.
  var fairSizeLimits: [Int] { rules.indices.map(fairSizeLimit) }

  private func fairSizeLimit(ofLog position: Int) -> Int {
    var room = rules[position].sizeLimit
    let sizes = all.dropFirst().compactMap { $0.history.logs.dropFirst(position).first?.size }.sorted()
    for (place, size) in sizes.enumerated() {
      let share = room / (sizes.count - place)
      if size > share { return share }
      room -= size
    }
    return .max
  }
}
