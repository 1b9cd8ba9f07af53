import Basics
import ProconsulSystem

/// Why the input is not the expected MessagePack value.
public enum MessagePackError: Error, Equatable, CustomStringConvertible {
  /// The input ends within the value.
  case incomplete
  case mismatch(expected: String, found: UInt8, offset: Int)
  /// An integer outside the range of its field.
  case outOfRange(offset: Int)
  case tooDeep(limit: Int)
  /// An element count that exceeds the remaining input.
  case impossibleCount(Int, offset: Int)
  /// A config entry of a kind unknown to this release.
  case unknownKind(String)
  /// Thrown only if the reader is asked to reject unknown fields.
  case unknownField(UnknownField)

  public var description: String {
    switch self {
    case .incomplete: "it ends too early"
    case .mismatch(let expected, let found, let offset):
      "\(expected) expected at byte \(offset), found 0x\(String(found, radix: 16).leftPadded(to: 2))"
    case .outOfRange(let offset): "the integer at byte \(offset) is out of range"
    case .tooDeep(let limit): "lists and maps nest deeper than \(limit) levels"
    case .unknownKind(let kind): "no config entry has kind \(kind.goQuoted)"
    case .unknownField(let field): "\(field): this release cannot take over what another one means by it"
    case .impossibleCount(let count, let offset): "no room for \(count) elements at byte \(offset)"
    }
  }
}

/// Reads all MessagePack profiles of wire/messagepack.md from a buffer that must outlive it. It never reads past the
/// value that it returns, so `offset` is the start of the next one.
public struct MessagePackReader {
  private let bytes: UnsafeRawBufferPointer
  /// The maximum nesting of lists and maps.
  private let depthLimit: Int
  public private(set) var offset = 0
  private var depth = 0
  /// The first unknown field that was skipped although it may matter.
  public private(set) var unknownField: UnknownField?
  /// The first field with `FieldOptions.optIn` that had a value.
  public private(set) var optInField: UnknownField?
  /// If false, a field with `FieldOptions.optIn` is also reported as `unknownField`.
  public var acceptsOptInFields = false

  public init(_ bytes: UnsafeRawBufferPointer, depthLimit: Int = Nesting.readable) {
    self.bytes = bytes
    self.depthLimit = depthLimit
  }

  public var isAtEnd: Bool { offset >= bytes.count }

  package func mismatch(_ expected: String) -> MessagePackError {
    .mismatch(expected: expected, found: offset < bytes.count ? bytes[offset] : 0, offset: offset)
  }

  /// Runs `read` one level deeper.
  package mutating func nested(
    _ read: (inout MessagePackReader) throws(MessagePackError) -> Void
  ) throws(MessagePackError) {
    depth += 1
    guard depth <= depthLimit else { throw .tooDeep(limit: depthLimit) }
    defer { depth -= 1 }
    try read(&self)
  }

  @inline(__always)
  private func peek() throws(MessagePackError) -> UInt8 {
    guard offset < bytes.count else { throw .incomplete }
    return bytes[offset]
  }

