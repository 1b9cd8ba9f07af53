import Model

/// Decodes protobuf messages into the JSON that `MessageEncoder` takes.
enum MessageDecoder {
  static func message(_ reader: inout ProtobufReader, _ type: EnvoyMessageType, depth: Int) throws -> Dynamic {
    guard depth <= EnvoyMessages.depthMax else { throw EnvoyMessageError.tooDeep }
    switch type.form {
    case .any: return try any(&reader, depth: depth)
    case .duration, .timestamp: return try instant(&reader, type.form)
    default: break
    }
    let fields = try fields(&reader, type.layout, depth: depth)
    switch type.form {
    case .wrapper: return fields.first?.value ?? type.layout.fields[0].kind.zero
    case .structure: return fields.first?.value ?? [:]
    case .list: return fields.first?.value ?? []
    case .value: return fields.last?.value ?? .null
    case .fieldMask:
      return .string(
        (fields.first?.value.array ?? []).compactMap { $0.string.map(FieldName.camelCase) }.joined(separator: ","))
    default: return .object(DynamicObject(fields.map { (type.layout.fields[$0.field].name, $0.value) }))
    }
  }

  /// What was read of one field.
  private struct Content {
    let field: Int
    var elements: [Dynamic] = []
    var entries: [(key: String, value: Dynamic)] = []
  }

  /// The fields that are present, in wire order.
  private static func fields(
    _ reader: inout ProtobufReader, _ layout: MessageLayout, depth: Int
  ) throws -> [(field: Int, value: Dynamic)] {
    var contents: [Content] = []
    while try reader.next() {
      guard let place = layout.place(reader.number) else {
        try reader.skip()
        continue
      }
      let field = layout.fields[place]
      if let group = field.group {
        // The last field of a oneof wins.
        contents.removeAll { $0.field != place && layout.fields[$0.field].group == group }
      }
      let index = contents.lastIndex { $0.field == place } ?? contents.count
      if index == contents.count { contents.append(Content(field: place)) }
      switch field.shape {
      case .single: contents[index].elements = [try value(&reader, field.kind, depth: depth)]
      case .map: contents[index].entries.append(try entry(&reader, field, depth: depth))
      case .list:
        if field.kind.wireType != .bytes, var numbers = try reader.packed(field.kind.wireType) {
          while !numbers.isAtEnd { contents[index].elements.append(try value(&numbers, field.kind, depth: depth)) }
        } else {
          contents[index].elements.append(try value(&reader, field.kind, depth: depth))
        }
      }
    }
    return contents.map { content in
      switch layout.fields[content.field].shape {
      case .single: (content.field, content.elements[0])
      case .list: (content.field, .array(content.elements))
      case .map: (content.field, .object(lastOfEachKey(content.entries)))
      }
    }
  }

  private static func entry(
    _ reader: inout ProtobufReader, _ field: EnvoyField, depth: Int
  ) throws -> (key: String, value: Dynamic) {
    var inner = try reader.message()
    var key = field.key.zero
    var content: Dynamic?
    while try inner.next() {
      switch inner.number {
      case 1: key = try value(&inner, field.key, depth: depth)
      case 2: content = try value(&inner, field.kind, depth: depth)
      default: try inner.skip()
      }
    }
    return (key.string ?? key.json, try content ?? missing(field.kind, depth: depth))
  }

  /// The default for a map entry without a value: an empty message, or zero.
  private static func missing(_ kind: EnvoyField.Kind, depth: Int) throws -> Dynamic {
    guard case .message(let type) = kind else { return kind.zero }
    var empty = ProtobufReader(UnsafeRawBufferPointer(start: nil, count: 0))
    return try message(&empty, type, depth: depth + 1)
  }

  private static func lastOfEachKey(_ entries: [(key: String, value: Dynamic)]) -> DynamicObject {
    let sorted = entries.sorted { bytewiseLess($0.key, $1.key) }
    return DynamicObject(
      sorted.indices.filter { $0 + 1 == sorted.count || bytewiseLess(sorted[$0].key, sorted[$0 + 1].key) }.map {
        sorted[$0]
      })
  }

