/// How a field's value is delimited (Protocol Buffers, "Encoding": wire types). Groups are deprecated and not supported.
public enum ProtobufWireType: UInt8, Sendable {
  case varint = 0
  case fixed64 = 1
  case bytes = 2
  case fixed32 = 5
}

/// Writes Protocol Buffers messages.
public struct ProtobufWriter {
  public private(set) var bytes: [UInt8] = []

  public init() {}

  public mutating func tag(_ number: UInt32, _ type: ProtobufWireType) {
    varint(UInt64(number) << 3 | UInt64(type.rawValue))
  }

  public mutating func varint(_ value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(truncatingIfNeeded: rest))
  }

  /// Writes a varint field, even if it is zero.
  public mutating func varint(_ number: UInt32, _ value: UInt64) {
    tag(number, .varint)
    varint(value)
  }

  public mutating func fixed64(_ number: UInt32, _ value: UInt64) {
    tag(number, .fixed64)
    fixed(value)
  }

  /// Writes a fixed-width number.
  public mutating func fixed(_ value: some FixedWidthInteger) {
    withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
  }

  /// Writes a string field, even if it is empty.
  public mutating func string(_ number: UInt32, _ value: String) {
    tag(number, .bytes)
    varint(UInt64(value.utf8.count))
    bytes.append(contentsOf: value.utf8)
  }

  /// Writes a field whose value is already encoded.
  public mutating func encoded(_ number: UInt32, _ value: some Collection<UInt8>) {
    tag(number, .bytes)
    varint(UInt64(value.count))
    bytes.append(contentsOf: value)
  }

  /// Appends fields that are encoded together with their tags.
  mutating func fields(_ encoded: [UInt8]) { bytes += encoded }

  /// Writes a message field, even if it is empty.
  public mutating func message(_ number: UInt32, _ body: (inout ProtobufWriter) -> Void) {
    let place = begin(number)
    body(&self)
    end(place)
  }

  /// Begins a field whose value is all that is written until `end`.
  ///
  /// - Returns: what `end` needs.
  public mutating func begin(_ number: UInt32) -> Int {
    tag(number, .bytes)
    // Nearly all messages are shorter than 128 bytes, so that their length takes one byte.
    bytes.append(0)
    return bytes.count - 1
  }

  public mutating func end(_ place: Int) {
    let length = bytes.count - place - 1
    if length < 0x80 {
      bytes[place] = UInt8(length)
    } else {
      var prefix = ProtobufWriter()
      prefix.varint(UInt64(length))
      bytes.replaceSubrange(place...place, with: prefix.bytes)
    }
  }

  /// Discards everything after the first `count` bytes.
  public mutating func cut(to count: Int) { bytes.removeLast(bytes.count - count) }
}
