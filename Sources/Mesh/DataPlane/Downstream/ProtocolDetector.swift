import NIOCore

/// Buffers the first bytes of a connection until they show which codec it needs.
final class ProtocolDetector: ConnectionDelegate {
  private let connection: Connection
  /// Returns nil while it needs more bytes.
  private let makeCodec: (ByteBuffer) throws -> (any ConnectionDelegate)?
  private var buffered = ByteBuffer()
  private var isDraining = false

  init(_ connection: Connection, makeCodec: @escaping (ByteBuffer) throws -> (any ConnectionDelegate)?) {
    self.connection = connection
    self.makeCodec = makeCodec
  }

  /// Chooses between HTTP/1 and HTTP/2.
  static func http(
    _ connection: Connection, maxHeadSize: Int = Head.sizeMax, onRequest: @escaping (any HTTPStream) -> Void
  ) -> ProtocolDetector {
    ProtocolDetector(connection) { bytes in
      guard let start = bytes.getString(at: bytes.readerIndex, length: 4) else { return nil }
      // The HTTP/2 preface begins with a method that HTTP/1 does not have (RFC 9113 section 3.4).
      if start == "PRI " {
        return try HTTP2Connection(connection, role: .server(onRequest: onRequest), maxHeadSize: maxHeadSize)
      }
      return HTTP1Server(connection, maxHeadSize: maxHeadSize, onRequest: onRequest)
    }
  }

  func received(_ bytes: ByteBuffer) {
    buffered.writeImmutableBuffer(bytes)
    do {
      guard let codec = try makeCodec(buffered) else { return }
      connection.setDelegate(codec, unconsumed: buffered)
      if isDraining { codec.drain() }
    } catch {
      connection.abort()
    }
  }

  func tick(_ now: NIODeadline) {
    // Longer than another proxy keeps an unused connection in its pool.
    let timeout = isDraining ? .seconds(2) : Timeouts.upstreamIdle * 2
    if now > connection.lastActivity + timeout { connection.abort() }
  }

  func inputEnded() { connection.abort() }
  func drain() { isDraining = true }
  func closed() {}
  func backPressureChanged(_ isCongested: Bool) {}
}