  private static func value(
    _ reader: inout ProtobufReader, _ kind: EnvoyField.Kind, depth: Int
  ) throws -> Dynamic {
    switch kind {
    case .text: return .string(try reader.string())
    case .bytes: return .string(Base64.encode(Array(try reader.slice())))
    case .flag: return .bool(try reader.varint() != 0)
    case .int32: return .int(Int64(Int32(truncatingIfNeeded: try reader.varint())))
    case .uint32: return .int(Int64(UInt32(truncatingIfNeeded: try reader.varint())))
    case .int64: return .string(String(Int64(bitPattern: try reader.varint())))
    case .uint64: return .string(String(try reader.varint()))
    case .double: return number(Double(bitPattern: try reader.fixed64()))
    case .float:
      // Converted through a string, so that 0.1 stays 0.1.
      let value = Float(bitPattern: try reader.fixed32())
      return number(Double(value.description) ?? Double(value))
    case .null:
      _ = try reader.varint()
      return .null
    case .enumeration(let enumeration):
      let number = Int32(truncatingIfNeeded: try reader.varint())
      return enumeration.name(number).map { .string($0) } ?? .int(Int64(number))
    case .message(let type):
      var inner = try reader.message()
      return try message(&inner, type, depth: depth + 1)
    }
  }

  /// JSON has no literals for NaN and the infinities.
  private static func number(_ value: Double) -> Dynamic {
    if value.isNaN { return "NaN" }
    if value.isInfinite { return value > 0 ? "Infinity" : "-Infinity" }
    return .double(value)
  }

  private static func any(_ reader: inout ProtobufReader, depth: Int) throws -> Dynamic {
    var address: String?
    var content = ProtobufReader(UnsafeRawBufferPointer(start: nil, count: 0))
    while try reader.next() {
      switch reader.number {
      case 1: address = try reader.string()
      case 2: content = try reader.message()
      default: try reader.skip()
      }
    }
    guard let address else { return [:] }
    let type = try EnvoyMessages.known(address)
    let value = try message(&content, type, depth: depth + 1)
    guard type.form == .fields, case .object(let members) = value else {
      return ["@type": .string(address), "value": value]
    }
    return .object(DynamicObject([("@type", .string(address))] + members.members))
  }

  private static func instant(_ reader: inout ProtobufReader, _ form: MessageForm) throws -> Dynamic {
    var seconds: Int64 = 0
    var nanoseconds: Int32 = 0
    while try reader.next() {
      switch reader.number {
      case 1: seconds = Int64(bitPattern: try reader.varint())
      case 2: nanoseconds = Int32(truncatingIfNeeded: try reader.varint())
      default: try reader.skip()
      }
    }
    let isDuration = form == .duration
    let range = isDuration ? -EnvoyDuration.limit...EnvoyDuration.limit : EnvoyTime.range
    guard range.contains(seconds), nanoseconds.magnitude < 1_000_000_000, isDuration || nanoseconds >= 0 else {
      throw EnvoyMessageError("a time out of range: \(seconds) s and \(nanoseconds) ns")
    }
    if isDuration { return .string(EnvoyDuration(seconds: seconds, nanoseconds: nanoseconds).text) }
    let time = Timestamp(unixSeconds: seconds).description.dropLast()
    return .string(time + EnvoyDuration.fraction(nanoseconds.magnitude) + "Z")
  }
}

extension EnvoyField.Kind {
  /// The default value of an absent field.
  fileprivate var zero: Dynamic {
    switch self {
    case .text, .bytes: ""
    case .flag: false
    case .int64, .uint64: "0"
    case .int32, .uint32, .float, .double: 0
    case .null: .null
    case .enumeration(let enumeration): enumeration.name(0).map { .string($0) } ?? 0
    case .message: [:]
    }
  }
}
