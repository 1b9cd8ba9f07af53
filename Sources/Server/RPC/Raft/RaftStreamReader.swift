import Model
import NIOCore
import ProconsulRPCFraming

/// Splits the input of a Raft connection into bytes, MessagePack values and raw content.
struct RaftStreamReader {
  /// Limit of one request in bytes: many entries with values of maximum size.
  static let valueBytesMax = 1 << 30

  private var received = ByteBuffer()
  private var scanner = MessagePackScanner(bytesMax: valueBytesMax)

  mutating func append(_ bytes: ByteBuffer) {
    if received.readableBytes == 0 {
      received = bytes
    } else {
      received.discardReadBytes()
      received.writeImmutableBuffer(bytes)
    }
  }

  mutating func byte() -> UInt8? { received.readInteger() }

  /// The next value, once it is complete.
  mutating func value() throws(MessageFramingError) -> ByteBuffer? {
    let length = try received.withUnsafeReadableBytes { (bytes) throws(MessageFramingError) in try scanner.scan(bytes) }
    guard let length else { return nil }
    scanner = MessagePackScanner(bytesMax: Self.valueBytesMax)
    return received.readSlice(length: length)
  }

  /// Up to `limit` of the available bytes; nil if there are none.
  mutating func content(_ limit: Int64) -> ByteBuffer? {
    guard received.readableBytes > 0, limit > 0 else { return nil }
    return received.readSlice(length: Int(min(limit, Int64(received.readableBytes))))
  }
}