  private mutating func fixed<T: FixedWidthInteger>(_ type: T.Type) throws(MessagePackError) -> T {
    let size = MemoryLayout<T>.size
    guard bytes.count - offset >= size else { throw .incomplete }
    let value = T(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: T.self))
    offset += size
    return value
  }

  /// Skips a nil and tells whether there was one.
  public mutating func skipNull() throws(MessagePackError) -> Bool {
    guard try peek() == 0xC0 else { return false }
    offset += 1
    return true
  }

  /// Skips the next value if it is encoded as `value`, and tells whether it was.
  mutating func skip(exactly value: UnsafeRawBufferPointer) -> Bool {
    guard bytes.count - offset >= value.count, let own = bytes.baseAddress, let other = value.baseAddress,
      Platform.areEqual(own + offset, other, count: value.count)
    else { return false }
    offset += value.count
    return true
  }

  public mutating func bool() throws(MessagePackError) -> Bool {
    let byte = try peek()
    switch byte {
    case 0xC3, 0x01:
      offset += 1
      return true
    case 0xC2, 0xC0, 0x00:
      offset += 1
      return false
    default: throw mismatch("bool")
    }
  }

  public mutating func integer<T: FixedWidthInteger>() throws(MessagePackError) -> T {
    let start = offset
    let byte = try peek()
    offset += 1
    let value: T?
    switch byte {
    case 0x00...0x7F: value = T(exactly: byte)
    case 0xE0...0xFF: value = T(exactly: Int8(bitPattern: byte))
    case 0xCC: value = T(exactly: try fixed(UInt8.self))
    case 0xCD: value = T(exactly: try fixed(UInt16.self))
    case 0xCE: value = T(exactly: try fixed(UInt32.self))
    case 0xCF: value = T(exactly: try fixed(UInt64.self))
    case 0xD0: value = T(exactly: try fixed(Int8.self))
    case 0xD1: value = T(exactly: try fixed(Int16.self))
    case 0xD2: value = T(exactly: try fixed(Int32.self))
    case 0xD3: value = T(exactly: try fixed(Int64.self))
    case 0xC0: value = 0
    default:
      offset = start
      throw mismatch("integer")
    }
    guard let value else { throw .outOfRange(offset: start) }
    return value
  }

  public mutating func double() throws(MessagePackError) -> Double {
    switch try peek() {
    case 0xCB:
      offset += 1
      return Double(bitPattern: try fixed(UInt64.self))
    case 0xCA:
      offset += 1
      return Double(Float(bitPattern: try fixed(UInt32.self)))
    default:
      let value: Int64 = try integer()
      return Double(value)
    }
  }

  /// The content of a string of any family, in place; empty for nil.
  public mutating func rawString() throws(MessagePackError) -> UnsafeRawBufferPointer {
    try raw(allowsBinary: true)
  }

  /// The fast path covers all field names and most strings, whose length is in their first byte.
  @inline(__always)
  private mutating func raw(allowsBinary: Bool) throws(MessagePackError) -> UnsafeRawBufferPointer {
    let byte = try peek()
    let count = Int(byte & 0x1F)
    guard byte & 0xE0 == 0xA0, count < bytes.count - offset else {
      return try rawOfAnyFormat(allowsBinary: allowsBinary)
    }
    defer { offset += 1 + count }
    return UnsafeRawBufferPointer(start: bytes.baseAddress?.advanced(by: offset + 1), count: count)
  }

  private mutating func rawOfAnyFormat(allowsBinary: Bool) throws(MessagePackError) -> UnsafeRawBufferPointer {
    let start = offset
    let byte = try peek()
    offset += 1
    let count: Int
    switch byte {
    case 0xA0...0xBF: count = Int(byte & 0x1F)
    case 0xD9: count = Int(try fixed(UInt8.self))
    case 0xDA: count = Int(try fixed(UInt16.self))
    case 0xDB: count = Int(try fixed(UInt32.self))
    case 0xC4 where allowsBinary: count = Int(try fixed(UInt8.self))
    case 0xC5 where allowsBinary: count = Int(try fixed(UInt16.self))
    case 0xC6 where allowsBinary: count = Int(try fixed(UInt32.self))
    case 0xC0: count = 0
    default:
      offset = start
      throw mismatch("string")
    }
    guard bytes.count - offset >= count else { throw .incomplete }
    defer { offset += count }
    return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
  }

  /// Reads a value that is encoded inside a string. The string is complete, so a truncated value is an error that more
  /// input cannot fix.
  package mutating func wrapped<Value>(
    _ read: (inout MessagePackReader) throws(MessagePackError) -> Value
  ) throws(MessagePackError) -> Value {
    let start = offset
    var inner = MessagePackReader(try rawString(), depthLimit: depthLimit)
    inner.depth = depth
    inner.acceptsOptInFields = acceptsOptInFields
    do throws(MessagePackError) {
      defer {
        unknownField = unknownField ?? inner.unknownField
        optInField = optInField ?? inner.optInField
      }
      return try read(&inner)
    } catch {
      switch error {
      case .incomplete, .impossibleCount:
        throw .mismatch(expected: "string with a whole value", found: bytes[start], offset: start)
      default: throw error
      }
    }
  }

  public mutating func string() throws(MessagePackError) -> String {
    let bytes = try raw(allowsBinary: false)
    return bytes.isEmpty ? "" : String(wire: bytes)
  }

  public mutating func binary() throws(MessagePackError) -> [UInt8] {
    if let count = try arrayOfSmallIntegers() {
      var result: [UInt8] = []
      for _ in 0..<count { result.append(try integer()) }
      return result
    }
    return Array(try raw(allowsBinary: true))
  }

  private mutating func arrayOfSmallIntegers() throws(MessagePackError) -> Int? {
    let byte = try peek()
    guard byte & 0xF0 == 0x90 || byte == 0xDC || byte == 0xDD else { return nil }
    return try arrayHeader()
  }

  /// The number of elements that follow, or nil for a nil.
  public mutating func arrayHeader() throws(MessagePackError) -> Int? {
    try header(fixed: 0x90, small: 0xDC, large: 0xDD, "array", bytesPerElement: 1)
  }

  /// The number of key-value pairs that follow, or nil for a nil.
  public mutating func mapHeader() throws(MessagePackError) -> Int? {
    try header(fixed: 0x80, small: 0xDE, large: 0xDF, "map", bytesPerElement: 2)
  }

  private mutating func header(
    fixed mark: UInt8, small: UInt8, large: UInt8, _ expected: String, bytesPerElement: Int
  ) throws(MessagePackError) -> Int? {
    let start = offset
    let byte = try peek()
    offset += 1
    let count: Int
    switch byte {
    case mark...(mark | 0x0F): count = Int(byte & 0x0F)
    case small: count = Int(try fixed(UInt16.self))
    case large: count = Int(try fixed(UInt32.self))
    case 0xC0: return nil
    default:
      offset = start
      throw mismatch(expected)
    }
    guard count * bytesPerElement <= bytes.count - offset else { throw .impossibleCount(count, offset: start) }
    return count
  }

  /// Skips one value of any type.
  public mutating func skip() throws(MessagePackError) {
    let byte = try peek()
    switch byte {
    case 0x80...0x8F, 0xDE, 0xDF:
      guard let count = try mapHeader() else { return }
      try nested { (reader) throws(MessagePackError) in
        for _ in 0..<count * 2 { try reader.skip() }
      }
    case 0x90...0x9F, 0xDC, 0xDD:
      guard let count = try arrayHeader() else { return }
      try nested { (reader) throws(MessagePackError) in
        for _ in 0..<count { try reader.skip() }
      }
    case 0xA0...0xBF, 0xC4...0xC6, 0xD9...0xDB: _ = try raw(allowsBinary: true)
    case 0xC7, 0xC8, 0xC9, 0xD4...0xD8: try skipExtension(byte)
    case 0xCA, 0xCB: _ = try double()
    case 0xC0, 0xC2, 0xC3: offset += 1
    case 0xC1: throw mismatch("value")
    default: try skipInteger(byte)
    }
  }

  private mutating func skipInteger(_ byte: UInt8) throws(MessagePackError) {
    let size =
      switch byte {
      case 0xCC, 0xD0: 1
      case 0xCD, 0xD1: 2
      case 0xCE, 0xD2: 4
      case 0xCF, 0xD3: 8
      default: 0
      }
    guard bytes.count - offset >= size + 1 else { throw .incomplete }
    offset += size + 1
  }

  private mutating func skipExtension(_ byte: UInt8) throws(MessagePackError) {
    offset += 1
    let size: Int
    switch byte {
    case 0xC7: size = Int(try fixed(UInt8.self))
    case 0xC8: size = Int(try fixed(UInt16.self))
    case 0xC9: size = Int(try fixed(UInt32.self))
    default: size = 1 << Int(byte - 0xD4)
    }
    guard bytes.count - offset >= size + 1 else { throw .incomplete }
    offset += size + 1
  }

  /// Reads one value of any type. Map keys that are not strings are converted to JSON.
  public mutating func dynamic() throws(MessagePackError) -> Dynamic {
    let byte = try peek()
    switch byte {
    case 0xC0:
      offset += 1
      return .null
    case 0xC2, 0xC3: return .bool(try bool())
    case 0xCA, 0xCB:
      let number = try double()
      // The other formats cannot represent infinity or NaN.
      return number.isFinite ? .double(number) : .null
    case 0xCF:
      let value: UInt64 = try integer()
      return Int64(exactly: value).map { .int($0) } ?? .uint(value)
    case 0x00...0x7F, 0xE0...0xFF, 0xCC...0xCE, 0xD0...0xD3: return .int(try integer())
    case 0xA0...0xBF, 0xD9...0xDB, 0xC4...0xC6: return .string(String(wire: try rawString()))
    case 0x90...0x9F, 0xDC, 0xDD: return try dynamicArray()
    case 0x80...0x8F, 0xDE, 0xDF: return try dynamicObject()
    default: throw mismatch("value")
    }
  }

  private mutating func dynamicArray() throws(MessagePackError) -> Dynamic {
    var elements: [Dynamic] = []
    let count = try arrayHeader() ?? 0
    try nested { (reader) throws(MessagePackError) in
      for _ in 0..<count { elements.append(try reader.dynamic()) }
    }
    return .array(elements)
  }

  private mutating func dynamicObject() throws(MessagePackError) -> Dynamic {
    var members = DynamicObject()
    let count = try mapHeader() ?? 0
    try nested { (reader) throws(MessagePackError) in
      for _ in 0..<count {
        members.append(try reader.dynamicKey(), try reader.dynamic())
      }
    }
    return .object(members.lastOfEachName)
  }

  /// Lists and maps are rejected as keys: as JSON inside JSON, they would double in size with every level.
  private mutating func dynamicKey() throws(MessagePackError) -> String {
    let isContainer =
      switch try peek() {
      case 0x80...0x9F, 0xDC...0xDF: true
      default: false
      }
    if isContainer { throw mismatch("map key") }
    let key = try dynamic()
    return key.string ?? key.json
  }
}

