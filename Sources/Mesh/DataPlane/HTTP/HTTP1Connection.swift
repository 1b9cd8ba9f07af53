import NIOCore
import NIOHTTP1

/// What the server and the client side of HTTP/1 have in common.
///
/// NIOHTTP1's decoder is driven from here instead of from the pipeline. That keeps the bytes after an upgrade at hand, and
/// nothing is forwarded from a read that turns out to be malformed further on.
class HTTP1Connection {
  enum Parsed {
    case head(Head, keepsAlive: Bool)
    case body(ByteBuffer)
    case end(HTTPHeaders?)
  }

  /// How the end of an outgoing body is marked.
  enum Framing {
    /// The number of bytes that are still to be sent.
    case contentLength(Int)
    case chunked
    /// There is no body, or it ends when the connection closes.
    case unframed
  }

  static func limits(maxHeadSize: Int = Head.maxSize) -> NIOHTTPDecoderLimitConfiguration {
    var limits = NIOHTTPDecoderLimitConfiguration()
    limits.maxHeaderFieldSize = maxHeadSize
    limits.maxHeaderListSize = maxHeadSize
    return limits
  }

  final let connection: Connection
  final var delegate: (any StreamDelegate)?
  final var isHTTP2: Bool { false }
  /// Decoded, but not yet passed to a delegate.
  final var parsed = CircularBuffer<Parsed>(initialCapacity: 4)
  /// Received, but not yet consumed by the decoder.
  final var input = ByteBuffer()
  final var parseError: HTTPParserError?
  /// Whether another request may follow the current one.
  final var keepsAlive = true
  private var framing = Framing.unframed

  init(_ connection: Connection) { self.connection = connection }

  // MARK: Reading

  final func decode(
    _ bytes: ByteBuffer, with decoder: (ChannelHandlerContext, inout ByteBuffer) throws -> DecodingState
  ) {
    guard let context = connection.context else { return }
    if input.readableBytes == 0 {
      input = bytes
    } else {
      input.discardReadBytes()
      input.writeImmutableBuffer(bytes)
    }
    do {
      _ = try decoder(context, &input)
    } catch {
      parseError = error as? HTTPParserError ?? .unknown
    }
    // Dropping the reference lets the socket reuse its buffer.
    if input.readableBytes == 0 { input = ByteBuffer() }
  }

  /// Fills in the fields of a head and queues it. Codec fields are validated and become properties of the head.
  final func enqueue(_ head: Head, fields: HTTPHeaders, version: HTTPVersion) {
    var connectionOptions: [String] = []
    var hostCount = 0
    var encodingCount = 0
    var upgrade: String?
    for (rawName, rawValue) in fields {
      let name = rawName.asciiLowercased
      let endsInWhiteSpace = rawValue.utf8.last.map { $0 <= 32 } == true
      let value = endsInWhiteSpace ? rawValue.elements(separatedBy: "\n").joined() : rawValue
      guard Headers.isCodecField(name) else {
        head.headers.add(name, value)
        continue
      }
      switch name {
      case "host":
        head.authority = value
        hostCount += 1
      case "content-length":
        if !head.parseContentLength(value) { parseError = .invalidContentLength }
      case "connection":
        if value != "keep-alive" { connectionOptions += value.asciiLowercased.elements() }
      case "transfer-encoding":
        encodingCount += 1
        let isPlainChunked = encodingCount == 1 && version.minor != 0 && value.asciiLowercased == "chunked"
        if !isPlainChunked { parseError = .invalidHeaderToken }
      case "te": head.acceptsTrailers = value.elements().contains("trailers")
      case "upgrade": upgrade = value.asciiLowercased
      default: break
      }
    }
    // A request has at most one Host, and from HTTP/1.1 on it must have one.
    if head.status == 0, hostCount > 1 || hostCount < version.minor { parseError = .invalidURL }
    if encodingCount > 0, head.contentLength != nil { parseError = .unexpectedContentLength }
    if !connectionOptions.isEmpty {
      let hopByHop = Set(connectionOptions)
      head.headers.fields.removeAll { hopByHop.contains($0.name) }
    }
    let hasBody = encodingCount > 0 || (head.contentLength ?? 0) != 0
    head.isUpgrade = upgrade == "websocket" && connectionOptions.contains("upgrade") && !hasBody
    // The decoder stops after a request for any upgrade, even one that the proxy ignores.
    let stopsDecoder = upgrade != nil && head.status < 200
    let isLast = version.minor == 0 || connectionOptions.contains("close") || stopsDecoder
    parsed.append(.head(head, keepsAlive: !isLast))
  }

