import ProconsulSystem
import Model
import Synchronization

/// The rules of a token that apply in one namespace, merged into one rule per resource and name.
///
/// The rules form layers, and a layer decides only where no earlier layer has a rule. First come the rules for exactly
/// this namespace, then the rules of `namespace_prefix` blocks from the longest prefix to the shortest. The default
/// policies of the token's namespace follow in the same order. Partition blocks are ordered in the same way, and their
/// order takes precedence over the order of the namespace blocks in them.
struct ScopedRules {
  private(set) var origins: [RuleOrigin] = []
  /// The `policy` attribute of the winning namespace block.
  private(set) var namespaceLevel: AccessLevel?

  init(_ policies: [PolicySource], in scope: Scope) {
    for isDefault in [false, true] {
      let policies = policies.filter { $0.isNamespaceDefault == isDefault }
      for layer in Self.layers(of: policies, in: scope) { add(RuleMerge(layer).completed()) }
      namespaceLevel = namespaceLevel ?? Self.namespaceLevel(of: policies, in: scope)
    }
  }

  private static func layers(of policies: [PolicySource], in scope: Scope) -> [[PolicySource]] {
    var layers: [Rank: [PolicySource]] = [:]
    for policy in policies {
      let ranked = policy.rules.compactMap { policy.ranked($0, in: scope) }
      for (rank, rules) in Dictionary(grouping: ranked, by: \.rank) {
        layers[rank, default: []].append(PolicySource(id: policy.id, name: policy.name, rules: rules.map(\.rule)))
      }
    }
    return layers.sorted { $0.key > $1.key }.map(\.value)
  }

  private static func namespaceLevel(of policies: [PolicySource], in scope: Scope) -> AccessLevel? {
    var best: (rank: Rank, level: AccessLevel)?
    for policy in policies
    where policy.scope.isDefault || policy.scope == scope || policy.scope == scope.defaultNamespace {
      for case (let block, let level?) in policy.blocks where block.contains(scope, from: policy.scope) {
        let rank = Rank(partition: block.partition?.specificity ?? .max, namespace: block.specificity)
        let wins = best.map { rank > $0.rank || (rank == $0.rank && level.takesPrecedence(over: $0.level)) }
        if wins ?? true { best = (rank, level) }
      }
    }
    return best?.level
  }

  /// Adds the rules of a layer, except those that an earlier rule covers. Each remaining rule is less specific than any
  /// earlier rule that overlaps it, so the earlier rules still win. This is not true of globs, so all globs are kept
  /// and ranked by their layer.
  private mutating func add(_ layer: [RuleOrigin]) {
    if origins.isEmpty { return origins = layer }
    let earlier = Dictionary(grouping: origins.map(\.rule).filter { !$0.isGlob }, by: \.resource).mapValues { rules in
      RuleTable(rules.map { .init(name: $0.name, isPrefix: $0.isPrefix, outcome: .init(level: $0.level, rule: 0)) })
    }
    let number = (origins.last?.layer ?? 0) + 1
    checkInvariant(origins.allSatisfy { $0.layer < number }, "layers are added in ascending order")
    let uncovered = layer.filter { origin in
      let rule = origin.rule
      if rule.isGlob { return true }
      // Without a rule of their own, `mesh` and `peering` follow the `operator` rule.
      if rule.resource == .mesh || rule.resource == .peering, earlier[.operator] != nil { return false }
      let table = earlier[rule.resource]
      return (rule.isPrefix ? table?.prefixOutcome(covering: rule.name) : table?.outcome(for: rule.name)) == nil
    }
    for var origin in uncovered {
      origin.layer = number
      origins.append(origin)
    }
  }
}

/// The order of the layers. The layer with the higher rank is consulted first.
private struct Rank: Hashable, Comparable {
  var partition: Int
  var namespace: Int

  static func < (a: Rank, b: Rank) -> Bool { (a.partition, a.namespace) < (b.partition, b.namespace) }
}

