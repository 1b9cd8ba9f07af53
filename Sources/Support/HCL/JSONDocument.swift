import ProconsulCodec

/// Reads JSON into the tree of HCL, with positions. Error texts are those of Consul's JSON reader.
enum JSONDocument {
  static func parse(_ bytes: [UInt8], depthLimit: Int) throws(HCLError) -> HCLObject {
    var (result, builder) = bytes.withUnsafeBytes { memory in
      var parser = JSONParser(memory, TextLimits(depth: depthLimit), builder: TreeBuilder(bytes))
      return (Result { () throws(JSONError) in try parser.document() }, parser.builder)
    }
    let top: HCLValue
    do { top = try result.get() } catch { throw builder.locate(error) }
    switch top.kind {
    case .object(let object): return object
    case .null: return HCLObject(entries: [], position: top.position)
    default: throw HCLError(.notAnObject(found: kindName(top.kind)), at: top.position, language: .json)
    }
  }

  private static func kindName(_ kind: HCLValue.Kind) -> String {
    switch kind {
    case .null: "null"
    case .bool: "a boolean"
    case .int, .double: "a number"
    case .string: "a string"
    case .list: "a list"
    case .object: "an object"
    }
  }
}

private struct TreeBuilder: JSONBuilder {
  private let text: [UInt8]
  /// The offset of the most recent value or key.
  private var offset = 0
  private var position = HCLPosition.start

  init(_ text: [UInt8]) { self.text = text }

  mutating func place(at next: Int) -> HCLPosition {
    for byte in text.dropFirst(offset).prefix(next - offset) {
      if byte == UInt8(ascii: "\n") {
        position.line += 1
        position.column = 1
      } else if !UTF8.isContinuation(byte) {
        position.column += 1
      }
    }
    offset = next
    return position
  }

  func text(_ bytes: UnsafeRawBufferPointer, at place: HCLPosition) -> String { String(decoding: bytes, as: UTF8.self) }

  func scalar(_ value: Dynamic, at place: HCLPosition) -> HCLValue {
    let kind: HCLValue.Kind =
      switch value {
      case .bool(let flag): .bool(flag)
      case .int(let number): .int(number)
      case .uint(let number): .double(Double(number))
      case .double(let number): .double(number)
      case .string(let text): .string(text)
      default: .null
      }
    return HCLValue(kind, at: place)
  }

  func array(_ elements: [HCLValue], at place: HCLPosition) -> HCLValue { HCLValue(.list(elements), at: place) }

  func noMembers() -> [HCLEntry] { [] }

  func add(_ key: String, at place: HCLPosition, _ value: HCLValue, to members: inout [HCLEntry]) {
    members.append(HCLEntry(key: key, value: value, position: place))
  }

  /// If members have the same name, the last one wins (undefined in RFC 8259, section 4, but common practice).
  func object(_ members: [HCLEntry], at place: HCLPosition) -> HCLValue {
    var seen: Set<String> = []
    var object = HCLObject(entries: [], position: place)
    for member in members.reversed() {
      if seen.insert(member.key).inserted { object.entries.append(member) } else { object.overridden.append(member) }
    }
    object.entries.reverse()
    object.overridden.reverse()
    return HCLValue(.object(object), at: place)
  }

  mutating func locate(_ error: JSONError) -> HCLError {
    switch error {
    case .invalidCharacter(let byte, let context, let offset):
      HCLError(.unexpectedCharacter(Self.quoted(byte), context: context), at: place(at: offset), language: .json)
    case .tooDeep(let limit): HCLError(.tooDeep(limit: limit), at: position, language: .json)
    case .outOfRange(let number): HCLError(.malformedNumber(number), at: position, language: .json)
    // With this parser's limits, the last two do not occur.
    case .unexpectedEnd, .tooManyValues:
      HCLError(.unexpectedEnd, at: place(at: text.count), language: .json)
    }
  }

  private static func quoted(_ byte: UInt8) -> String {
    switch byte {
    case UInt8(ascii: "'"): return #"'\''"#
    case UInt8(ascii: "\""): return #"'"'"#
    case UInt8(ascii: "\\"): return #"'\\'"#
    case UInt8(ascii: "\n"): return #"'\n'"#
    case UInt8(ascii: "\t"): return #"'\t'"#
    case UInt8(ascii: "\r"): return #"'\r'"#
    case 0x20...0x7E: return "'\(Character(UnicodeScalar(byte)))'"
    default:
      if byte >= 0xA1, byte != 0xAD { return "'\(Character(UnicodeScalar(byte)))'" }
      return #"'\x"# + String(byte, radix: 16).leftPadded(to: 2) + "'"
    }
  }
}