  /// The next part, merged with the end of its message if that follows directly.
  final func nextPart() -> Part? {
    func takeEnd() -> Bool {
      guard case .end(nil)? = parsed.first else { return false }
      parsed.removeFirst()
      return true
    }
    switch parsed.popFirst() {
    case nil:
      return nil
    case .head(let head, let allowsMore)?:
      keepsAlive = keepsAlive && allowsMore
      return .head(head, ends: takeEnd())
    case .body(let bytes)?:
      return .body(bytes, ends: takeEnd())
    case .end(nil)?:
      return .body(ByteBuffer(), ends: true)
    case .end(let fields?)?:
      var trailers: Headers = [:]
      trailers.fields = fields.map { ($0.asciiLowercased, $1) }.filter { !Headers.isCodecField($0.0) }
      return .trailers(trailers)
    }
  }

  /// Gives up the connection after an upgrade, with the input that followed the head.
  final func detach() -> Connection {
    delegate = nil
    parsed.removeAll()
    connection.setDelegate(nil, unconsumed: input)
    return connection
  }

  // MARK: Writing

  /// Writes the part of a head that follows its first line.
  final func writeFields(of head: Head, framing: Framing, closesConnection: Bool) {
    self.framing = framing
    connection.append { out in
      switch framing {
      case .contentLength(let length): out.writeField("content-length", String(length))
      case .chunked: out.writeStaticString("transfer-encoding: chunked\r\n")
      case .unframed: break
      }
      if head.acceptsTrailers { out.writeStaticString("te: trailers\r\n") }
      if head.isUpgrade {
        out.writeStaticString("connection: upgrade\r\nupgrade: websocket\r\n")
      } else if closesConnection {
        out.writeStaticString("connection: close\r\n")
      }
      out.writeFields(head.headers)
    }
  }

  final func writeBody(_ part: Part) {
    switch framing {
    case .contentLength(let expected):
      let remaining = expected - part.bodySize
      framing = .contentLength(remaining)
      // With a body of another length than announced, the peer would misread where the next message begins.
      if remaining < 0 || (part.ends && remaining > 0) {
        connection.abort()
      } else {
        writeBytes(of: part)
      }
    case .chunked: writeChunk(part)
    case .unframed: writeBytes(of: part)
    }
  }

  private func writeBytes(of part: Part) {
    if case .body(let bytes, _) = part, bytes.readableBytes > 0 { connection.send(bytes) }
  }

  private func writeChunk(_ part: Part) {
    if part.bodySize > 0 {
      connection.append { $0.writeString(String(part.bodySize, radix: 16) + "\r\n") }
      writeBytes(of: part)
      connection.append { $0.writeStaticString("\r\n") }
    }
    guard part.ends else { return }
    let trailers: Headers = if case .trailers(let trailers) = part { trailers } else { [:] }
    connection.append { out in
      out.writeStaticString("0\r\n")
      out.writeFields(trailers)
    }
  }

  /// HTTP/1 can cancel a message only by closing the connection.
  final func reset() {
    delegate = nil
    connection.abort()
  }
}

extension ByteBuffer {
  mutating func writeField(_ name: String, _ value: String) {
    var name = name
    var value = value
    writeWithUnsafeMutableBytes(minimumWritableBytes: name.utf8.count + value.utf8.count + 4) { memory in
      var end = 0
      func append(_ bytes: UnsafeBufferPointer<UInt8>, _ first: Unicode.Scalar, _ second: Unicode.Scalar) {
        UnsafeMutableRawBufferPointer(rebasing: memory[end...]).copyMemory(from: UnsafeRawBufferPointer(bytes))
        end += bytes.count + 2
        memory[end - 2] = UInt8(ascii: first)
        memory[end - 1] = UInt8(ascii: second)
      }
      name.withUTF8 { append($0, ":", " ") }
      value.withUTF8 { append($0, "\r", "\n") }
      return end
    }
  }

  fileprivate mutating func writeFields(_ headers: Headers) {
    for (name, value) in headers.fields { writeField(name, value) }
    writeStaticString("\r\n")
  }
}
