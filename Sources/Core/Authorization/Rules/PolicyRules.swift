import Model
import ProconsulHCL

/// One rule of a policy.
package struct Rule: Sendable, Equatable {
  package var resource: RuleResource
  /// Whether it applies to all names with the prefix `name`.
  package var isPrefix = false
  /// Whether it applies to the names that match `name` as a `Glob`.
  package var isGlob = false
  /// "" for resources without names.
  package var name = ""
  package var level: AccessLevel
  /// For service rules: the access level for intentions; nil to derive it from `level`.
  package var intentions: AccessLevel?
  /// The position in the text.
  package var position = HCLPosition.start
  /// The block around it; nil if it is about the namespace of its policy.
  package var block: NamespaceBlock?
  /// The partition block around it; nil if it is about the partition of its policy.
  package var partition: PartitionBlock?

  package init(_ resource: RuleResource, _ level: AccessLevel) {
    self.resource = resource
    self.level = level
  }

  /// The word that begins it, such as `key_prefix`.
  package var keyword: String { resource.rawValue + (isPrefix ? "_prefix" : isGlob ? "_glob" : "") }

  /// In HCL, on one line and without the blocks around it.
  package var text: String {
    if RuleResource.scalars.contains(resource) { return "\(keyword) = \"\(level.rawValue)\"" }
    let aboutIntentions = intentions.map { ", intentions = \"\($0.rawValue)\"" } ?? ""
    return "\(keyword) \(name.hclQuoted) { policy = \"\(level.rawValue)\"\(aboutIntentions) }"
  }
}

/// `namespace "name" { … }` or `namespace_prefix "name" { … }`.
package struct NamespaceBlock: Sendable, Hashable {
  /// In lower case.
  package var name: String
  package var isPrefix: Bool

  /// The block around it.
  var partition: PartitionBlock?

  /// - Parameter own: the scope of its policy.
  func contains(_ scope: Scope, from own: Scope) -> Bool {
    (partition?.contains(scope) ?? scope.isInSamePartition(as: own)) && containsName(of: scope)
  }

  func containsName(of scope: Scope) -> Bool { isPrefix ? scope.namespace.hasPrefix(name) : scope.namespace == name }

  /// Of the blocks that contain a namespace, the one with the highest is asked first.
  var specificity: Int { isPrefix ? name.utf8.count : .max }
}

/// `partition "name" { … }` or `partition_prefix "name" { … }`.
package struct PartitionBlock: Sendable, Hashable {
  /// In lower case.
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
  /// Each block, with its `policy` for the record of the namespace itself.
  package var blocks: [NamespaceBlock: AccessLevel?] = [:]
  /// Without those that only stand for the rules directly in a partition block.
  private var namespaceBlocks: Set<NamespaceBlock> = []
  /// Whether a namespace block has a rule about the whole partition, which release 0.4.0 cannot read.
  package private(set) var hasWideRuleInBlock = false

  package init() {}

  /// Parses the rules of a policy, in HCL or JSON.
  ///
  /// For the wrapped form (`Name = "…"`, `Rules = <<EOF … EOF`), parses the rules inside.
  ///
  /// - Parameters:
  ///   - readsBlocks: if not, `namespace` and `partition` blocks grant nothing, like any unknown word.
  ///   - readsGlobs: the same for `_glob` rules.
  package init(_ text: String, readsBlocks: Bool = false, readsGlobs: Bool = true) throws(RuleError) {
    var parser = RuleParser(readsBlocks: readsBlocks, readsGlobs: readsGlobs)
    try parser.parse(text)
    rules = parser.rules
    warnings = parser.warnings
    blocks = parser.blocks
    namespaceBlocks = parser.namespaceBlocks
    hasWideRuleInBlock = parser.hasWideRuleInBlock
  }

  /// - Throws: for the first rule or block with which a policy of this namespace would reach beyond it.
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
  /// Whether a `namespace` block, or a policy in another namespace than the default, may have it.
  var fitsInNamespace: Bool { resource.isNamespaced || (resource == .node && level != .write) }

  /// Policies for DNS have such a rule in any partition, although running a query needs none.
  var readsQueries: Bool { resource == .query && level == .read }

  /// Whether a policy of this namespace may have it. Its blocks must be those of `placed(in:from:)`.
  func canBeStored(in scope: Scope) -> Bool {
    if scope.isDefault { return true }
    return partition == nil && !resource.isOfDatacenter
      && (scope.isDefaultNamespace || (block == nil && fitsInNamespace))
  }
}

extension String {
  /// As a string of HCL, in which `${` would keep the quote after it from ending the string.
  var hclQuoted: String {
    var text = "\""
    for scalar in unicodeScalars {
      let digits = String(scalar.value, radix: 16)
      switch scalar {
      case "\"", "\\": text += "\\\(scalar)"
      case "{" where text.utf8.last == UInt8(ascii: "$"): text += "\\x7b"
      case " "..."~": text.unicodeScalars.append(scalar)
      case _ where scalar.properties.isAlphabetic: text.unicodeScalars.append(scalar)
      default: text += "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
      }
    }
    return text + "\""
  }
}
