import Basics

/// Builds the values of a JSON text while it is parsed.
package protocol JSONBuilder {
  associatedtype Value
  /// The members of the object that is being parsed.
  associatedtype Members
  associatedtype Place

  /// Called where a value or a key begins, with offsets that never decrease.
  mutating func place(at offset: Int) -> Place
  /// - Parameter bytes: the unescaped bytes of a string or a key. They need not be valid UTF-8.
  mutating func text(_ bytes: UnsafeRawBufferPointer, at place: Place) -> String
  /// - Parameter value: neither an array nor an object.
  func scalar(_ value: Dynamic, at place: Place) -> Value
  func array(_ elements: [Value], at place: Place) -> Value
  func noMembers() -> Members
  func add(_ key: String, at place: Place, _ value: Value, to members: inout Members)
  func object(_ members: Members, at place: Place) -> Value
}

/// Builds `Dynamic` values, and repairs invalid UTF-8. If members have the same name, the last one wins.
struct DynamicBuilder: JSONBuilder {
  func place(at offset: Int) {}
  func text(_ bytes: UnsafeRawBufferPointer, at place: Void) -> String { String(repairing: bytes) }
  func scalar(_ value: Dynamic, at place: Void) -> Dynamic { value }
  func array(_ elements: [Dynamic], at place: Void) -> Dynamic { .array(elements) }
  func noMembers() -> DynamicObject { DynamicObject() }
  func add(_ key: String, at place: Void, _ value: Dynamic, to members: inout DynamicObject) {
    members.append(key, value)
  }
  func object(_ members: DynamicObject, at place: Void) -> Dynamic { .object(members.lastOfEachName) }
}

extension JSONParser<DynamicBuilder> {
  init(_ text: UnsafeRawBufferPointer, _ limits: TextLimits) { self.init(text, limits, builder: DynamicBuilder()) }
}

