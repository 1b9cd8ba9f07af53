/// Why the input is not the expected message.
public enum ProtobufError: Error, Equatable {
  /// The message ends within a value.
  case truncated(offset: Int)
  /// A number of more than 64 bits.
  case overlongNumber(offset: Int)
  /// A field number of 0, or an unknown or deprecated wire type.
  case badTag(offset: Int)
  /// A known field with the wrong wire type.
  case mismatch(number: UInt32, offset: Int)
  /// A string that is not UTF-8.
  case badText(number: UInt32, offset: Int)
  case tooDeep(limit: Int)
}

/// Reads Protocol Buffers messages from a buffer that must outlive it. Unknown fields are skipped.
public struct ProtobufReader {
  private let bytes: UnsafeRawBufferPointer
  /// Where the next value or field begins.
  private(set) var offset: Int
  private let end: Int
  private let depth: Int
  /// The field whose value comes next.
  public private(set) var number: UInt32 = 0
  private var type = ProtobufWireType.varint

  public init(_ bytes: UnsafeRawBufferPointer) {
    self.init(bytes, from: 0, to: bytes.count, depth: 0)
  }

  private init(_ bytes: UnsafeRawBufferPointer, from start: Int, to end: Int, depth: Int) {
    self.bytes = bytes
    offset = start
    self.end = end
    self.depth = depth
  }

  /// Advances to the next field; false at the end of the message.
  public mutating func next() throws(ProtobufError) -> Bool {
    guard offset < end else { return false }
    let start = offset
    let tag = try rawVarint()
    guard let number = UInt32(exactly: tag >> 3), number > 0, number < 1 << 29,
      let type = ProtobufWireType(rawValue: UInt8(tag & 7))
    else { throw .badTag(offset: start) }
    self.number = number
    self.type = type
    return true
  }

  /// Skips the value of the current field.
  public mutating func skip() throws(ProtobufError) {
    switch type {
    case .varint: _ = try rawVarint()
    case .fixed64: _ = try take(8)
    case .fixed32: _ = try take(4)
    case .bytes: _ = try range()
    }
  }

  /// The current field with its tag.
  mutating func field() throws(ProtobufError) -> [UInt8] {
    var writer = ProtobufWriter()
    writer.tag(number, type)
    let start = offset
    try skip()
    return writer.bytes + bytes[start..<offset]
  }

  public mutating func varint() throws(ProtobufError) -> UInt64 {
    try expect(.varint)
    return try rawVarint()
  }

  public mutating func fixed64() throws(ProtobufError) -> UInt64 {
    try expect(.fixed64)
    let place = try take(8)
    return UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self))
  }

  public mutating func fixed32() throws(ProtobufError) -> UInt32 {
    try expect(.fixed32)
    let place = try take(4)
    return UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt32.self))
  }

  public mutating func string() throws(ProtobufError) -> String {
    try expect(.bytes)
    let start = offset
    let range = try range()
    let utf8 = UnsafeRawBufferPointer(rebasing: bytes[range])
    guard let text = WireText.ascii(utf8) ?? String(validating: utf8, as: UTF8.self) else {
      throw .badText(number: number, offset: start)
    }
    return text
  }

  /// The bytes of a field, valid as long as the input buffer.
  public mutating func slice() throws(ProtobufError) -> UnsafeRawBufferPointer {
    try expect(.bytes)
    return UnsafeRawBufferPointer(rebasing: bytes[try range()])
  }

  /// A reader of the message that the current field holds.
  public mutating func message() throws(ProtobufError) -> ProtobufReader {
    try expect(.bytes)
    guard depth < Nesting.messages else { throw .tooDeep(limit: Nesting.messages) }
    let range = try range()
    return ProtobufReader(bytes, from: range.lowerBound, to: range.upperBound, depth: depth + 1)
  }

  /// A reader for the elements of a packed repeated field; nil if the field holds a single value.
  public mutating func packed(_ type: ProtobufWireType) throws(ProtobufError) -> ProtobufReader? {
    guard self.type == .bytes else { return nil }
    let range = try range()
    var numbers = ProtobufReader(bytes, from: range.lowerBound, to: range.upperBound, depth: depth)
    numbers.number = number
    numbers.type = type
    return numbers
  }

  /// Whether nothing is left to read.
  public var isAtEnd: Bool { offset >= end }

  private func expect(_ type: ProtobufWireType) throws(ProtobufError) {
    guard self.type == type else { throw .mismatch(number: number, offset: offset) }
  }

  private mutating func range() throws(ProtobufError) -> Range<Int> {
    let start = offset
    let length = try rawVarint()
    guard let count = Int(exactly: length) else { throw .truncated(offset: start) }
    let first = try take(count)
    return first..<first + count
  }

  /// - Returns: where the bytes begin.
  private mutating func take(_ count: Int) throws(ProtobufError) -> Int {
    guard count >= 0, count <= end - offset else { throw .truncated(offset: offset) }
    defer { offset += count }
    return offset
  }

  private mutating func rawVarint() throws(ProtobufError) -> UInt64 {
    let start = offset
    var value: UInt64 = 0
    var shift: UInt64 = 0
    while true {
      guard offset < end else { throw .truncated(offset: start) }
      let byte = bytes[offset]
      offset += 1
      if shift == 63, byte > 1 { throw .overlongNumber(offset: start) }
      value |= UInt64(byte & 0x7F) << shift
      if byte < 0x80 { return value }
      shift += 7
    }
  }
}
