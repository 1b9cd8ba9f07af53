import Model

/// Writes messages in protobuf.
struct MessageEncoder {
  private var writer = ProtobufWriter()
  /// A stack that maps object members to fields, for all messages currently being written.
  private var members: [(field: Int, member: Int)] = []
  private var depth = 0

  mutating func encode(_ message: Dynamic, as type: EnvoyMessageType) throws(EnvoyMessageError) -> [UInt8] {
    try content(message, type)
    return writer.bytes
  }

  // MARK: Messages

  private mutating func message(
    _ value: Dynamic, _ number: UInt32, _ type: EnvoyMessageType
  ) throws(EnvoyMessageError) {
    let place = writer.begin(number)
    try content(value, type)
    writer.end(place)
  }

  /// - Parameter isTyped: whether the object contains `@type`.
  private mutating func content(
    _ value: Dynamic, _ type: EnvoyMessageType, isTyped: Bool = false
  ) throws(EnvoyMessageError) {
    guard depth <= EnvoyMessages.depthMax else { throw .tooDeep }
    depth += 1
    switch type.form {
    case .fields: try fields(try object(value, type), type, isTyped: isTyped)
    case .wrapper: try single(value, 1, type.layout.fields[0].kind)
    case .any: try any(value, type)
    case .structure: try entries(try object(value, type), type.layout.fields[0])
    case .list: try list(value, type.layout.fields[0])
    case .value: try anything(value, type)
    case .duration:
      guard case .string(let text) = value, let duration = EnvoyDuration(text) else {
        throw mismatch(value, "a duration in seconds, such as \"1.5s\"")
      }
      instant(duration.seconds, duration.nanoseconds)
    case .timestamp:
      guard case .string(let text) = value, let time = Timestamp(text), EnvoyTime.range.contains(time.unixSeconds)
      else {
        throw mismatch(value, "a time, such as \"2030-01-31T00:00:00Z\"")
      }
      instant(time.unixSeconds, time.nanoseconds)
    case .fieldMask:
      guard case .string(let text) = value, !text.contains("_") else {
        throw mismatch(value, "comma-separated camelCase field names")
      }
      for path in text.split(separator: ",") { writer.string(1, FieldName.original(path)) }
    }
    depth -= 1
  }

  private mutating func instant(_ seconds: Int64, _ nanoseconds: Int32) {
    if seconds != 0 { writer.varint(1, UInt64(bitPattern: seconds)) }
    if nanoseconds != 0 { writer.varint(2, UInt64(bitPattern: Int64(nanoseconds))) }
  }

  private func object(_ value: Dynamic, _ type: EnvoyMessageType) throws(EnvoyMessageError) -> DynamicObject {
    guard case .object(let members) = value else { throw mismatch(value, "an object (\(type.name))") }
    return members
  }

  /// Writes a `google.protobuf.Any`.
  private mutating func any(_ value: Dynamic, _ type: EnvoyMessageType) throws(EnvoyMessageError) {
    let object = try object(value, type)
    if object.isEmpty { return }
    guard case .string(let address)? = object["@type"] else { throw EnvoyMessageError("@type is missing") }
    let type = try EnvoyMessages.known(address)
    writer.string(1, address)
    let start = writer.bytes.count
    let place = writer.begin(2)
    if type.form == .fields {
      try content(value, type, isTyped: true)
    } else {
      guard object.count == 2, let inner = object["value"] else {
        throw EnvoyMessageError("\(type.name) must be in \"value\", with no other fields")
      }
      do { try content(inner, type) } catch { throw error.within("value") }
    }
    if writer.bytes.count > place + 1 { writer.end(place) } else { writer.cut(to: start) }
  }

  /// Writes a `google.protobuf.Value`, choosing the field by the value's type.
  private mutating func anything(_ value: Dynamic, _ type: EnvoyMessageType) throws(EnvoyMessageError) {
    let place =
      switch value {
      case .null: 0
      case .int, .uint, .double: 1
      case .string: 2
      case .bool: 3
      case .object: 4
      case .array: 5
      }
    let field = type.layout.fields[place]
    try single(value, field.number, field.kind, keepsZero: true)
  }

  // MARK: Fields

  private mutating func fields(
    _ object: DynamicObject, _ type: EnvoyMessageType, isTyped: Bool
  ) throws(EnvoyMessageError) {
    let layout = type.layout
    let start = members.count
    for (index, member) in object.members.enumerated() {
      guard let field = layout.places[member.key] else {
        if isTyped, member.key == "@type" { continue }
        throw EnvoyMessageError("no such field in \(type.name)").within(member.key)
      }
      if case .null = member.value, !layout.fields[field].holdsNull { continue }
      var place = members.count
      while place > start, members[place - 1].field > field { place -= 1 }
      if place > start, members[place - 1].field == field { throw EnvoyMessageError("given twice").within(member.key) }
      members.insert((field, index), at: place)
    }
    let end = members.count
    for place in start..<end {
      let (name, value) = object.members[members[place].member]
      let field = layout.fields[members[place].field]
      if let group = field.group,
        let other = members[start..<place].first(where: { layout.fields[$0.field].group == group })
      {
        throw EnvoyMessageError("cannot be set together with \(layout.fields[other.field].name)").within(name)
      }
      do { try self.field(value, field) } catch { throw error.within(name) }
    }
    members.removeLast(end - start)
  }

  private mutating func field(_ value: Dynamic, _ field: EnvoyField) throws(EnvoyMessageError) {
    switch field.shape {
    case .single: try single(value, field.number, field.kind, keepsZero: field.group != nil)
    case .list: try list(value, field)
    case .map:
      guard case .object(let object) = value else { throw mismatch(value, "an object") }
      try entries(object, field)
    }
  }

