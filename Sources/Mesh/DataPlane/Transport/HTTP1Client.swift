import NIOCore
import NIOHTTP1

/// Sends requests to an instance over HTTP/1.1, one after the other.
final class HTTP1Client: HTTP1Connection, Receiver, Stream, ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let decoder = HTTPResponseDecoder(limitConfiguration: HTTP1Connection.limits)
  /// Hears that it can take another request.
  private let released: (HTTP1Client) -> Void
  /// Whether it was used before, and nothing of the current response has come.
  private var mayBeStale = false
  private var offersUpgrade = false

  init(_ connection: Connection, released: @escaping (HTTP1Client) -> Void) throws {
    self.released = released
    super.init(connection)
    try connection.channel.pipeline.syncOperations.addHandler(self)
  }

  func handlerAdded(context: ChannelHandlerContext) { decoder.decoderAdded(context: context) }
  func handlerRemoved(context: ChannelHandlerContext) { decoder.decoderRemoved(context: context) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { problem = .invalidVersion }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch Self.unwrapInboundIn(data) {
    case .body(let bytes): parsed.append(.body(bytes))
    case .end(let trailers): parsed.append(.end(trailers))
    case .head(let response):
      let head = Head(status: Int(clamping: response.status.code))
      take(response.headers, response.version, into: head)
      head.isUpgrade = head.isUpgrade && head.status == 101 && offersUpgrade
      head.acceptsTrailers = false
      if head.status < 200, !head.isUpgrade { problem = .invalidStatus }
    }
  }

  func send(_ part: Part) {
    hasSentAll = part.ends
    guard case .head(let head, let ends) = part else { return writeBody(part) }
    (hasReceivedAll, offersUpgrade) = (false, head.isUpgrade)
    // Whether a response has a body depends on its request.
    decoder.write(data: .head(head.method == "HEAD" ? Self.withoutBody : Self.withBody))
    connection.compose { out in
      out.writeString(head.method)
      out.writeStaticString(" ")
      out.writeString(head.target)
      out.writeStaticString(" HTTP/1.1\r\n")
      out.writeField("host", head.authority)
    }
    let length = !ends ? head.length : head.method == "GET" || head.method == "HEAD" ? nil : 0
    writeFields(of: head, length: length, isChunked: !ends && length == nil, closes: false)
  }

  private static let withBody = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
  private static let withoutBody = HTTPRequestHead(version: .http1_1, method: .HEAD, uri: "/")

  func received(_ bytes: ByteBuffer) {
    if hasReceivedAll { return connection.abort() }
    mayBeStale = false
    decode(bytes, with: decoder.decode)
    dispatch()
  }

  private func dispatch() {
    if problem != nil { return closed() }
    while let receiver = delegate, let part = nextPart() {
      if case .head(let head, _) = part, head.isUpgrade { return receiver.received(.head(head, ends: false)) }
      if part.ends { release() }
      receiver.received(part)
      if part.ends { return }
    }
  }

  private func release() {
    (delegate, hasReceivedAll, mayBeStale) = (nil, true, true)
    guard keepsAlive, hasSentAll, parsed.isEmpty, input.readableBytes == 0 else { return connection.abort() }
    connection.pause(false)
    released(self)
  }

  /// That may be the end of a response without a length.
  func inputEnded() {
    keepsAlive = false
    decode(ByteBuffer()) { try decoder.decodeLast(context: $0, buffer: &$1, seenEOF: true) }
    dispatch()
    closed()
  }

  func closed() {
    connection.abort()
    delegate.take()?.failed(mayBeStale ? .stale : .reset)
  }

  func pause(_ isPaused: Bool) { connection.pause(isPaused) }
  func congested(_ isCongested: Bool) { delegate?.congested(isCongested) }
  func tick(_ now: NIODeadline) { if now > connection.usedAt + Patience.pool { drain() } }

  func drain() {
    keepsAlive = false
    if hasReceivedAll { connection.finish() }
  }
}
