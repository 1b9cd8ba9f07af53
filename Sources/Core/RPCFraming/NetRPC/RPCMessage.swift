import Basics
import Model
import NIOCore

/// The header before the body of a request (wire/rpc.md, section 4).
package struct RPCRequestHeader: Record {
  /// Chosen by the caller, repeated in the response.
  package var sequence: UInt64 = 0
  /// Such as `KVS.Get`.
  package var method = ""
  /// The caller's span, as in W3C Trace Context. Consul ignores it.
  package var traceParent = ""

  package init() {}
  package init(sequence: UInt64, method: String) {
    self.sequence = sequence
    self.method = method
  }

  package static let schema = Schema<RPCRequestHeader>("rpc.Request") {
    $0.field("ServiceMethod", \.method)
    $0.field("Seq", \.sequence)
    $0.field("TraceParent", \.traceParent, .omitEmptyOnWire)
  }
}

/// The header before the body of a response.
package struct RPCResponseHeader: Record {
  package var sequence: UInt64 = 0
  package var method = ""
  /// "" for success. A body follows in either case.
  package var error = ""

  package init() {}
  package init(sequence: UInt64, method: String, error: String = "") {
    self.sequence = sequence
    self.method = method
    self.error = error
  }

  package static let schema = Schema<RPCResponseHeader>("rpc.Response") {
    $0.field("ServiceMethod", \.method)
    $0.field("Seq", \.sequence)
    $0.field("Error", \.error)
  }
}

/// Empty bodies.
package enum RPCBody {
  /// The body of calls without an argument, and of responses without a result: an empty map.
  package static let empty: [UInt8] = [0x80]
}

extension ByteBuffer {
  /// Writes a message: its header, then its encoded body.
  package mutating func writeRPCMessage(_ header: some Record, body: some Collection<UInt8>) {
    writeBytes(header.messagePack)
    writeBytes(body)
  }

  package mutating func writeRPCMessage(_ header: some Record, body: ByteBuffer) {
    writeBytes(header.messagePack)
    writeImmutableBuffer(body)
  }
}

/// Splits the bytes of one net/rpc session into messages.
package struct RPCMessageDecoder<Header: Record>: Sendable {
  package struct Message: Sendable {
    package var header: Header
    /// One MessagePack value.
    package var body: ByteBuffer
  }

  private let headerBytesMax: Int
  private let bodyBytesMax: Int
  private var received = ByteBuffer()
  private var scanner: MessagePackScanner
  /// The header of the message whose body has not arrived yet.
  private var header: Header?

  /// - Parameters:
  ///   - headerBytesMax: maximum bytes of one header; that of a response includes the text of its error.
  ///   - bodyBytesMax: maximum bytes of one body.
  package init(headerBytesMax: Int = 64 << 10, bodyBytesMax: Int) {
    self.headerBytesMax = headerBytesMax
    self.bodyBytesMax = bodyBytesMax
    scanner = MessagePackScanner(bytesMax: headerBytesMax)
  }

  /// Whether a message has begun and is not complete.
  package var isInsideMessage: Bool { header != nil || received.readableBytes > 0 }

  package mutating func append(_ bytes: ByteBuffer) {
    if received.readableBytes == 0 {
      received = bytes
    } else {
      received.discardReadBytes()
      received.writeImmutableBuffer(bytes)
    }
  }

  /// The next complete message.
  ///
  /// - Throws: `MessageFramingError` once: the rest of the stream is unreadable.
  package mutating func next() throws(MessageFramingError) -> Message? {
    while received.readableBytes > 0, let value = try nextValue() {
      if let header {
        self.header = nil
        scanner = MessagePackScanner(bytesMax: headerBytesMax)
        // A blocking query keeps its request for minutes.
        return Message(header: header, body: value.compacted)
      }
      do throws(MessagePackError) {
        header = try Header(decoding: value)
      } catch {
        throw .header(error)
      }
      scanner = MessagePackScanner(bytesMax: bodyBytesMax)
    }
    return nil
  }

  private mutating func nextValue() throws(MessageFramingError) -> ByteBuffer? {
    let length = try received.withUnsafeReadableBytes { (bytes) throws(MessageFramingError) in try scanner.scan(bytes) }
    guard let length else { return nil }
    // An idle stream would pin the buffer that its connection has read into.
    defer { if received.readableBytes == 0 { received = ByteBuffer() } }
    return received.readSlice(length: length)
  }
}
