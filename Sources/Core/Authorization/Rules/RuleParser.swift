import ProconsulSystem
import Model
import ProconsulHCL

/// Extracts the rules from a parsed document.
struct RuleParser {
  /// Limits for the bytes and rules of a policy.
  static let sizeMax = 512 * 1024
  static let ruleMax = 16_384
  /// The maximum number of glob rules in a policy. Each decision tries all globs for its resource.
  static let globMax = 256
  private static let depthMax = 32

  private(set) var rules: [Rule] = []
  private(set) var warnings: [String] = []
  /// The line offset of wrapped rules in the whole text.
  private var lineOffset = 0
  private(set) var blocks: [NamespaceBlock: AccessLevel?] = [:]
  /// The explicit `namespace` and `namespace_prefix` blocks in `blocks`.
  private(set) var namespaceBlocks: Set<NamespaceBlock> = []
  private(set) var hasWideRuleInBlock = false
  private let readsBlocks: Bool
  private let readsGlobs: Bool
  private var globCount = 0
  /// The block that is being read.
  private var block: NamespaceBlock?
  private var partition: PartitionBlock?

  init(readsBlocks: Bool, readsGlobs: Bool) {
    self.readsBlocks = readsBlocks
    self.readsGlobs = readsGlobs
  }

  mutating func parse(_ text: String) throws(RuleError) {
    guard let document = try document(text) else { return }
    if let inner = wrappedRules(document) {
      lineOffset = inner.line
      guard let wrapped = try self.document(inner.text) else { return }
      return try read(wrapped)
    }
    try read(document)
  }

  /// Nil for truncated JSON, which Consul treats as a document without rules.
  private mutating func document(_ text: String) throws(RuleError) -> HCLObject? {
    do throws(HCLError) {
      return try HCL.parse(text, limits: HCL.Limits(size: Self.sizeMax, depth: Self.depthMax))
    } catch {
      if error.language == .json, error.reason == .unexpectedEnd {
        warnings.append("the JSON document is truncated and grants nothing")
        return nil
      }
      throw .syntax(error.moved(to: place(error.position)))
    }
  }

  private func place(_ position: HCLPosition) -> HCLPosition {
    HCLPosition(line: position.line + lineOffset, column: position.column)
  }

  /// The text in `Rules`, if the document has the wrapped form and no rules of its own.
  private func wrappedRules(_ document: HCLObject) -> (text: String, line: Int)? {
    guard let entry = document.entries.last(where: { $0.key.lowercased() == "rules" }), entry.labels.isEmpty,
      case .string(let text) = entry.value.kind, !document.entries.contains(where: { kind(of: $0.key) != nil })
    else { return nil }
    return (text, entry.value.position.line)
  }

  private enum Kind {
    case scalar(RuleResource)
    case named(RuleResource, isPrefix: Bool)
  }

  private static let kinds: [String: Kind] = {
    var kinds: [String: Kind] = [:]
    for resource in RuleResource.scalars { kinds[resource.rawValue] = .scalar(resource) }
    for resource in RuleResource.named {
      kinds[resource.rawValue] = .named(resource, isPrefix: false)
      kinds[resource.rawValue + "_prefix"] = .named(resource, isPrefix: true)
      kinds[resource.rawValue + globSuffix] = .named(resource, isPrefix: false)
    }
    return kinds
  }()

  private static let globSuffix = "_glob"

  private func kind(of key: String) -> Kind? {
    let key = key.lowercased()
    return readsGlobs || !key.hasSuffix(Self.globSuffix) ? Self.kinds[key] : nil
  }

  private mutating func read(_ document: HCLObject) throws(RuleError) {
    var seen: Set<String> = []
    for entry in document.entries {
      let key = entry.key.lowercased()
      switch kind(of: key) {
      case .scalar(let resource):
        guard seen.insert(key).inserted else { throw .repeated(name: entry.key, place(entry.position)) }
        try readScalar(resource, entry)
      case .named(let resource, let isPrefix):
        try readNamed(resource, isPrefix: isPrefix, key, entry)
      case nil where key == "policy" && block != nil:
        guard seen.insert(key).inserted else { throw .repeated(name: entry.key, place(entry.position)) }
        try readBlockPolicy(entry)
      case nil where readsBlocks && block == nil && Self.blockKinds.prefix(partition == nil ? 4 : 2).contains(key):
        try readBlocks(key, entry)
      case nil: warnings.append("At \(place(entry.position)): \"\(entry.key)\" is not a resource and grants nothing")
      }
    }
  }