/// Reads one JSON text (RFC 8259).
package struct JSONParser<Builder: JSONBuilder> {
  package private(set) var builder: Builder
  private let text: UnsafeRawBufferPointer
  private let limits: TextLimits
  private var index = 0
  private var depth = 0
  private var values = 0

  package init(_ text: UnsafeRawBufferPointer, _ limits: TextLimits, builder: Builder) {
    self.text = text
    self.limits = limits
    self.builder = builder
  }

  /// Parses a document that consists of exactly one value.
  package mutating func document() throws(JSONError) -> Builder.Value {
    let result = try value()
    skipSpace()
    if index < text.count {
      throw .invalidCharacter(text[index], context: "after top-level value", offset: index)
    }
    return result
  }

  /// Reads the first value and ignores what follows, as a stream decoder does.
  mutating func first() throws(JSONError) -> Builder.Value { try value() }

  private mutating func value() throws(JSONError) -> Builder.Value {
    skipSpace()
    guard index < text.count else { throw .unexpectedEnd }
    values += 1
    guard values <= limits.values else { throw .tooManyValues(limit: limits.values) }
    let place = builder.place(at: index)
    switch text[index] {
    case UInt8(ascii: "{"): return try object(at: place)
    case UInt8(ascii: "["): return try array(at: place)
    default:
      let value = try scalar(at: place)
      return builder.scalar(value, at: place)
    }
  }

  private mutating func scalar(at place: Builder.Place) throws(JSONError) -> Dynamic {
    switch text[index] {
    case UInt8(ascii: "\""): return .string(try string(at: place))
    case UInt8(ascii: "t"): return try literal("true", .bool(true))
    case UInt8(ascii: "f"): return try literal("false", .bool(false))
    case UInt8(ascii: "n"): return try literal("null", .null)
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return try number()
    default: throw unexpected("looking for beginning of value")
    }
  }

  private func unexpected(_ context: String) -> JSONError {
    index < text.count ? .invalidCharacter(text[index], context: context, offset: index) : .unexpectedEnd
  }

  /// Consumes an opening bracket or brace.
  private mutating func descend() throws(JSONError) {
    depth += 1
    guard depth <= limits.depth else { throw .tooDeep(limit: limits.depth) }
    index += 1
    skipSpace()
  }

  private mutating func object(at place: Builder.Place) throws(JSONError) -> Builder.Value {
    try descend()
    defer { depth -= 1 }
    var members = builder.noMembers()
    if take(UInt8(ascii: "}")) { return builder.object(members, at: place) }
    while true {
      skipSpace()
      guard peek == UInt8(ascii: "\"") else { throw unexpected("looking for beginning of object key string") }
      let keyPlace = builder.place(at: index)
      let key = try string(at: keyPlace)
      skipSpace()
      guard take(UInt8(ascii: ":")) else { throw unexpected("after object key") }
      let member = try value()
      builder.add(key, at: keyPlace, member, to: &members)
      skipSpace()
      if take(UInt8(ascii: ",")) { continue }
      if take(UInt8(ascii: "}")) { return builder.object(members, at: place) }
      throw unexpected("after object key:value pair")
    }
  }

  private mutating func array(at place: Builder.Place) throws(JSONError) -> Builder.Value {
    try descend()
    defer { depth -= 1 }
    var elements: [Builder.Value] = []
    if take(UInt8(ascii: "]")) { return builder.array(elements, at: place) }
    while true {
      elements.append(try value())
      skipSpace()
      if take(UInt8(ascii: ",")) { continue }
      if take(UInt8(ascii: "]")) { return builder.array(elements, at: place) }
      throw unexpected("after array element")
    }
  }

  private var peek: UInt8? { index < text.count ? text[index] : nil }

  private mutating func take(_ byte: UInt8) -> Bool {
    guard peek == byte else { return false }
    index += 1
    return true
  }

  private mutating func skipSpace() {
    while index < text.count {
      switch text[index] {
      case 0x20, 0x0A, 0x0D, 0x09: index += 1
      default: return
      }
    }
  }

  private mutating func literal(_ word: StaticString, _ value: Dynamic) throws(JSONError) -> Dynamic {
    for offset in 0..<word.utf8CodeUnitCount {
      guard peek == word.utf8Start[offset] else {
        throw unexpected(
          "in literal \(word) (expecting '\(Character(UnicodeScalar(word.utf8Start[offset])))')")
      }
      index += 1
    }
    return value
  }

  private mutating func number() throws(JSONError) -> Dynamic {
    let start = index
    var isInteger = true
    _ = take(UInt8(ascii: "-"))
    if take(UInt8(ascii: "0")) {
    } else if !digits() {
      throw unexpected("in numeric literal")
    }
    if take(UInt8(ascii: ".")) {
      isInteger = false
      guard digits() else { throw unexpected("after decimal point in numeric literal") }
    }
    if take(UInt8(ascii: "e")) || take(UInt8(ascii: "E")) {
      isInteger = false
      _ = take(UInt8(ascii: "+")) || take(UInt8(ascii: "-"))
      guard digits() else { throw unexpected("in exponent of numeric literal") }
    }
    let digits = String(decoding: text[start..<index], as: UTF8.self)
    if isInteger {
      if let int = Int64(digits) { return .int(int) }
      if let uint = UInt64(digits) { return .uint(uint) }
    }
    guard let value = Double(digits), value.isFinite else { throw .outOfRange(number: String(digits)) }
    return .double(value)
  }

  private mutating func digits() -> Bool {
    let start = index
    while let byte = peek, byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") { index += 1 }
    return index > start
  }

  private mutating func string(at place: Builder.Place) throws(JSONError) -> String {
    index += 1
    let start = index
    while index < text.count {
      let byte = text[index]
      if byte == UInt8(ascii: "\"") {
        defer { index += 1 }
        return builder.text(UnsafeRawBufferPointer(rebasing: text[start..<index]), at: place)
      }
      if byte == UInt8(ascii: "\\") { return try escapedString(from: start, at: place) }
      if byte < 0x20 { throw unexpected("in string literal") }
      index += 1
    }
    throw .unexpectedEnd
  }

  private mutating func escapedString(from start: Int, at place: Builder.Place) throws(JSONError) -> String {
    var bytes = Array(text[start..<index])
    while index < text.count {
      let byte = text[index]
      index += 1
      switch byte {
      case UInt8(ascii: "\""): return bytes.withUnsafeBytes { builder.text($0, at: place) }
      case UInt8(ascii: "\\"): try escape(&bytes)
      case 0..<0x20:
        index -= 1
        throw unexpected("in string literal")
      default: bytes.append(byte)
      }
    }
    throw .unexpectedEnd
  }

  private mutating func escape(_ bytes: inout [UInt8]) throws(JSONError) {
    guard let byte = peek else { throw .unexpectedEnd }
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): bytes.append(byte)
    case UInt8(ascii: "n"): bytes.append(0x0A)
    case UInt8(ascii: "r"): bytes.append(0x0D)
    case UInt8(ascii: "t"): bytes.append(0x09)
    case UInt8(ascii: "b"): bytes.append(0x08)
    case UInt8(ascii: "f"): bytes.append(0x0C)
    case UInt8(ascii: "u"):
      index += 1
      let scalar = try unicodeEscape()
      bytes.append(contentsOf: Array(String(Character(scalar)).utf8))
      return
    default: throw unexpected("in string escape code")
    }
    index += 1
  }

  /// The digits after `\u`; a surrogate pair is one scalar, a lone surrogate the replacement character.
  private mutating func unicodeEscape() throws(JSONError) -> UnicodeScalar {
    let first = try hex4()
    if first >= 0xD800, first < 0xDC00 {
      let mark = index
      if take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")) {
        let second = try hex4()
        if second >= 0xDC00, second < 0xE000 {
          return UnicodeScalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00)) ?? "\u{FFFD}"
        }
      }
      index = mark
    }
    return UnicodeScalar(first) ?? "\u{FFFD}"
  }

  private mutating func hex4() throws(JSONError) -> UInt32 {
    var result: UInt32 = 0
    for _ in 0..<4 {
      guard let byte = peek else { throw .unexpectedEnd }
      guard let digit = Hexadecimal.value(byte) else { throw unexpected("in \\u hexadecimal character escape") }
      result = result << 4 | UInt32(digit)
      index += 1
    }
    return result
  }
}
