import Model
import NIOCore

/// What the server and the client side of HTTP/1 have in common. Nothing is forwarded from a read that turns out to be malformed
/// further on.
class HTTP1Connection {
  /// How the end of an outgoing body is marked.
  enum Framing {
    /// The number of bytes that are still to be sent.
    case contentLength(Int)
    case chunked
    /// There is no body, or it ends when the connection closes.
    case unframed
  }

  final let connection: Connection
  final var delegate: (any StreamDelegate)?
  final var isHTTP2: Bool { false }
  final var parser: HTTP1Parser
  /// Parsed, but not yet passed to a delegate.
  final var parsed = HTTP1Parser.Events(initialCapacity: 4)
  /// Received, but not yet consumed by the parser.
  final var input = ByteBuffer()
  /// False once the proxy wants the connection to end with the current request.
  final var keepsAlive = true
  /// Of the latest head that was passed on. HTTP/1.0 has neither chunks nor informational responses.
  final private(set) var isHTTP10 = false
  private var framing = Framing.unframed

  init(_ connection: Connection, parser: HTTP1Parser) {
    self.connection = connection
    self.parser = parser
  }

  // MARK: Reading

  /// - Returns: what is wrong with the input, after which the connection must be closed.
  final func parse(_ bytes: ByteBuffer) -> HTTP1Error? {
    if input.readableBytes == 0 {
      input = bytes
    } else {
      input.discardReadBytes()
      input.writeImmutableBuffer(bytes)
    }
    do {
      try parser.parse(&input, into: &parsed)
    } catch {
      parsed.removeAll()
      return error as? HTTP1Error ?? HTTP1Error("\(error)")
    }
    // Dropping the reference lets the socket reuse its buffer.
    if input.readableBytes == 0 { input = ByteBuffer() }
    return nil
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
    case .head(let head, let isOld)?:
      isHTTP10 = isOld
      return .head(head, ends: takeEnd())
    case .body(let bytes)?:
      return .body(bytes, ends: takeEnd())
    case .end(nil)?:
      return .body(ByteBuffer(), ends: true)
    case .end(let trailers?)?:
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
    if value.mayHaveRawBytes {
      writeString(name + ": ")
      writeBytes(value.wireBytes + [13, 10])
      return
    }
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
