import Model

/// The denials that a least-privilege policy has to keep.
///
/// If the default policy is allow, or if the namespace has default policies, a rule can also restrict access. Dropping
/// such a rule would grant more, so the least-privilege policy denies the names that the rule covered.
///
/// Whatever the precedence, each of these names is then decided either by a denial or by the rule for a recorded use,
/// which grants only what the token already had.
struct KeptRefusals {
  /// The namespace of the token and of its least-privilege policy.
  let own: Scope
  let hasTenancy: Bool
  /// The rules that grant the recorded uses, with their blocks.
  let grants: [Rule]

  /// The denial that replaces a rule; nil if the rule restricts nothing, or if `grants` covers all of its names.
  func denial(for rule: Rule, of policy: PolicySource) -> Rule? {
    // By default, a service rule allows only reading the service's intentions, which is a restriction.
    guard rule.level != .write || (rule.resource == .service && rule.intentions != .write) else { return nil }
    // Templates may contain rules that have no effect in the token's namespace.
    guard own.isDefault || !rule.resource.isOfDatacenter else { return nil }
    var denial = rule
    denial.level = .deny
    denial.intentions = nil
    guard own.isDefaultNamespace || denial.fitsInNamespace else { return nil }
    // Turn a glob into a prefix, because the glob could outrank the prefix rule of a recorded use.
    if rule.isGlob {
      denial.isGlob = false
      denial.isPrefix = true
      denial.name = String(wire: Array(rule.name.wireBytes.prefix { $0 != UInt8(ascii: "*") }))
    }
    place(&denial, reach: hasTenancy ? policy.reach : .ownNamespace)
    return grants.contains { $0.covers(denial) } ? nil : denial
  }

  /// Removes redundant blocks from the rule, and adds the blocks that a built-in policy implies.
  private func place(_ rule: inout Rule, reach: PolicySource.Reach) {
    rule.block?.partition = nil
    if reach == .everywhere, own.isDefault {
      rule.partition = rule.partition ?? PartitionBlock(name: "", isPrefix: true)
    }
    if reach == .everywhere || (reach == .servicesEverywhere && rule.resource == .service), own.isDefaultNamespace {
      rule.block = rule.block ?? NamespaceBlock(name: "", isPrefix: true)
    }
    if !rule.resource.isNamespaced || rule.block == NamespaceBlock(name: own.namespace, isPrefix: false) {
      rule.block = nil
    }
    if rule.resource.isOfDatacenter || rule.partition == PartitionBlock(name: own.partition, isPrefix: false) {
      rule.partition = nil
    }
  }
}

extension Rule {
  /// Whether this rule covers all names of another rule in the same blocks.
  fileprivate func covers(_ other: Rule) -> Bool {
    guard resource == other.resource, block == other.block, partition == other.partition else { return false }
    return isPrefix
      ? other.name.wireBytes.starts(with: name.wireBytes) : !other.isPrefix && name.utf8.elementsEqual(other.name.utf8)
  }

  /// The rule wrapped in the blocks that make it apply to `scope` from a policy in `own`.
  func placed(in scope: Scope, from own: Scope) -> Rule {
    var rule = self
    if resource.isNamespaced, scope.namespace != own.namespace {
      rule.block = NamespaceBlock(name: scope.isAllNamespaces ? "" : scope.namespace, isPrefix: scope.isAllNamespaces)
    }
    if !resource.isOfDatacenter, !scope.isInSamePartition(as: own) {
      rule.partition = PartitionBlock(name: scope.partition, isPrefix: false)
    }
    return rule
  }

  /// The rule with its enclosing blocks, as one line of HCL.
  var textInBlocks: String {
    let inner = block.map { "namespace\($0.isPrefix ? "_prefix" : "") \($0.name.hclQuoted) { \(text) }" } ?? text
    return partition.map { "partition\($0.isPrefix ? "_prefix" : "") \($0.name.hclQuoted) { \(inner) }" } ?? inner
  }
}