extension PolicySource {
  /// The rule as it applies in a namespace, with the rank of its layer; nil if it does not apply there.
  fileprivate func ranked(_ rule: Rule, in target: Scope) -> (rank: Rank, rule: Rule)? {
    var rule = rule
    // Templates may contain rules that a stored policy in their partition or namespace could not contain.
    if !scope.isDefault, !target.isInSamePartition(as: scope) || rule.resource.isOfDatacenter { return nil }
    if !scope.isDefaultNamespace {
      if rule.resource == .node, rule.level == .write { rule.level = .read }
      guard rule.fitsInNamespace else { return nil }
      // Access to nodes is checked in the default namespace.
      if rule.resource == .node, target.isDefaultNamespace { return (Rank(partition: .max, namespace: .max), rule) }
      guard target == scope else { return nil }
    }
    // Datacenter-wide rules rank last: in an earlier layer, an `operator` rule would hide the `mesh` rules.
    if rule.resource.isOfDatacenter { return (Rank(partition: -1, namespace: -1), rule) }
    guard let partition = partitionRank(of: rule, in: target), let namespace = namespaceRank(of: rule, in: target)
    else { return nil }
    return (Rank(partition: partition, namespace: namespace), rule)
  }

  private func partitionRank(of rule: Rule, in target: Scope) -> Int? {
    if let block = rule.partition { return block.contains(target) ? block.specificity : nil }
    return target.isInSamePartition(as: scope) ? .max : reach == .everywhere ? 0 : nil
  }

  private func namespaceRank(of rule: Rule, in target: Scope) -> Int? {
    if let block = rule.block, !block.containsName(of: target) { return nil }
    // These rules share one layer. Otherwise a rule that reads all nodes could hide a rule that writes some.
    guard rule.resource.isNamespaced else { return .max }
    if let block = rule.block { return block.specificity }
    if target.namespace == scope.namespace { return .max }
    return reach == .everywhere || (reach == .servicesEverywhere && rule.resource == .service) ? 0 : nil
  }
}

/// Compiles a token's rules for namespaces other than the default. Namespaces with the same rules share one result.
final class RulesByNamespace: Sendable {
  /// The inputs that determine the rules in a namespace.
  private struct Selection: Hashable {
    var partitions: [PartitionBlock]
    var namespaces: [NamespaceBlock]
    var isOwn: Bool
    var isOwnPartition: Bool
    var isDefaultNamespace: Bool
  }

  private let policies: [PolicySource]
  private let ownScope: Scope
  private let partitionBlocks: [PartitionBlock]
  private let exactBlocks: Set<NamespaceBlock>
  private let prefixBlocks: [NamespaceBlock]
  private let compiled = Mutex<[Selection: CompiledRules]>([:])

  init(_ policies: [PolicySource], ownScope: Scope) {
    self.policies = policies
    self.ownScope = ownScope
    let all = policies.flatMap(\.blocks.keys)
    partitionBlocks = Array(Set(all.compactMap(\.partition)))
    let blocks = Set(all.map { NamespaceBlock(name: $0.name, isPrefix: $0.isPrefix) })
    exactBlocks = blocks.filter { !$0.isPrefix }
    prefixBlocks = Array(blocks.filter(\.isPrefix))
  }

  func rules(in scope: Scope, fallback: CompiledRules.Fallback) -> CompiledRules {
    var selection = Selection(
      partitions: partitionBlocks.filter { $0.contains(scope) },
      namespaces: prefixBlocks.filter { $0.containsName(of: scope) },
      isOwn: scope == ownScope, isOwnPartition: scope.isInSamePartition(as: ownScope),
      isDefaultNamespace: scope.isDefaultNamespace)
    let exact = NamespaceBlock(name: scope.namespace, isPrefix: false)
    if exactBlocks.contains(exact) { selection.namespaces.append(exact) }
    if let known = compiled.withLock({ $0[selection] }) { return known }
    let rules = CompiledRules(
      ScopedRules(policies, in: scope), isOwnScope: selection.isOwn, fallback: fallback, others: nil)
    compiled.withLock { $0[selection] = rules }
    return rules
  }
}
