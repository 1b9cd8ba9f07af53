import Model

/// Under a default policy of allow, and beside the defaults of a namespace, a rule also takes access away. Dropping it would
/// grant more, so the least policy denies the names that such a rule was about.
///
/// Whatever the precedence, each of those names is then decided by a denial, or by a rule for a use, which the token had anyway.
struct KeptRefusals {
  /// The namespace of the token, and of its least policy.
  let own: Scope
  let hasTenancy: Bool
  /// The rules for the uses, with their blocks.
  let grants: [Rule]

  /// Nil if the rule refuses nothing, or the rules for the uses decide about all of its names.
  func denial(for rule: Rule, of policy: PolicySource) -> Rule? {
    // A rule for a service lets its intentions only be read, unless it says otherwise.
    guard rule.level != .write || (rule.resource == .service && rule.intentions != .write) else { return nil }
    // Templates have rules that are void in the token's namespace.
    guard own.isDefault || !rule.resource.isOfDatacenter else { return nil }
    var denial = rule
    denial.level = .deny
    denial.intentions = nil
    guard own.isDefaultNamespace || denial.fitsInNamespace else { return nil }
    // A glob could outrank the prefix of a use.
    if rule.isGlob {
      denial.isGlob = false
      denial.isPrefix = true
      denial.name = String(wire: Array(rule.name.wireBytes.prefix { $0 != UInt8(ascii: "*") }))
    }
    place(&denial, reach: hasTenancy ? policy.reach : .ownNamespace)
    return grants.contains { $0.covers(denial) } ? nil : denial
  }

  /// Leaves only the blocks that make a difference, and adds those that a built-in policy implies.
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
  /// Whether it is about all names of another rule, in the same blocks.
  fileprivate func covers(_ other: Rule) -> Bool {
    guard resource == other.resource, block == other.block, partition == other.partition else { return false }
    return isPrefix
      ? other.name.wireBytes.starts(with: name.wireBytes) : !other.isPrefix && name.utf8.elementsEqual(other.name.utf8)
  }

  /// The same rule about another namespace than that of its policy.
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

  /// In HCL, on one line.
  var textInBlocks: String {
    let inner = block.map { "namespace\($0.isPrefix ? "_prefix" : "") \($0.name.hclQuoted) { \(text) }" } ?? text
    return partition.map { "partition\($0.isPrefix ? "_prefix" : "") \($0.name.hclQuoted) { \(inner) }" } ?? inner
  }
}