  private mutating func list(_ value: Dynamic, _ field: EnvoyField) throws(EnvoyMessageError) {
    guard case .array(let elements) = value else { throw mismatch(value, "a list") }
    let packed = field.kind.wireType == .bytes || elements.isEmpty ? nil : writer.begin(field.number)
    for (index, element) in elements.enumerated() {
      do throws(EnvoyMessageError) {
        if packed == nil {
          try single(element, field.number, field.kind, keepsZero: true)
        } else {
          number(try bits(element, field.kind), field.kind.wireType)
        }
      } catch {
        throw error.within("[\(index)]")
      }
    }
    if let packed { writer.end(packed) }
  }

  private mutating func entries(_ object: DynamicObject, _ field: EnvoyField) throws(EnvoyMessageError) {
    let entries = object.members.sorted { bytewiseLess($0.key, $1.key) }
    for (index, entry) in entries.enumerated() {
      do throws(EnvoyMessageError) {
        if index > 0, !bytewiseLess(entries[index - 1].key, entry.key) { throw EnvoyMessageError("given twice") }
        if field.key.wireType != .bytes, Int64(entry.key).map(String.init) != entry.key {
          throw EnvoyMessageError("the key must be a whole number")
        }
        let place = writer.begin(field.number)
        try single(.string(entry.key), 1, field.key, keepsZero: true)
        try single(entry.value, 2, field.kind, keepsZero: true)
        writer.end(place)
      } catch {
        throw error.within("[\(entry.key.goQuoted)]")
      }
    }
  }

  // MARK: Values

  /// - Parameter keepsZero: whether to write the field even if it is zero or empty.
  private mutating func single(
    _ value: Dynamic, _ number: UInt32, _ kind: EnvoyField.Kind, keepsZero: Bool = false
  ) throws(EnvoyMessageError) {
    switch kind {
    case .message(let type): try message(value, number, type)
    case .text:
      guard case .string(let text) = value else { throw mismatch(value, "a string") }
      if keepsZero || !text.isEmpty { writer.string(number, text) }
    case .bytes:
      guard case .string(let text) = value, let bytes = text.anyBase64 else { throw mismatch(value, "base64") }
      if keepsZero || !bytes.isEmpty { writer.encoded(number, bytes) }
    default:
      let bits = try bits(value, kind)
      if bits == 0, !keepsZero { return }
      writer.tag(number, kind.wireType)
      self.number(bits, kind.wireType)
    }
  }

  private mutating func number(_ bits: UInt64, _ type: ProtobufWireType) {
    switch type {
    case .fixed64: writer.fixed(bits)
    case .fixed32: writer.fixed(UInt32(truncatingIfNeeded: bits))
    default: writer.varint(bits)
    }
  }

  /// The wire value of a number, boolean or enum.
  private func bits(_ value: Dynamic, _ kind: EnvoyField.Kind) throws(EnvoyMessageError) -> UInt64 {
    switch kind {
    case .null:
      guard value == .null || value == "NULL_VALUE" else { throw mismatch(value, "null") }
      return 0
    case .flag:
      guard case .bool(let flag) = value else { throw mismatch(value, "true or false") }
      return flag ? 1 : 0
    case .enumeration(let enumeration):
      if case .string(let name) = value, let number = enumeration.number(name) {
        return UInt64(bitPattern: Int64(number))
      }
      if value.string == nil, let number = value.int.flatMap({ Int32(exactly: $0) }) {
        return UInt64(bitPattern: Int64(number))
      }
      throw mismatch(value, "one of " + enumeration.names.joined(separator: ", "))
    case .double, .float:
      guard let number = value.floatingPoint else { throw mismatch(value, "a number") }
      if case .double = kind { return number.bitPattern }
      guard Float(number).isFinite || !number.isFinite else { throw mismatch(value, "a 32-bit float") }
      return UInt64(Float(number).bitPattern)
    case .uint64:
      guard let number = value.whole.uint else { throw mismatch(value, "a whole number of 0 or more") }
      return number
    case .uint32:
      guard let number = value.whole.uint, number <= UInt32.max else {
        throw mismatch(value, "a whole number from 0 to \(UInt32.max)")
      }
      return number
    case .int32:
      guard let number = value.whole.int, Int32(exactly: number) != nil else {
        throw mismatch(value, "a 32-bit integer")
      }
      return UInt64(bitPattern: number)
    default:
      guard let number = value.whole.int else { throw mismatch(value, "a whole number") }
      return UInt64(bitPattern: number)
    }
  }

  private func mismatch(_ value: Dynamic, _ expected: String) -> EnvoyMessageError {
    // Errors are logged, and a long string may be a private key.
    let shown =
      switch value {
      case .object: "an object"
      case .array: "a list"
      default: value.json.count > 20 ? "\(value.json.prefix(20))…" : value.json
      }
    return EnvoyMessageError("expected \(expected), not \(shown)")
  }
}

extension EnvoyField {
  /// Whether `null` is a value of the field rather than its absence.
  fileprivate var holdsNull: Bool {
    switch kind {
    case .null: true
    case .message(let type): type.form == .value && shape == .single
    default: false
    }
  }
}

extension EnvoyField.Kind {
  var wireType: ProtobufWireType {
    switch self {
    case .text, .bytes, .message: .bytes
    case .double: .fixed64
    case .float: .fixed32
    default: .varint
    }
  }
}
