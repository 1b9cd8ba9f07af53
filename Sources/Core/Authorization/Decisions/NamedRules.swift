import Model

/// The rules for one type of named resource.
///
/// Some names are case-insensitive. Rules match them as written, but rules for the same name in different case also apply if
/// they deny more, so that capital letters cannot circumvent a rule. This only restricts: nothing is granted that the rules do
/// not grant for the name as written, and an equally specific rule in the exact case takes precedence.
struct NamedRules: Sendable {
  let written: RuleSet
  /// Whether the token may read every name, as is common for nodes. Reads then need no rule lookup.
  let areAllReadable: Bool
  /// The same rules by lower-case name; nil if names are case-sensitive or none has capitals.
  private let folded: RuleSet?
  private let foldsCase: Bool
  private let fallback: AccessLevel

  /// - Parameters:
  ///   - items: at most one per name and type (exact or prefix).
  ///   - foldsCase: whether names are case-insensitive.
  ///   - fallback: applies if no rule matches.
  init(_ items: [RuleTable.Item], foldsCase: Bool, fallback: AccessLevel) {
    let rules = items.isEmpty ? .empty : RuleSet(items)
    written = rules
    areAllReadable =
      items.allSatisfy { $0.outcome.level.grants(.read) }
      && (rules.outcome(covering: "")?.level ?? fallback).grants(.read)
    self.foldsCase = foldsCase
    self.fallback = fallback
    let hasCapitals = items.contains { $0.name.folded != $0.name }
    folded = foldsCase && hasCapitals ? RuleSet(Self.merged(items)) : nil
  }

  private struct Subject: Hashable {
    var name: [UInt8]
    var isPrefix: Bool
  }

  private static func merged(_ items: [RuleTable.Item]) -> [RuleTable.Item] {
    var bySubject: [Subject: RuleTable.Item] = [:]
    var globs: [RuleTable.Item] = []
    for var item in items {
      item.name = item.name.folded
      if item.outcome.isGlob {
        globs.append(item)
        continue
      }
      let subject = Subject(name: Array(item.name.utf8), isPrefix: item.isPrefix)
      if let other = bySubject[subject], !item.outcome.level.takesPrecedence(over: other.outcome.level) { continue }
      bySubject[subject] = item
    }
    return bySubject.values + globs
  }

  /// The rule that decides about a name; nil if none matches.
  func outcome(for name: String) -> RuleTable.Outcome? {
    let own = written.outcome(for: name)
    if !foldsCase { return own }
    let small = name.folded
    if folded == nil, small == name { return own }
    guard let other = (folded ?? written).outcome(for: small), other.level.grantsLess(than: own?.level ?? fallback)
    else { return own }
    // A glob's rank depends on how much of the name it matches, so different capitalisation could change the rank.
    let involvesGlob = own?.isGlob == true || (other.isGlob && own?.specificity != .max)
    return involvesGlob || other.specificity > own?.specificity ?? -1 ? other : own
  }
}
