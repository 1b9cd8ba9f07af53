import Basics
package import NIOCore

/// Splits the data of a call into messages: one byte for the compression flag, four bytes for the length, and the message (gRPC
/// over HTTP/2, "Length-Prefixed-Message").
package struct GRPCMessageDecoder: Sendable {
  private let bytesMax: Int
  private var buffer = ByteBuffer()

  /// - Parameter bytesMax: maximum bytes of one message.
  package init(bytesMax: Int) { self.bytesMax = bytesMax }

  /// Whether there are bytes of an incomplete message.
  package var isWithinMessage: Bool { buffer.readableBytes > 0 }

  package mutating func append(_ bytes: ByteBuffer) {
    if buffer.readableBytes == 0 {
      buffer = bytes
    } else {
      buffer.discardReadBytes()
      buffer.writeImmutableBuffer(bytes)
    }
  }

  /// The next complete message.
  ///
  /// - Throws: the status to end the call with.
  package mutating func next() throws(GRPCStatus) -> ByteBuffer? {
    guard let flag = buffer.getInteger(at: buffer.readerIndex, as: UInt8.self),
      let length = buffer.getInteger(at: buffer.readerIndex + 1, as: UInt32.self)
    else { return nil }
    if flag == 1 { throw GRPCStatus(.unimplemented, "grpc: compressed messages are not supported") }
    if flag != 0 { throw GRPCStatus(.internal, "grpc: received unexpected payload format \(flag)") }
    guard length <= bytesMax else {
      throw GRPCStatus(.resourceExhausted, "grpc: received message larger than max (\(length) vs. \(bytesMax))")
    }
    guard buffer.readableBytes >= 5 + Int(length) else { return nil }
    buffer.moveReaderIndex(forwardBy: 5)
    // A stream may be silent for hours, and must not retain the connection's read buffer meanwhile.
    defer { if buffer.readableBytes == 0 { buffer = ByteBuffer() } }
    return buffer.readSlice(length: Int(length))
  }
}

extension ByteBuffer {
  /// Writes a message with its prefix.
  package mutating func writeGRPCMessage(_ message: some Collection<UInt8>) {
    writeInteger(UInt8(0))
    writeInteger(UInt32(truncatingIfNeeded: message.count))
    writeBytes(message)
  }

  /// A message with its prefix.
  package init(grpcMessage message: some Collection<UInt8>) {
    self.init()
    reserveCapacity(5 + message.count)
    writeGRPCMessage(message)
  }
}

/// Percent-encodes status messages, since headers only allow printable ASCII (gRPC over HTTP/2, "Status-Message").
enum StatusText {
  static func encode(_ text: String) -> String {
    text.utf8.allSatisfy(isPlain) ? text : PercentEncoding.encode(text.utf8, keeping: isPlain)
  }

  /// Invalid escapes are kept unchanged.
  static func decode(_ text: String) -> String {
    guard text.utf8.contains(UInt8(ascii: "%")) else { return text }
    return String(decoding: PercentEncoding.lenientBytes(of: text.utf8), as: UTF8.self)
  }

  private static func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "%") }
}

/// The timeout of a call: at most eight digits and a unit (gRPC over HTTP/2, "Timeout").
enum CallTimeout {
  static func parse(_ text: String) -> TimeAmount? {
    guard let unit = text.last, text.utf8.count <= 9, let count = Int64(text.dropLast()), count >= 0 else { return nil }
    return switch unit {
    case "H": .hours(count)
    case "M": .minutes(count)
    case "S": .seconds(count)
    case "m": .milliseconds(count)
    case "u": .microseconds(count)
    case "n": .nanoseconds(count)
    default: nil
    }
  }
}