  // MARK: Blocks

  private static let blockKinds = ["namespace", "namespace_prefix", "partition", "partition_prefix"]

  private mutating func readBlocks(_ kind: String, _ entry: HCLEntry) throws(RuleError) {
    if let name = entry.labels.first {
      guard entry.labels.count == 1 else {
        throw .wrongKind(name: entry.key, expected: "one name", found: "\(entry.labels.count)", place(entry.position))
      }
      return try readBlock(kind, name, entry)
    }
    for members in try objects(in: entry.value, of: kind) {
      for member in members.entries { try readBlock(kind, member.key, member) }
    }
  }

  private mutating func readBlock(_ kind: String, _ name: String, _ entry: HCLEntry) throws(RuleError) {
    let isPrefix = kind.hasSuffix("_prefix")
    let isPartition = kind.hasPrefix("partition")
    checkInvariant(block == nil && !(isPartition && partition != nil), "only a namespace in a partition can be nested")
    if isPartition { partition = PartitionBlock(name: name.folded, isPrefix: isPrefix) }
    defer {
      block = nil
      if isPartition { partition = nil }
    }
    // The rules directly in a partition block apply to its default namespace.
    let named = NamespaceBlock(
      name: isPartition ? Scope.defaultName : name.folded, isPrefix: isPrefix && !isPartition, partition: partition)
    guard blocks.count < Self.ruleMax else { throw .tooManyRules(limit: Self.ruleMax) }
    if blocks[named] == nil { blocks[named] = .some(nil) }
    block = isPartition ? nil : named
    if !isPartition { namespaceBlocks.insert(named) }
    for body in try objects(in: entry.value, of: kind) { try read(body) }
  }

  private mutating func readBlockPolicy(_ entry: HCLEntry) throws(RuleError) {
    let word = try word(entry.value, of: entry.key, expected: "a word")
    guard let block, !word.isEmpty else { return }
    guard let level = AccessLevel(word: word), level != .list else {
      throw .scalarLevel(resource: "namespace", found: word)
    }
    if blocks[block]?.map({ level.takesPrecedence(over: $0) }) ?? true { blocks[block] = level }
  }

  /// JSON has a list where HCL repeats a block.
  private func objects(in value: HCLValue, of kind: String) throws(RuleError) -> [HCLObject] {
    switch value.kind {
    case .null: return []
    case .object(let object): return [object]
    case .list(let values):
      return try values.map { (value) throws(RuleError) in try objects(in: value, of: kind) }.flatMap(\.self)
    default: throw notBlock(kind, value)
    }
  }

  private mutating func readScalar(_ resource: RuleResource, _ entry: HCLEntry) throws(RuleError) {
    let word = try word(entry.value, of: entry.key, expected: "one of \"read\", \"write\", \"deny\"")
    if word.isEmpty { return }
    guard let level = AccessLevel(word: word), level != .list else {
      throw .scalarLevel(resource: resource.rawValue, found: word)
    }
    var rule = Rule(resource, level)
    rule.position = place(entry.position)
    try add(rule)
  }

  // MARK: Named rules

  private mutating func readNamed(
    _ resource: RuleResource, isPrefix: Bool, _ kind: String, _ entry: HCLEntry
  ) throws(RuleError) {
    if let name = entry.labels.first {
      // Further labels are nested blocks, which rules do not have.
      guard entry.labels.count == 1 else {
        throw .wrongKind(
          name: entry.key, expected: "one name", found: "\(entry.labels.count)", place(entry.position))
      }
      return try readBodies(resource, isPrefix: isPrefix, kind, name, entry.value, entry.position)
    }
    switch entry.value.kind {
    case .object(let members): try readMembers(resource, isPrefix: isPrefix, kind, members)
    case .list(let values):
      for value in values {
        guard case .object(let members) = value.kind else { throw notBlock(entry.key, value) }
        try readMembers(resource, isPrefix: isPrefix, kind, members)
      }
    case .null: break
    default: throw notBlock(entry.key, entry.value)
    }
  }

