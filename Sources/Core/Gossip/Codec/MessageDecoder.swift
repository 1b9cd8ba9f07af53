import Model

/// Decodes the messages of a packet without label, encryption and checksum.
///
/// An invalid part does not affect the others: its error is reported along with them.
package struct MessageDecoder {
  /// Limit for nested compound and compressed messages.
  private static let depthMax = 4
  /// Maximum decompressed size of a packet.
  private static let inflatedMax = 1 << 20

  package private(set) var messages: [SwimMessage] = []
  private(set) var problems: [GossipError] = []

  package init(_ bytes: [UInt8]) {
    bytes.withUnsafeBytes { bytes in
      do throws(GossipError) {
        try message(bytes, depth: 0)
      } catch {
        problems.append(error)
      }
    }
  }

  private mutating func message(_ bytes: UnsafeRawBufferPointer, depth: Int) throws(GossipError) {
    guard depth < Self.depthMax else { throw .tooDeep(limit: Self.depthMax) }
    guard let first = bytes.first else { throw .truncated(part: "message") }
    guard let type = MessageType(rawValue: first) else { throw .unknownType(first) }
    let body = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
    switch type {
    case .ping: messages.append(.ping(try Self.record(body)))
    case .indirectPing: messages.append(.indirectPing(try Self.record(body)))
    case .ack: messages.append(.ack(try Self.record(body)))
    case .nack: messages.append(.nack(try Self.record(body)))
    case .suspect: messages.append(.suspect(try Self.record(body)))
    case .alive: messages.append(.alive(try Self.record(body)))
    case .dead: messages.append(.dead(try Self.record(body)))
    case .user: messages.append(.user(Array(body)))
    case .compound: try compound(body, depth: depth)
    case .compress:
      let inflated = try Self.decompress(body, limit: Self.inflatedMax)
      try inflated.withBytes { (bytes) throws(GossipError) in try message(bytes, depth: depth + 1) }
    case .pushPull, .encrypt, .hasChecksum, .error, .hasLabel: throw .unexpectedType(first)
    }
  }

  /// `count` lengths of two bytes, then the parts. In a truncated message, the complete parts are used.
  private mutating func compound(_ body: UnsafeRawBufferPointer, depth: Int) throws(GossipError) {
    guard let count = body.first.map(Int.init), body.count > count * 2 else {
      throw .truncated(part: "compound message")
    }
    var offset = 1 + count * 2
    for index in 0..<count {
      let length = Int(body[1 + index * 2]) << 8 | Int(body[2 + index * 2])
      guard body.count - offset >= length else { throw .truncated(part: "compound message") }
      do throws(GossipError) {
        try message(UnsafeRawBufferPointer(rebasing: body[offset..<offset + length]), depth: depth + 1)
      } catch {
        problems.append(error)
      }
      offset += length
    }
  }

  static func record<R: Record>(_ body: UnsafeRawBufferPointer) throws(GossipError) -> R {
    var reader = MessagePackReader(body)
    return try record(&reader)
  }

  static func record<R: Record>(_ reader: inout MessagePackReader) throws(GossipError) -> R {
    do throws(MessagePackError) {
      return try R(from: &reader)
    } catch {
      throw .malformed(message: R.schema.name, error)
    }
  }

  static func decompress(_ body: UnsafeRawBufferPointer, limit: Int) throws(GossipError) -> [UInt8] {
    let compressed: Compressed = try record(body)
    guard compressed.algorithm == Compressed.lzw else { throw .unknownCompression(compressed.algorithm) }
    return try compressed.content.bytes.withBytes { (bytes) throws(GossipError) in
      try LZW.decompress(bytes, limit: limit)
    }
  }
}

/// Joins messages into one.
package enum CompoundMessage {
  static let partsMax = 255
  /// Bytes added per compound message, and per part.
  package static let overhead = 2

  /// - Precondition: at most 255 parts below 64 KiB each; longer ones do not fit into a datagram anyway.
  static func encode(_ parts: [[UInt8]]) -> [UInt8] {
    var bytes: [UInt8] = [MessageType.compound.rawValue, UInt8(clamping: parts.count)]
    for part in parts {
      let length = UInt16(clamping: part.count)
      bytes.append(UInt8(length >> 8))
      bytes.append(UInt8(truncatingIfNeeded: length))
    }
    for part in parts { bytes += part }
    return bytes
  }

  /// A single message unchanged, several in compound messages of at most 255 parts.
  package static func packets(_ messages: [[UInt8]]) -> [[UInt8]] {
    if messages.count == 1 { return messages }
    return stride(from: 0, to: messages.count, by: partsMax).map {
      encode(Array(messages[$0..<min($0 + partsMax, messages.count)]))
    }
  }
}
