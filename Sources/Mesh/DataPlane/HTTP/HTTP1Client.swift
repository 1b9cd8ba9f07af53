import NIOCore
import NIOHTTP1

/// The upstream side of HTTP/1.1: sends one request at a time.
final class HTTP1Client: HTTP1Connection, ConnectionDelegate, HTTPStream, ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private enum State {
    case idle(wasUsed: Bool)
    /// The request has begun, and no byte of the response has arrived.
    case awaitingResponse(isReused: Bool)
    case receivingResponse
  }

  // Stand-ins that tell the decoder whether the next response has a body.
  private static let getRequest = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
  private static let headRequest = HTTPRequestHead(version: .http1_1, method: .HEAD, uri: "/")

  private let decoder = HTTPResponseDecoder(limitConfiguration: HTTP1Connection.limits())
  /// Called when the connection can take another request.
  private let onIdle: (HTTP1Client) -> Void
  private var state = State.idle(wasUsed: false)
  /// The current or last request.
  private var request = (isComplete: true, isUpgrade: false)

  init(_ connection: Connection, onIdle: @escaping (HTTP1Client) -> Void) throws {
    self.onIdle = onIdle
    super.init(connection)
    try connection.channel.pipeline.syncOperations.addHandler(self)
  }

  private var isIdle: Bool {
    if case .idle = state { true } else { false }
  }

  // MARK: The request

  func send(_ part: Part) {
    request.isComplete = part.ends
    guard case .head(let head, let ends) = part else {
      writeBody(part)
      return
    }
    if case .idle(let wasUsed) = state { state = .awaitingResponse(isReused: wasUsed) }
    request.isUpgrade = head.isUpgrade
    decoder.write(data: .head(head.method == "HEAD" ? Self.headRequest : Self.getRequest))
    connection.append { out in
      out.writeString(head.method)
      out.writeStaticString(" ")
      out.writeString(head.target)
      out.writeStaticString(" HTTP/1.1\r\n")
      out.writeField("host", head.authority)
    }
    writeFields(of: head, framing: Self.framing(of: head, hasBody: !ends), closesConnection: false)
  }

  private static func framing(of request: Head, hasBody: Bool) -> Framing {
    if hasBody { return request.contentLength.map { .contentLength($0) } ?? .chunked }
    return request.method == "GET" || request.method == "HEAD" ? .unframed : .contentLength(0)
  }

  func setPaused(_ isPaused: Bool) { connection.setPaused(isPaused) }

  // MARK: Events of the decoder

  func handlerAdded(context: ChannelHandlerContext) { decoder.decoderAdded(context: context) }
  func handlerRemoved(context: ChannelHandlerContext) { decoder.decoderRemoved(context: context) }
  func errorCaught(context: ChannelHandlerContext, error: any Error) { parseError = .invalidVersion }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch Self.unwrapInboundIn(data) {
    case .body(let bytes): parsed.append(.body(bytes))
    case .end(let trailers): parsed.append(.end(trailers))
    case .head(let response):
      let head = Head(status: Int(clamping: response.status.code))
      enqueue(head, fields: response.headers, version: response.version)
      head.isUpgrade = head.isUpgrade && head.status == 101 && request.isUpgrade
      head.acceptsTrailers = false
      if head.status < 200, !head.isUpgrade { parseError = .invalidStatus }
    }
  }

  // MARK: Events of the connection

  func received(_ bytes: ByteBuffer) {
    // Unsolicited bytes would be taken for the response to the next request.
    guard !isIdle else {
      connection.abort()
      return
    }
    state = .receivingResponse
    decode(bytes, with: decoder.decode)
    dispatch()
  }

  private func dispatch() {
    guard parseError == nil else {
      closed()
      return
    }
    while let delegate, let part = nextPart() {
      if case .head(let head, _) = part, head.isUpgrade {
        delegate.received(.head(head, ends: false))
        return
      }
      if part.ends { responseEnded() }
      delegate.received(part)
      if part.ends { return }
    }
  }

  private func responseEnded() {
    delegate = nil
    state = .idle(wasUsed: true)
    guard keepsAlive, request.isComplete, parsed.isEmpty, input.readableBytes == 0 else {
      connection.abort()
      return
    }
    connection.setPaused(false)
    onIdle(self)
  }

  /// This may complete a response that has no length.
  func inputEnded() {
    keepsAlive = false
    decode(ByteBuffer()) { try decoder.decodeLast(context: $0, buffer: &$1, seenEOF: true) }
    dispatch()
    closed()
  }

  func closed() {
    connection.abort()
    let failure: Failure =
      switch state {
      case .idle(wasUsed: true), .awaitingResponse(isReused: true): .staleConnection
      default: .reset
      }
    delegate.take()?.failed(failure)
  }

  func backPressureChanged(_ isCongested: Bool) { delegate?.backPressureChanged(isCongested) }

  func tick(_ now: NIODeadline) {
    if now > connection.lastActivity + Timeouts.upstreamIdle { drain() }
  }

  func drain() {
    keepsAlive = false
    if isIdle { connection.finish() }
  }
}