  private mutating func readMembers(
    _ resource: RuleResource, isPrefix: Bool, _ kind: String, _ members: HCLObject
  ) throws(RuleError) {
    for member in members.entries {
      switch member.value.kind {
      case .object, .list:
        try readBodies(resource, isPrefix: isPrefix, kind, member.key, member.value, member.position)
      default:
        warnings.append("At \(place(member.position)): a \(kind) rule without a name grants nothing")
      }
    }
  }

  private mutating func readBodies(
    _ resource: RuleResource, isPrefix: Bool, _ kind: String, _ name: String, _ value: HCLValue,
    _ position: HCLPosition
  ) throws(RuleError) {
    switch value.kind {
    case .object(let body): try readBody(resource, isPrefix: isPrefix, kind, name, body, position)
    case .list(let bodies):
      for value in bodies {
        guard case .object(let body) = value.kind else { throw notBlock(kind, value) }
        try readBody(resource, isPrefix: isPrefix, kind, name, body, position)
      }
    default: throw notBlock(kind, value)
    }
  }

  private mutating func readBody(
    _ resource: RuleResource, isPrefix: Bool, _ kind: String, _ name: String, _ body: HCLObject,
    _ position: HCLPosition
  ) throws(RuleError) {
    var policy = ""
    var intentions = ""
    var seen: Set<String> = []
    for entry in body.entries {
      let key = entry.key.lowercased()
      guard key == "policy" || (key == "intentions" && resource == .service) else { continue }
      guard seen.insert(key).inserted else { throw .repeated(name: entry.key, place(entry.position)) }
      let word = try word(entry.value, of: entry.key, expected: "a word")
      if key == "policy" { policy = word } else { intentions = word }
    }
    guard let level = AccessLevel(word: policy), level != .list || resource == .key else {
      throw .level(kind: kind, name: name, found: policy, place(position))
    }
    var rule = Rule(resource, level)
    rule.isPrefix = isPrefix
    rule.name = name
    rule.position = place(position)
    if kind.hasSuffix(Self.globSuffix) {
      guard Glob(name) != nil else { throw .glob(kind: kind, name: name, rule.position) }
      guard globCount < Self.globMax else { throw .tooManyGlobs(limit: Self.globMax) }
      globCount += 1
      rule.isGlob = true
    }
    if !intentions.isEmpty {
      guard let level = AccessLevel(word: intentions), level != .list else {
        throw .intentions(kind: kind, name: name, found: intentions, place(position))
      }
      rule.intentions = level
    }
    if name.isEmpty, !isPrefix, !rule.isGlob {
      warnings.append(
        "At \(rule.position): \(kind) \"\" matches nothing; \(kind)_prefix \"\" would match every name")
    }
    try add(rule)
  }

  private mutating func add(_ rule: Rule) throws(RuleError) {
    guard rules.count < Self.ruleMax else { throw .tooManyRules(limit: Self.ruleMax) }
    if let block, !rule.fitsInNamespace {
      // A block for the default namespace may hold partition-wide rules, as in Consul Enterprise's guides.
      guard block.containsName(of: .default), rule.resource != .operator, rule.resource != .keyring
      else { throw .beyondNamespace(rule) }
      hasWideRuleInBlock = true
    }
    if partition?.contains(.default) == false, rule.resource.isOfDatacenter {
      guard block != nil, rule.readsQueries else { throw .beyondPartition(rule) }
      return warnings.append(
        "At \(rule.position): prepared queries belong to the default partition, so this rule grants nothing")
    }
    var rule = rule
    rule.block = rule.fitsInNamespace ? block : nil
    rule.partition = partition
    rules.append(rule)
  }

  // MARK: Values

  /// A string, or a number or boolean as written.
  private func word(_ value: HCLValue, of name: String, expected: String) throws(RuleError) -> String {
    switch value.kind {
    case .string(let text): return text
    case .int(let number): return String(number)
    case .double(let number): return "\(number)"
    case .bool(let flag): return String(flag)
    case .null: return ""
    case .list, .object: throw .wrongKind(name: name, expected: expected, found: "a block", place(value.position))
    }
  }

  private func notBlock(_ name: String, _ value: HCLValue) -> RuleError {
    .wrongKind(
      name: name, expected: "a block with a name, as in \(name) \"web\" { policy = \"read\" }", found: "a value",
      place(value.position))
  }
}
