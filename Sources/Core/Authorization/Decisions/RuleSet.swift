import ProconsulSystem
import Model

/// The exact, prefix and glob rules for one type of named resource.
///
/// If several rules match a name, the rule in the earliest layer decides. Within a layer, an exact rule wins, then the
/// rule that reaches furthest into the name, then the rule with the most literal bytes. Remaining ties are resolved as
/// when policies are merged.
final class RuleSet: Sendable {
  /// A shared empty set, since most tokens have no rule for most types of resource.
  static let empty = RuleSet([])

  private let table: RuleTable
  private let globs: [(glob: Glob, outcome: RuleTable.Outcome)]

  /// - Parameter items: at most one exact and one prefix rule per name.
  init(_ items: [RuleTable.Item]) {
    table = RuleTable(items.filter { !$0.outcome.isGlob })
    globs = items.filter(\.outcome.isGlob).compactMap { item in Glob(item.name).map { ($0, item.outcome) } }
    checkInvariant(globs.count == items.filter(\.outcome.isGlob).count, "the parser has rejected invalid globs")
  }

  /// The rule that decides access to a name; nil if no rule matches.
  func outcome(for name: String) -> RuleTable.Outcome? {
    let plain = table.outcome(for: name)
    return globs.isEmpty ? plain : winner(for: name, against: plain, isPrefix: false)
  }

  /// The winning rule among those that match every name with this prefix.
  func outcome(covering prefix: String) -> RuleTable.Outcome? {
    let plain = table.prefixOutcome(covering: prefix)
    return globs.isEmpty ? plain : winner(for: prefix, against: plain, isPrefix: true)
  }

  /// The rules that may decide access to only some of the names with this prefix.
  func outcomes(under prefix: String) -> [RuleTable.Outcome] {
    table.outcomes(under: prefix) + partialGlobs(under: prefix)
  }

  /// The decision for all names with this prefix; nil if it may depend on the name.
  ///
  /// - Parameter grants: returns the decision of a rule, or the default decision for nil.
  func verdict(under prefix: String, _ grants: (RuleTable.Outcome?) -> Bool) -> Bool? {
    let verdict = grants(outcome(covering: prefix))
    func agrees(_ outcome: RuleTable.Outcome) -> Bool { grants(outcome) == verdict }
    return table.allSatisfy(under: prefix, agrees) && partialGlobs(under: prefix).allSatisfy(agrees) ? verdict : nil
  }

  private func partialGlobs(under prefix: String) -> [RuleTable.Outcome] {
    if globs.isEmpty { return [] }
    return prefix.withWireBytes { bytes in
      globs.filter { glob, _ in glob.matchesSome(under: bytes) && !(glob.isOpenEnded && glob.reach(in: bytes) != nil) }
        .map(\.outcome)
    }
  }

  private func winner(for name: String, against plain: RuleTable.Outcome?, isPrefix: Bool) -> RuleTable.Outcome? {
    name.withWireBytes { bytes in
      var best = plain
      var bestRank = plain.map { (-$0.layer, $0.length, $0.length) } ?? (.min, 0, 0)
      for (glob, outcome) in globs where !isPrefix || glob.isOpenEnded {
        guard let reach = glob.reach(in: bytes) else { continue }
        let rank = (-outcome.layer, reach, glob.literalCount)
        guard rank > bestRank || (rank == bestRank && outcome.level.takesPrecedence(over: best?.level ?? .deny)) else {
          continue
        }
        best = outcome
        bestRank = rank
      }
      return best
    }
  }
}
