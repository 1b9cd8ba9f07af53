/// Translates ACL rules from before Consul 1.4, in which every name was a prefix (Consul documentation, "Migrate Legacy
/// ACL Tokens").
///
/// Only the resource keywords are rewritten, so comments survive. Input that is not valid HCL or JSON stays invalid.
struct LegacyRules {
  private static let named: Set<String> = ["agent", "event", "key", "node", "query", "service", "session"]
  private static let quote = UInt8(ascii: "\"")
  private static let spaces = Set(" \t\r\n".utf8)
  private static let wordEnds = Set(" \t\r\n{}[]=:,\"#".utf8)

  /// The role of the next word at rule level.
  private enum Place { case resource, name, value }

  private var rest: ArraySlice<UInt8>
  private var output: [UInt8] = []
  /// How many braces and brackets are open.
  private var depth = 0
  /// In JSON, the rules are nested in an object.
  private let ruleDepth: Int
  private var place = Place.resource

  /// The rules in policy syntax: `key "a" { policy = "read" }` becomes `key_prefix "a" { policy = "read" }`.
  static func translated(_ text: String) -> String {
    var rules = LegacyRules(text)
    while let byte = rules.rest.first { rules.take(byte) }
    return String(decoding: rules.output, as: UTF8.self)
  }

  private init(_ text: String) {
    let bytes = Array(text.utf8)
    rest = bytes[...]
    ruleDepth = bytes.first { !Self.spaces.contains($0) } == UInt8(ascii: "{") ? 1 : 0
  }

  private mutating func take(_ byte: UInt8) {
    switch Unicode.Scalar(byte) {
    case "{", "[":
      copy(1)
      depth += 1
    case "}", "]":
      copy(1)
      depth -= 1
      if depth == ruleDepth { place = .resource }
    case "=", ":":
      copy(1)
      if depth == ruleDepth { place = .value }
    case " ", "\t", "\r", "\n", ",": copy(1)
    case "#": copy(lineCount)
    case "/" where rest.starts(with: "//".utf8): copy(lineCount)
    case "/" where rest.starts(with: "/*".utf8): copy(commentCount)
    default: takeWord()
    }
  }

  private mutating func copy(_ count: Int) {
    output += rest.prefix(count)
    rest = rest.dropFirst(count)
  }

  private mutating func takeWord() {
    let word = rest.prefix(wordCount)
    copy(word.count)
    guard depth == ruleDepth else { return }
    switch place {
    case .resource:
      let isQuoted = word.count > 1 && word.first == Self.quote && word.last == Self.quote
      let resource = String(decoding: isQuoted ? word.dropFirst().dropLast() : word, as: UTF8.self)
      if Self.named.contains(resource.lowercased()) {
        if isQuoted { output.removeLast() }
        output += "_prefix".utf8
        if isQuoted { output.append(Self.quote) }
      }
      place = .name
    case .name: break
    case .value: place = .resource
    }
  }

  // MARK: Length of the next token, in bytes

  private var lineCount: Int { rest.prefix { $0 != UInt8(ascii: "\n") }.count }

  private var commentCount: Int {
    var end = rest.dropFirst(2)
    while !end.isEmpty, !end.starts(with: "*/".utf8) { end = end.dropFirst() }
    return rest.count - end.count + min(2, end.count)
  }

  private var wordCount: Int {
    guard rest.first == Self.quote else { return max(1, rest.prefix { !Self.wordEnds.contains($0) }.count) }
    var end = rest.dropFirst()
    while let byte = end.first, byte != Self.quote { end = end.dropFirst(byte == UInt8(ascii: "\\") ? 2 : 1) }
    return rest.count - end.count + min(1, end.count)
  }
}
