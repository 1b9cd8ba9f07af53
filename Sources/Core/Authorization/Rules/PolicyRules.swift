import Model
import ProconsulHCL

/// One rule of a policy.
package struct Rule: Sendable, Equatable {
  package var resource: RuleResource
  /// Whether it applies to all names with the prefix `name`.
  package var isPrefix = false
  /// Whether `name` is a `Glob` pattern.
  package var isGlob = false
  /// "" for resources without names.
  package var name = ""
  package var level: AccessLevel
  /// For service rules: the access level for intentions; nil to derive it from `level`.
  package var intentions: AccessLevel?
  /// The position in the text.
  package var position = HCLPosition.start
  /// The enclosing namespace block; nil if the rule applies to the namespace of its policy.
  package var block: NamespaceBlock?
  /// The enclosing partition block; nil if the rule applies to the partition of its policy.
  package var partition: PartitionBlock?

  package init(_ resource: RuleResource, _ level: AccessLevel) {
    self.resource = resource
    self.level = level
  }

  /// The keyword that starts the rule, such as `key_prefix`.
  package var keyword: String { resource.rawValue + (isPrefix ? "_prefix" : isGlob ? "_glob" : "") }

  /// The rule as one line of HCL, without its enclosing blocks.
  package var text: String {
    if RuleResource.scalars.contains(resource) { return "\(keyword) = \"\(level.rawValue)\"" }
    let aboutIntentions = intentions.map { ", intentions = \"\($0.rawValue)\"" } ?? ""
    return "\(keyword) \(name.hclQuoted) { policy = \"\(level.rawValue)\"\(aboutIntentions) }"
  }
}

/// `namespace "name" { … }` or `namespace_prefix "name" { … }`.
package struct NamespaceBlock: Sendable, Hashable {
  /// The namespace's name or prefix, in lower case.
  package var name: String
  package var isPrefix: Bool

  /// The enclosing partition block, if any.
  var partition: PartitionBlock?

  /// - Parameter own: the namespace of the policy that contains the block.
  func contains(_ scope: Scope, from own: Scope) -> Bool {
    (partition?.contains(scope) ?? scope.isInSamePartition(as: own)) && containsName(of: scope)
  }

  func containsName(of scope: Scope) -> Bool { isPrefix ? scope.namespace.hasPrefix(name) : scope.namespace == name }

  /// If several blocks match a namespace, the block with the highest specificity is consulted first.
  var specificity: Int { isPrefix ? name.utf8.count : .max }
}

/// `partition "name" { … }` or `partition_prefix "name" { … }`.
package struct PartitionBlock: Sendable, Hashable {
  /// The partition's name or prefix, in lower case.
  var name: String
  var isPrefix: Bool

  func contains(_ scope: Scope) -> Bool { isPrefix ? scope.partition.hasPrefix(name) : scope.partition == name }

  var specificity: Int { isPrefix ? name.utf8.count : .max }
}

/// The parsed rules of a policy.
package struct PolicyRules: Sendable, Equatable {
  package var rules: [Rule] = []
  /// Warnings about parts that were accepted but grant nothing.
  package var warnings: [String] = []
  /// Each block with its `policy` attribute, which governs access to the namespace's own record.
  package var blocks: [NamespaceBlock: AccessLevel?] = [:]
  /// The explicit namespace blocks. Excludes the implicit blocks for rules that stand directly in a partition block.
  private var namespaceBlocks: Set<NamespaceBlock> = []
  /// Whether a namespace block contains a partition-wide rule.
  package private(set) var hasWideRuleInBlock = false

  package init() {}

  /// Parses the rules of a policy, in HCL or JSON.
  ///
  /// For the wrapped form (`Name = "…"`, `Rules = <<EOF … EOF`), parses the rules inside.
  ///
  /// - Parameters:
  ///   - readsBlocks: if false, `namespace` and `partition` blocks grant nothing, like any unknown keyword.
  ///   - readsGlobs: if false, `_glob` rules grant nothing.
  package init(_ text: String, readsBlocks: Bool = false, readsGlobs: Bool = true) throws(RuleError) {
    var parser = RuleParser(readsBlocks: readsBlocks, readsGlobs: readsGlobs)
    try parser.parse(text)
    rules = parser.rules
    warnings = parser.warnings
    blocks = parser.blocks
    namespaceBlocks = parser.namespaceBlocks
    hasWideRuleInBlock = parser.hasWideRuleInBlock
  }

  /// - Throws: for the first rule or block that would let a policy in `scope` grant access outside that scope.
  package func requireConfined(to scope: Scope) throws(RuleError) {
    if scope.isDefault { return }
    if let other = blocks.keys.lazy.compactMap(\.partition).first(where: { !$0.contains(scope) }) {
      throw .otherPartition(other.name, own: scope)
    }
    if scope.isDefaultNamespace {
      if let rule = rules.first(where: { $0.resource.isOfDatacenter && !($0.readsQueries && hasWideRuleInBlock) }) {
        throw .beyondPartition(rule)
      }
      return
    }
    if let rule = rules.first(where: { !$0.fitsInNamespace }) { throw .beyondNamespace(rule) }
    if let other = namespaceBlocks.first(where: { !$0.containsName(of: scope) }) {
      throw .otherNamespace(other.name, own: scope)
    }
  }
}

extension Rule {
  /// Whether the rule is allowed in a `namespace` block, or in a policy outside the default namespace.
  var fitsInNamespace: Bool { resource.isNamespaced || (resource == .node && level != .write) }

  /// Whether the rule grants read access to prepared queries. Policies for DNS contain such a rule in any partition,
  /// although executing a query does not need it.
  var readsQueries: Bool { resource == .query && level == .read }

  /// Whether a policy in `scope` may contain this rule. The rule's blocks must have been set by `placed(in:from:)`.
  func canBeStored(in scope: Scope) -> Bool {
    if scope.isDefault { return true }
    return partition == nil && !resource.isOfDatacenter
      && (scope.isDefaultNamespace || (block == nil && fitsInNamespace))
  }
}

extension String {
  /// The text as an HCL string literal. `${` is escaped, because it would keep the closing quote from ending the
  /// string.
  var hclQuoted: String {
    var text = "\""
    for scalar in unicodeScalars {
      switch scalar {
      case "\"", "\\": text += "\\\(scalar)"
      case "{" where text.utf8.last == UInt8(ascii: "$"): text += "\\x7b"
      case " "..."~": text.unicodeScalars.append(scalar)
      case _ where scalar.properties.isAlphabetic: text.unicodeScalars.append(scalar)
      default: text += "\\U" + String(scalar.value, radix: 16).leftPadded(to: 8)
      }
    }
    return text + "\""
  }
}
