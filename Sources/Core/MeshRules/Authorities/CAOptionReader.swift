import Model

/// Reads the options of an external CA provider. Files write `root_pki_path` and the API `RootPKIPath`, and Consul stores
/// either, so case and underscores do not matter.
struct CAOptionReader {
  private let members: DynamicObject
  private var asked: Set<String> = []

  init(_ members: DynamicObject) { self.members = members }

  static func normalized(_ name: String) -> String { name.lowercased().filter { $0 != "_" } }

  /// The members of a block, which HCL wraps in a list.
  static func block(_ value: Dynamic) -> DynamicObject? {
    if let elements = value.array, elements.count == 1 { return elements[0].object }
    return value.object
  }

  private mutating func value(_ name: String) throws(CAOptionError) -> Dynamic? {
    let wanted = Self.normalized(name)
    asked.insert(wanted)
    let found = members.filter { Self.normalized($0.key) == wanted && $0.value != .null }
    guard found.count <= 1 else { throw CAOptionError("\(name) is given twice: remove \(found[1].key)") }
    return found.first?.value
  }

  /// "" if it is missing.
  mutating func text(_ name: String) throws(CAOptionError) -> String {
    guard let value = try value(name) else { return "" }
    switch value {
    case .string(let text): return text
    case .int, .uint, .double, .bool: return value.json
    case .null, .array, .object: throw CAOptionError("\(name) must be a string")
    }
  }

  /// Text that goes into a URL or a header. White space around it is dropped, such as the line break of a file.
  mutating func word(_ name: String) throws(CAOptionError) -> String {
    let words = try text(name).split(whereSeparator: \.isWhitespace)
    guard words.count <= 1, words.joined().utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
      throw CAOptionError("\(name) must consist of ASCII characters without spaces")
    }
    return words.joined()
  }

  mutating func flag(_ name: String) throws(CAOptionError) -> Bool {
    switch try text(name).lowercased() {
    case "true", "1": return true
    case "false", "0", "": return false
    default: throw CAOptionError("\(name) must be true or false")
    }
  }

  /// Nil if it is missing or empty.
  mutating func block(_ name: String) throws(CAOptionError) -> DynamicObject? {
    guard let value = try value(name) else { return nil }
    guard let members = Self.block(value) else { throw CAOptionError("\(name) must be an object") }
    return members.isEmpty ? nil : members
  }

  /// Refuses the options that nobody has asked for.
  func refuseRest(except tolerated: [String], of owner: String) throws(CAOptionError) {
    let known = asked.union(tolerated.map(Self.normalized))
    guard let unknown = members.first(where: { !known.contains(Self.normalized($0.key)) }) else { return }
    throw CAOptionError("\(owner) has no option \(unknown.key.goQuoted): correct or remove it")
  }
}
