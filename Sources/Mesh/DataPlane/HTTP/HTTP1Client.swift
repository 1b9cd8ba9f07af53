import NIOCore

/// The upstream side of HTTP/1.1: sends one request at a time.
final class HTTP1Client: HTTP1Connection, ConnectionDelegate, HTTPStream {
  private enum State {
    case idle(wasUsed: Bool)
    /// The request has begun, and no byte of the response has arrived.
    case awaitingResponse(isReused: Bool)
    case receivingResponse
  }

  /// Called when the connection can take another request.
  private let onIdle: (HTTP1Client) -> Void
  private var state = State.idle(wasUsed: false)
  /// The current or last request.
  private var request = (isComplete: true, isHead: false)
  /// Whether the previous response could not have a body. Some servers send one anyway, perhaps after the next request has left.
  private var mayGetStrayBody = false

  init(_ connection: Connection, onIdle: @escaping (HTTP1Client) -> Void) {
    self.onIdle = onIdle
    super.init(connection, parser: HTTP1Parser(isRequest: false, maxHeadSize: Head.responseSizeMax))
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
    request.isHead = head.method == "HEAD"
    parser.expectResponse(to: head)
    connection.append { out in
      out.writeString(head.method)
      out.writeStaticString(" ")
      out.writeWireBytes(of: head.target)
      out.writeStaticString(" HTTP/1.1\r\n")
      out.writeField("host", head.authority)
    }
    writeFields(of: head, framing: Self.framing(of: head, hasBody: !ends), closesConnection: false)
  }

  private static func framing(of request: Head, hasBody: Bool) -> Framing {
    if hasBody { return request.contentLength.map { .contentLength($0) } ?? .chunked }
    let needsNoLength = request.contentLength == nil && (request.method == "GET" || request.method == "HEAD")
    return needsNoLength ? .unframed : .contentLength(0)
  }

  func setPaused(_ isPaused: Bool) { connection.setPaused(isPaused) }

  // MARK: Events of the connection

  func received(_ bytes: ByteBuffer) {
    // Unsolicited bytes would be taken for the response to the next request.
    guard !isIdle else {
      connection.abort()
      return
    }
    let error = parse(bytes)
    if mayGetStrayBody, error != nil, parser.isBeforeHead {
      connection.abort()
      delegate.take()?.failed(.staleConnection)
    } else if let error {
      connection.logMalformedResponse(error.reason)
      connection.abort()
      delegate.take()?.failed(.malformedResponse)
    } else {
      state = .receivingResponse
      dispatch()
    }
  }

  private func dispatch() {
    while let delegate, let part = nextPart() {
      if case .head(let head, _) = part {
        mayGetStrayBody = request.isHead || head.status == 204 || head.status == 304
        if head.isUpgrade {
          delegate.received(.head(head, ends: false))
          return
        }
      }
      if part.ends { responseEnded() }
      delegate.received(part)
      if part.ends { return }
    }
  }

  private func responseEnded() {
    delegate = nil
    state = .idle(wasUsed: true)
    guard keepsAlive, parser.keepsAlive, request.isComplete, parsed.isEmpty, input.readableBytes == 0 else {
      connection.abort()
      return
    }
    connection.setPaused(false)
    onIdle(self)
  }

  /// This may complete a response that has no length.
  func inputEnded() {
    keepsAlive = false
    parser.inputEnded(into: &parsed)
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
