import NIOCore
import NIOHTTP1

/// What both ends of HTTP/1 have in common. NIOHTTP1 parses; its decoder is driven from here, so that the bytes after an upgrade
/// are at hand, and so that nothing is passed on of input that turns out to be malformed in the same read.
class HTTP1Connection {
  enum Parsed {
    case head(Head, keepsAlive: Bool)
    case body(ByteBuffer)
    case end(HTTPHeaders?)
  }

  static var limits: NIOHTTPDecoderLimitConfiguration {
    var limits = NIOHTTPDecoderLimitConfiguration()
    (limits.maxHeaderFieldSize, limits.maxHeaderListSize) = (Head.sizeMax, Head.sizeMax)
    return limits
  }

  final let connection: Connection
  final var delegate: (any StreamDelegate)?
  final var isHTTP2: Bool { false }
  final var parsed = CircularBuffer<Parsed>(initialCapacity: 4)
  /// What the decoder has not consumed.
  final var input = ByteBuffer()
  final var problem: HTTPParserError?
  final var keepsAlive = true
  /// Of the current request and response.
  final var hasReceivedAll = true
  final var hasSentAll = true
  private var isChunked = false
  /// Bytes that the message being sent still owes.
  private var owed: Int?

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
      problem = error as? HTTPParserError ?? .unknown
    }
    // The socket's buffer can then be used again.
    if input.readableBytes == 0 { input = ByteBuffer() }
  }

  /// Takes the fields of a head. Those of the transport become what they mean.
  final func take(_ fields: HTTPHeaders, _ version: HTTPVersion, into head: Head) {
    var (options, hosts, codings, upgrade) = ([String](), 0, 0, String?.none)
    for (written, value) in fields {
      let name = written.asciiLowercased
      let value = value.utf8.last.map { $0 <= 32 } == true ? value.elements(separatedBy: "\n").joined() : value
      guard Headers.isOfTransport(name) else {
        head.headers.add(name, value)
        continue
      }
      switch name {
      case "host": (head.authority, hosts) = (value, hosts + 1)
      case "content-length": if !head.announce(length: value) { problem = .invalidContentLength }
      case "connection": if value != "keep-alive" { options += value.asciiLowercased.elements() }
      case "transfer-encoding":
        codings += 1
        if codings > 1 || version.minor == 0 || value.asciiLowercased != "chunked" { problem = .invalidHeaderToken }
      case "te": head.acceptsTrailers = value.elements().contains("trailers")
      case "upgrade": upgrade = value.asciiLowercased
      default: break
      }
    }
    if head.status == 0, hosts > 1 || hosts < version.minor { problem = .invalidURL }
    if codings > 0, head.length != nil { problem = .unexpectedContentLength }
    if !options.isEmpty {
      let named = Set(options)
      head.headers.fields.removeAll { named.contains($0.name) }
    }
    head.isUpgrade = upgrade == "websocket" && options.contains("upgrade") && codings == 0 && head.length ?? 0 == 0
    // After a request for any upgrade, the decoder reads no further.
    let isLast = version.minor == 0 || options.contains("close") || (upgrade != nil && head.status < 200)
    parsed.append(.head(head, keepsAlive: !isLast))
  }

  /// The next part, with the end of its message if that follows.
  final func nextPart() -> Part? {
    func ends() -> Bool {
      guard case .end(nil)? = parsed.first else { return false }
      parsed.removeFirst()
      return true
    }
    switch parsed.popFirst() {
    case nil: return nil
    case .head(let head, let keeps)?:
      keepsAlive = keepsAlive && keeps
      return .head(head, ends: ends())
    case .body(let bytes)?: return .body(bytes, ends: ends())
    case .end(nil)?: return .body(ByteBuffer(), ends: true)
    case .end(let fields?)?:
      var trailers: Headers = [:]
      trailers.fields = fields.map { ($0.asciiLowercased, $1) }.filter { !Headers.isOfTransport($0.0) }
      return .trailers(trailers)
    }
  }

  /// Stops reading HTTP, after an upgrade.
  final func detach() -> Connection {
    delegate = nil
    parsed.removeAll()
    (hasReceivedAll, hasSentAll) = (false, false)
    connection.hand(to: nil, unused: input)
    return connection
  }

  // MARK: Writing

  /// What follows the first line.
  final func writeFields(of head: Head, length: Int?, isChunked: Bool, closes: Bool) {
    (owed, self.isChunked) = (length, isChunked)
    connection.compose { out in
      if let length { out.writeField("content-length", String(length)) }
      if isChunked { out.writeStaticString("transfer-encoding: chunked\r\n") }
      if head.acceptsTrailers { out.writeStaticString("te: trailers\r\n") }
      if head.isUpgrade {
        out.writeStaticString("connection: upgrade\r\nupgrade: websocket\r\n")
      } else if closes {
        out.writeStaticString("connection: close\r\n")
      }
      out.writeFields(head.headers)
    }
  }

  /// A body of another length than announced would be taken for the next message, so it ends the connection.
  final func writeBody(_ part: Part) {
    owed? -= part.size
    if let owed, owed < 0 || (part.ends && owed > 0) { return connection.abort() }
    if case .body(let bytes, _) = part, bytes.readableBytes > 0 {
      if isChunked { connection.compose { $0.writeString(String(bytes.readableBytes, radix: 16) + "\r\n") } }
      connection.send(bytes)
      if isChunked { connection.compose { $0.writeStaticString("\r\n") } }
    }
    guard isChunked, part.ends else { return }
    connection.compose { out in
      out.writeStaticString("0\r\n")
      if case .trailers(let trailers) = part { out.writeFields(trailers) } else { out.writeFields([:]) }
    }
  }

  final func reset() {
    delegate = nil
    connection.abort()
  }
}

extension ByteBuffer {
  mutating func writeField(_ name: String, _ value: String) {
    var (name, value) = (name, value)
    writeWithUnsafeMutableBytes(minimumWritableBytes: name.utf8.count + value.utf8.count + 4) { memory in
      var end = 0
      func append(_ text: UnsafeBufferPointer<UInt8>, _ first: Unicode.Scalar, _ second: Unicode.Scalar) {
        UnsafeMutableRawBufferPointer(rebasing: memory[end...]).copyMemory(from: UnsafeRawBufferPointer(text))
        end += text.count + 2
        (memory[end - 2], memory[end - 1]) = (UInt8(ascii: first), UInt8(ascii: second))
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
