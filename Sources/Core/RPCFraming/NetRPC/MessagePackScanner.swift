import Model

/// Finds the end of MessagePack values without decoding them. Values follow each other without lengths and arrive in pieces:
/// the scanner resumes where it stopped, so that no byte is scanned twice.
package struct MessagePackScanner: Sendable {
  /// Bytes of the value that were scanned or are known to belong to it.
  package private(set) var offset = 0
  /// The number of values that are still to come, on all levels. Their nesting is limited by the decoder.
  private var missing = 1
  private let bytesMax: Int

  /// - Parameter bytesMax: maximum bytes of one value; larger values are rejected before they arrive.
  package init(bytesMax: Int) { self.bytesMax = bytesMax }

  /// Continues scanning where the last call stopped.
  ///
  /// - Parameter bytes: the bytes of the value received so far, from its start.
  /// - Returns: the length of the value if it is complete.
  package mutating func scan(_ bytes: UnsafeRawBufferPointer) throws(MessageFramingError) -> Int? {
    while missing > 0 {
      guard offset < bytes.count, try step(bytes) else { return nil }
    }
    return offset <= bytes.count ? offset : nil
  }

  /// Skips one scalar, or the header of a list or map.
  /// - Returns: false if its length has not arrived yet.
  @inline(__always)
  private mutating func step(_ bytes: UnsafeRawBufferPointer) throws(MessageFramingError) -> Bool {
    let tag = bytes[offset]
    switch tag {
    case 0x00...0x7F, 0xE0...0xFF, 0xC0, 0xC2, 0xC3: try take(1)
    case 0x80...0x8F: try open(Int(tag & 0x0F) * 2, header: 1)
    case 0x90...0x9F: try open(Int(tag & 0x0F), header: 1)
    case 0xA0...0xBF: try take(1 + Int(tag & 0x1F))
    case 0xCC, 0xD0: try take(2)
    case 0xCD, 0xD1: try take(3)
    case 0xCE, 0xD2, 0xCA: try take(5)
    case 0xCF, 0xD3, 0xCB: try take(9)
    case 0xD4...0xD8: try take(2 + (1 << Int(tag - 0xD4)))
    case 0xC4, 0xD9, 0xC7: return try sized(bytes, width: 1, extra: tag == 0xC7 ? 1 : 0)
    case 0xC5, 0xDA, 0xC8: return try sized(bytes, width: 2, extra: tag == 0xC8 ? 1 : 0)
    case 0xC6, 0xDB, 0xC9: return try sized(bytes, width: 4, extra: tag == 0xC9 ? 1 : 0)
    case 0xDC, 0xDE: return try container(bytes, width: 2, perElement: tag == 0xDE ? 2 : 1)
    case 0xDD, 0xDF: return try container(bytes, width: 4, perElement: tag == 0xDF ? 2 : 1)
    default: throw .malformed(byte: tag, offset: offset)
    }
    return true
  }

  private mutating func sized(
    _ bytes: UnsafeRawBufferPointer, width: Int, extra: Int
  ) throws(MessageFramingError) -> Bool {
    guard let count = number(bytes, width: width) else { return false }
    try take(1 + width + extra + count)
    return true
  }

  private mutating func container(
    _ bytes: UnsafeRawBufferPointer, width: Int, perElement: Int
  ) throws(MessageFramingError) -> Bool {
    guard let count = number(bytes, width: width) else { return false }
    try open(count * perElement, header: 1 + width)
    return true
  }

  /// The big-endian number after the tag; at most 32 bits, so that sums cannot overflow.
  private func number(_ bytes: UnsafeRawBufferPointer, width: Int) -> Int? {
    guard bytes.count - offset > width else { return nil }
    return bytes[(offset + 1)...(offset + width)].reduce(0) { $0 << 8 | Int($1) }
  }

  @inline(__always)
  private mutating func take(_ count: Int) throws(MessageFramingError) {
    offset += count
    guard offset <= bytesMax else { throw .tooLarge(limit: bytesMax) }
    missing -= 1
  }

  private mutating func open(_ count: Int, header: Int) throws(MessageFramingError) {
    try take(header)
    missing += count
    // Every value takes at least one byte.
    guard missing <= bytesMax - offset else { throw .tooLarge(limit: bytesMax) }
  }
}

/// Why a stream of messages is unreadable.
package enum MessageFramingError: Error, Equatable, CustomStringConvertible {
  /// An invalid first byte of a value.
  case malformed(byte: UInt8, offset: Int)
  case tooLarge(limit: Int)
  /// The header of a message is invalid.
  case header(MessagePackError)

  package var description: String {
    switch self {
    case .malformed(let byte, let offset): "invalid MessagePack byte \(byte) at offset \(offset)"
    case .tooLarge(let limit): "message exceeds the limit of \(limit) bytes"
    case .header(let error): "malformed header: \(error)"
    }
  }
}
