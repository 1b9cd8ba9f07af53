/// Why input did not fit a record.
public enum DecodingError: Error, Equatable, CustomStringConvertible {
  /// The value at `path` has the wrong type. `found` names a JSON type, `expected` the field's type.
  case mismatch(path: String, found: String, expected: String)
  /// The record has no field of that name.
  case unknownField(path: String, name: String)
  /// The string at `path` does not parse as the field's type (a duration, base64, …).
  case invalid(path: String, reason: String)

  public var description: String {
    switch self {
    case .mismatch(let path, let found, let expected):
      "'\(path)' must be \(Self.words[expected] ?? expected), not \(Self.words[found] ?? found)"
    case .unknownField(_, let name): "json: unknown field \"\(name)\""
    case .invalid(_, let reason): reason
    }
  }

  /// Plain descriptions of types, by their Go names. The HTTP API reports the Go names, as Consul does.
  private static let words = [
    "string": "text", "number": "a number", "float64": "a number", "bool": "true or false", "array": "a list",
    "object": "an object", "map": "an object", "map[string]interface {}": "an object",
    "map[string]string": "an object with texts",
    "int": "a whole number", "int64": "a whole number", "uint32": "a whole number from 0",
    "uint64": "a whole number from 0",
    "[]uint8": "text in base64", "time.Duration": "a duration", "time.Time": "a time",
  ]
}

/// The decoding options and the current path.
public struct DecodingContext: Sendable {
  public enum KeyStyle: Sendable {
    /// The API: names are case-insensitive.
    case api
    /// The agent's registration endpoints: underscores are ignored too (`service_id`), but types are strict.
    case registration
    /// Configuration files: as `registration`, but a single value counts as a list of one, and numbers and booleans may
    /// be strings.
    case configuration
  }

  public var style: KeyStyle
  /// Whether unknown fields are an error; otherwise they are ignored.
  public var refusesUnknown: Bool
  /// If false, `refusesUnknown` also rejects the fields with `FieldOptions.optIn`.
  public var acceptsOptInFields = false
  /// See `FieldOptions.skipsUnknown`.
  fileprivate var skipsUnknownHere = false
  /// The path of the current value, for error messages.
  public var path: String

  public init(_ style: KeyStyle = .api, refusesUnknown: Bool = false, path: String = "") {
    self.style = style
    self.refusesUnknown = refusesUnknown
    self.path = path
  }

  func member(_ name: String) -> DecodingContext {
    var inner = self
    inner.path = path.isEmpty ? name : "\(path).\(name)"
    return inner
  }

  func element(_ index: Int) -> DecodingContext {
    guard style == .configuration else { return self }
    var inner = self
    inner.path = "\(path)[\(index)]"
    return inner
  }

  func mismatch(_ value: Dynamic, expected: String) -> DecodingError {
    .mismatch(path: path, found: value.jsonTypeName, expected: expected)
  }
}

extension Field {
  /// Why `value` is invalid for this field; nil if it is valid.
  public func problem(with value: Dynamic, _ context: DecodingContext) -> DecodingError? {
    do throws(DecodingError) {
      _ = try type.init(from: value, context)
      return nil
    } catch {
      return error
    }
  }

  /// Whether the field holds opaque configuration.
  public var isOpaque: Bool { type is DynamicMap.Type }

  /// Whether `null` clears the field, as Go's decoder does for lists. Other fields ignore it.
  fileprivate var isEmptiedByNull: Bool {
    switch shape {
    case .strings, .records: true
    default: false
    }
  }
}

extension Record {
  public init(from value: Dynamic, _ context: DecodingContext) throws(DecodingError) {
    self.init()
    switch value.unwrappedBlock(context) {
    case .null: return
    case .object(let members): try assign(members, context)
    default: throw context.mismatch(value, expected: Self.schema.name)
    }
  }

  /// Sets the fields named in `members` and leaves the others unchanged. `null` is ignored, except for lists.
  ///
  /// - Throws: `DecodingError` for the first invalid member; the record may then be partly set.
  public mutating func assign(_ members: DynamicObject, _ context: DecodingContext) throws(DecodingError) {
    try withUnsafeMutablePointer(to: &self) { (record) throws(DecodingError) in
      try Self.schema.table.assign(members, to: record, context)
    }
  }

  /// Decodes JSON.
  ///
  /// - Throws: `JSONError` for a syntax error, `DecodingError` if the value does not match the record.
  public init(json: some Sequence<UInt8>, _ context: DecodingContext = DecodingContext()) throws {
    try self.init(from: Dynamic(json: Array(json)), context)
  }

  public init(from reader: inout MessagePackReader) throws(MessagePackError) {
    self.init()
    guard let count = try reader.mapHeader() else { return }
    try withUnsafeMutablePointer(to: &self) { (record) throws(MessagePackError) in
      try Self.schema.plans.pointee.decode(into: record, count: count, &reader)
    }
  }

  /// Decodes one MessagePack value that fills `bytes`.
  public init(messagePack bytes: some Collection<UInt8>) throws(MessagePackError) {
    self = try Array(bytes).withBytes { (buffer) throws(MessagePackError) -> Self in
      var reader = MessagePackReader(buffer)
      return try Self(from: &reader)
    }
  }
}

// Not inlined: every record would get a copy, which takes long to compile and is no faster.
extension FieldTable {
  @inline(never)
  fileprivate func assign(
    _ members: DynamicObject, to record: UnsafeMutableRawPointer, _ context: DecodingContext
  ) throws(DecodingError) {
    for (key, value) in members {
      guard let index = index(of: key, style: context.style) else {
        if context.refusesUnknown, !context.skipsUnknownHere { throw .unknownField(path: context.path, name: key) }
        continue
      }
      let field = fields[index]
      if field.options.contains(.optIn), context.refusesUnknown, !context.acceptsOptInFields {
        throw .unknownField(path: context.path, name: key)
      }
      if field.options.contains(.readOnly) { continue }
      if case .null = value, !field.isEmptiedByNull { continue }
      var inner = context.member(field.name)
      inner.skipsUnknownHere = context.style != .configuration && field.options.contains(.skipsUnknown)
      try field.operations.decode(record + field.offset, value, inner)
    }
  }
}