// MARK: Unknown fields

extension MessagePackReader {
  /// Reads a value that will be stored or forwarded.
  ///
  /// - Throws: also `unknownField`, if a part of the value would be lost.
  public mutating func whole<Value>(
    _ read: (inout MessagePackReader) throws(MessagePackError) -> Value
  ) throws(MessagePackError) -> Value {
    let earlier = unknownField.take()
    defer { unknownField = earlier }
    let value = try read(&self)
    if let unknownField { throw .unknownField(unknownField) }
    return value
  }

  mutating func noteOptInField(_ key: UnsafeRawBufferPointer, of record: String) {
    guard optInField == nil else { return }
    optInField = UnknownField(String(decoding: key, as: UTF8.self), of: record)
    if !acceptsOptInFields { unknownField = unknownField ?? optInField }
  }

  /// Skips the value of a field unknown to `record`, and records the field unless nothing is lost.
  package mutating func skipField(_ key: UnsafeRawBufferPointer, of record: String) throws(MessagePackError) {
    var value = self
    try skip()
    guard unknownField == nil else { return }
    let field = UnknownField(String(decoding: key.prefix(UnknownField.nameBytesMax), as: UTF8.self), of: record)
    if field.isDispensable(value) { return }
    if (try? value.readsZero()) != true { unknownField = field }
  }

  /// Whether the next value is Go's encoding of an unset field. Only then is it consumed entirely.
  private mutating func readsZero() throws(MessagePackError) -> Bool {
    switch try peek() {
    case 0x80...0x8F, 0xDE, 0xDF:
      // A struct is encoded with all of its fields, set or not.
      let count = try mapHeader() ?? 0
      for _ in 0..<count {
        try skip()
        guard try readsZero() else { return false }
      }
      return true
    case 0x90...0x9F, 0xDC, 0xDD: return try arrayHeader() == 0
    case 0xA0...0xBF, 0xC4...0xC6, 0xD9...0xDB:
      let text = try rawString()
      return text.isEmpty || text.elementsEqual(Self.unsetTime)
    case 0xC2, 0xC3: return try !bool()
    default: return try double() == 0
    }
  }

  private static let unsetTime: [UInt8] = [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF]
}
