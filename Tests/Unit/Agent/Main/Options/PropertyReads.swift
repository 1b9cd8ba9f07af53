import ProconsulAgentConfiguration

/// A stored property of `RuntimeConfiguration` or of a type nested in it.
struct ConfigurationProperty: Hashable, CustomStringConvertible {
  /// Such as `RuntimeConfiguration.ACL`.
  let owner: String
  let name: String

  var description: String { "\(owner).\(name)" }

  /// The type of configuration that a value is, or is a list of; nil for any other value.
  static func type(of value: Any) -> String? {
    let names = String(reflecting: Swift.type(of: value)).split { ".<>".contains($0) }.drop { $0 != PropertyReads.root }
    return names.isEmpty ? nil : names.joined(separator: ".")
  }
}

/// The properties of the configuration that source code reads.
///
/// A name alone proves nothing, since many types have an `enabled` or a `path`. So a read counts only if the type before the dot
/// is known: from an annotation, the value of a constant, the receiver of a closure or the type being extended. A read that is
/// written in another way is missed, which fails a test rather than passing it.
struct PropertyReads {
  fileprivate static let root = "RuntimeConfiguration"

  /// The types of names. That of `self` is the type being extended; nil hides the name of an outer scope.
  private typealias Scope = [String: String?]

  private(set) var found: Set<ConfigurationProperty> = []
  /// The type of each property; nil where it is no type of configuration.
  private var types: [ConfigurationProperty: String?] = [:]
  private var scopes: [Scope] = []
  /// Parameters and loop variables, which belong to the block that follows.
  private var next: Scope = [:]

  /// - Parameter files: each as `SourceTokens`.
  init(_ files: [[String]], of configuration: RuntimeConfiguration) {
    learnTypes(configuration, Self.root)
    for tokens in files {
      scopes = [[:]]
      for place in tokens.indices { scan(tokens[place...], after: place > 0 ? tokens[place - 1] : "") }
    }
  }

  private mutating func learnTypes(_ value: Any, _ owner: String) {
    for case (let name?, let member) in Mirror(reflecting: value).children {
      let type = ConfigurationProperty.type(of: member)
      types.updateValue(type, forKey: ConfigurationProperty(owner: owner, name: name))
      if let type { learnTypes(member, type) }
    }
  }

  // MARK: Declarations

  private mutating func scan(_ tokens: ArraySlice<String>, after previous: String) {
    let words = Array(tokens.prefix(4)) + ["", "", ""]
    switch words[0] {
    case "{":
      scopes.append(next)
      next = [:]
    case "}": scopes.removeLast(scopes.count > 1 ? 1 : 0)
    case "extension" where words[1].hasPrefix(Self.root): next["self"] = words[1]
    case "for" where words[2] == "in": next.updateValue(resolve(words[3]).type, forKey: words[1])
    case "let", "var": declare(tokens.dropFirst())
    case let label where label.hasSuffix(":"):
      guard previous != "let", previous != "var", let type = annotation(tokens.dropFirst()) else { return }
      next[String(label.dropLast())] = type
    case let chain where previous != "let" && previous != "var":
      if words[1] != "=" { found.formUnion(resolve(chain).path) }
      // A closure of `list.map` or the like.
      guard words[1] == "{", let dot = chain.lastIndex(of: "."), let element = resolve(String(chain[..<dot])).type
      else { return }
      next[words[3] == "in" ? words[2] : "$0"] = element
    default: break
    }
  }

  /// `a: Type`, `a = x.y` or `(a, b) = (x.y, x.z)`.
  private mutating func declare(_ tokens: ArraySlice<String>) {
    var declared: [(name: String, type: String?)] = []
    if tokens.first == "(" {
      let names = tokens.dropFirst().prefix { $0 != ")" }
      let values = tokens.dropFirst(names.count + 4)
      declared = zip(names, values).filter { $0.0 != "," }.map { ($0, resolve($1).type) }
    } else if let label = tokens.first, label.hasSuffix(":") {
      declared = [(String(label.dropLast()), annotation(tokens.dropFirst()))]
    } else if let name = tokens.first, tokens.dropFirst().first == "=", let value = tokens.dropFirst(2).first {
      // The value is read before the name, which it may hide, is declared.
      found.formUnion(resolve(value).path)
      declared = [(name, resolve(value).type)]
    }
    for (name, type) in declared { scopes[scopes.count - 1].updateValue(type, forKey: name) }
  }

  private func annotation(_ tokens: ArraySlice<String>) -> String? {
    tokens.first { !["inout", "Mutex", "<", "["].contains($0) }.flatMap { $0.hasPrefix(Self.root) ? $0 : nil }
  }

  // MARK: Member chains

  /// The properties that a chain passes through, and its type if that is one of configuration.
  private func resolve(_ chain: String) -> (path: [ConfigurationProperty], type: String?) {
    var (type, members) = start(of: chain.split(separator: ".", omittingEmptySubsequences: false).map(String.init))
    var path: [ConfigurationProperty] = []
    while let member = members.popFirst() {
      guard let owner = type else { break }
      let property = ConfigurationProperty(owner: owner, name: member)
      type = types[property] ?? nil
      // Reflection shows no members of what an empty list would hold.
      if types[property] != nil || !types.keys.contains(where: { $0.owner == owner }) { path.append(property) }
    }
    return (path, type)
  }

  /// The type with which a chain begins, and the members that follow.
  private func start(of parts: [String]) -> (type: String?, members: ArraySlice<String>) {
    let declared = lookUp(parts[0])
    if let type = declared ?? nil { return (type, parts.dropFirst()) }
    if declared == nil, let type = lookUp("self") ?? nil,
      types[ConfigurationProperty(owner: type, name: parts[0])] != nil
    {
      return (type, parts[...])
    }
    // The agent and its parts hold the whole under this name, also where another file declares it.
    guard let place = parts.firstIndex(of: "configuration") else { return (nil, []) }
    return (Self.root, parts[(place + 1)...])
  }

  private func lookUp(_ name: String) -> String?? { scopes.last { $0[name] != nil }?[name] }
}
