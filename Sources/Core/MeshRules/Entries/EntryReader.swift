import Model

/// Converts input to the canonical form of a record, according to its schema: field names as in the API, values with the
/// fields' types. Collects all errors, so that one response reports them together.
struct EntryReader {
  private let underscores: Bool
  let blocks: Bool
  private let acceptsNamespaces: Bool
  /// Errors for invalid values.
  private var problems: [String] = []
  /// Paths of unknown fields.
  private var unknown: [String] = []
  /// By path, the ending of the message that names the nearest field.
  private var suggestions: [String: String] = [:]

  init(_ kind: ConfigEntryKind, blocks: Bool, acceptsNamespaces: Bool) {
    self.acceptsNamespaces = acceptsNamespaces
    underscores = kind.traits.acceptsSnakeCase
    self.blocks = blocks
  }

  /// - Throws: `ConfigEntryError` if there were any errors.
  func finish() throws(ConfigEntryError) {
    if !problems.isEmpty { throw ConfigEntryError(Self.report(problems)) }
    if !unknown.isEmpty { throw ConfigEntryError(list: unknown.map(unknownKeyMessage)) }
  }

  /// Records an error for a value and returns null.
  mutating func refuse(_ problem: String) -> Dynamic {
    problems.append(problem)
    return .null
  }

  static func report(_ problems: [String]) -> String {
    "\(problems.count) error(s) decoding:\n\n"
      + problems.map { "* \($0)" }.sorted(by: bytewiseLess).joined(separator: "\n")
  }

  private func unknownKeyMessage(_ path: String) -> String {
    let folded = path.lowercased()
    let text = "invalid config key \(path.goQuoted)"
    if folded == "namespace" || folded.hasSuffix(".namespace") {
      return text + ": namespaces are not enabled here; remove the key"
    }
    if let reason = EnterpriseMesh.refusal(ofField: path) { return "\(text): \(reason)" }
    return text + (suggestions[path] ?? "")
  }

  // MARK: Records

  mutating func record(_ members: DynamicObject, _ fields: [Field], path: String) -> DynamicObject {
    var result = DynamicObject()
    var written: [(field: Int, value: Dynamic)] = []
    var unknownKeys: [String] = []
    for (key, value) in members {
      guard let index = index(of: key, in: fields), isAccepted(fields[index]) else {
        // Clients of newer releases send null for the Enterprise fields that they do not use.
        let isUnused = value == .null && EnterpriseMesh.refusal(ofField: key) != nil
        if isUnused { continue }
        unknownKeys.append(Self.member(path, key))
        if suggestions.count < 20 {
          suggestions[Self.member(path, key)] = key.suggestion(among: fields.filter(isAccepted).map(\.name))
        }
        continue
      }
      written.append((index, value))
    }
    for (index, field) in fields.enumerated() where !field.options.contains(.readOnly) {
      guard let value = written.last(where: { $0.field == index })?.value else { continue }
      if let value = self.value(value, of: field, path: Self.member(path, field.name)) {
        result.append(field.name, value)
      }
    }
    unknown += unknownKeys
    return result
  }

  private func isAccepted(_ field: Field) -> Bool {
    !field.options.contains(.optIn) || (acceptsNamespaces && !field.options.contains(.readOnly))
  }

  private func index(of key: String, in fields: [Field]) -> Int? {
    let folded = key.lowercased()
    func find(_ name: String) -> Int? {
      fields.firstIndex { field in
        field.name.lowercased() == name || field.aliases.contains { $0.lowercased() == name }
      }
    }
    if let found = find(folded) { return found }
    return underscores && folded.contains("_") ? find(folded.filter { $0 != "_" }) : nil
  }

  static func member(_ path: String, _ name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }

  // MARK: Values

  /// The canonical value of a field; nil if it is empty.
  private mutating func value(_ value: Dynamic, of field: Field, path: String) -> Dynamic? {
    var value = value
    switch field.shape {
    case .strings, .records, .hidden, .lists: break
    default: value = single(value)
    }
    if case .null = value { return nil }
    if field.isOpaque { return opaqueMap(value, path: path) }
    if case .string = value, case .int = field.shape {
      // A number, or a type with its own parser, such as durations.
      switch field.problem(with: value, DecodingContext(.configuration, path: path)) {
      case nil: return value
      case .invalid(let path, let reason)?: return refuse("'\(path)' is invalid: \(reason)")
      default: break
      }
    }
    return self.value(value, field.shape, path: path) ?? leaf(value, of: field, path: path)
  }

  /// Nil if the shape does not determine the type.
  private mutating func value(_ value: Dynamic, _ shape: Shape, path: String) -> Dynamic? {
    switch shape {
    case .strings: list(value, path: path) { $0.scalar($0.single($1), .string, path: $2) }
    case .records(let fields):
      list(value, path: path) { $0.object($0.single($1), path: $2) { $0.record($1, fields, path: $2) } }
    case .record(let fields): object(value, path: path) { $0.record($1, fields, path: $2) }
    case .recordMap(let fields):
      object(value, path: path) {
        $0.map($1, path: $2) { $0.object($0.single($1), path: $2) { $0.record($1, fields, path: $2) } }
      }
    case .map:
      object(value, path: path) { $0.map($1, path: $2) { $0.scalar($0.single($1), .string, path: $2) } }
    case .string, .bool, .int, .uint, .double: scalar(value, shape, path: path)
    case .lists, .dynamic, .hidden: nil
    }
  }

  /// Decodes a field whose schema does not determine its type: the type itself decides.
  private mutating func leaf(_ value: Dynamic, of field: Field, path: String) -> Dynamic? {
    let problem = field.problem(with: value, DecodingContext(.configuration, path: path))
    return problem.map { refuse(Self.text(of: $0)) } ?? value
  }

  static func text(of problem: DecodingError) -> String {
    switch problem {
    case .invalid(let path, let reason): "'\(path)' is invalid: \(reason)"
    case .mismatch: problem.description
    case .unknownField(let path, let name): "'\(path)' has no field '\(name)'"
    }
  }

  /// A list of one element is treated as that element, an empty list as nothing.
  private func single(_ value: Dynamic) -> Dynamic {
    guard case .array(let elements) = value, elements.count < 2 else { return value }
    return elements.first ?? .null
  }

  private mutating func list(
    _ value: Dynamic, path: String, _ element: (inout EntryReader, Dynamic, String) -> Dynamic
  ) -> Dynamic {
    var elements = [value]
    switch value {
    case .array(let values): elements = values
    case .object(let members) where members.isEmpty: elements = []
    default: break
    }
    return .array(elements.enumerated().map { element(&self, $1, "\(path)[\($0)]") })
  }

  private mutating func object(
    _ value: Dynamic, path: String, _ read: (inout EntryReader, DynamicObject, String) -> DynamicObject
  ) -> Dynamic {
    switch value {
    case .object(let members): return .object(read(&self, members, path))
    case .null: return .object(DynamicObject())
    default:
      return refuse("'\(path)' must be an object, not \(value.typeName)")
    }
  }

  private mutating func map(
    _ members: DynamicObject, path: String, _ element: (inout EntryReader, Dynamic, String) -> Dynamic
  ) -> DynamicObject {
    DynamicObject(members.map { ($0.key, element(&self, $0.value, "\(path)[\($0.key)]")) })
  }
}
