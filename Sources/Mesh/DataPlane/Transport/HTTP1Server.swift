import Basics
import NIOCore
import NIOHTTP1

/// Takes the requests of a caller that speaks HTTP/1, one after the other.
final class HTTP1Server: HTTP1Connection, Receiver, Stream, ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart

  private let decoder = HTTPRequestDecoder(limitConfiguration: HTTP1Connection.limits)
  /// Gives a new stream its delegate.
  private let accept: (any Stream) -> Void
  private var knowsChunks = true
  private var answersHead = false
  private var hasBody = true
  private var isResponding = false
  private var isPaused = false
  private var isDispatching = false
  /// Since when a head has been incomplete.
  private var headSince: NIODeadline?
  private var idleMax = Patience.caller

  init(_ connection: Connection, accept: @escaping (any Stream) -> Void) throws {
    self.accept = accept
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
    case .head(let request):
      let head = Head()
      take(request.headers, request.version, into: head)
      (head.method, head.target) = (request.method.rawValue, request.uri)
      if head.path.utf8.first != UInt8(ascii: "/"), let whole = WebAddress(request.uri) {
        (head.authority, head.target) = (whole.authority, (whole.target.hasPrefix("/") ? "" : "/") + whole.target)
      }
      if !head.isWellFormedRequest { problem = .invalidURL }
      if request.version.minor == 0 { (knowsChunks, keepsAlive) = (false, false) }
      headSince = nil
    }
  }

  private var isIdle: Bool { hasReceivedAll && hasSentAll }

  func received(_ bytes: ByteBuffer) {
    if isIdle, headSince == nil { headSince = connection.worker.second }
    decode(bytes, with: decoder.decode)
    if problem == .headerOverflow || input.readableBytes > 1 << 20 { return refuse(431, .oversizedHead) }
    if problem != nil { return refuse(400, .malformedRequest) }
    dispatch()
  }

  /// A request waits until the one before it is answered, and until the caller has read that.
  private func dispatch() {
    if isDispatching { return }
    isDispatching = true
    while connection.isOpen, !hasReceivedAll || (hasSentAll && connection.channel.isWritable), let part = nextPart() {
      hasReceivedAll = part.ends
      if case .head(let head, _) = part {
        (hasSentAll, isPaused, answersHead) = (false, false, head.method == "HEAD")
        accept(self)
      }
      delegate?.received(part)
    }
    isDispatching = false
    pause(isPaused)
  }

  private func refuse(_ status: Int, _ reason: Refusal) {
    connection.worker.count(reason)
    delegate.take()?.failed(.malformed)
    (keepsAlive, answersHead) = (false, false)
    if isResponding { connection.abort() } else { send(.head(Head(status: status), ends: true)) }
  }

  func send(_ part: Part) {
    if case .head(let head, let ends) = part {
      if head.status == 100 {
        if knowsChunks { connection.compose { $0.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n") } }
        return
      }
      begin(head, ends: ends)
    } else if hasBody {
      writeBody(part)
    }
    guard part.ends else { return }
    (delegate, hasSentAll, isResponding, isPaused) = (nil, true, false, false)
    if closesAfterResponse { connection.finish() } else { dispatch() }
  }

  /// Decided with the head of the response, which says so.
  private var closesAfterResponse = false

  private func begin(_ head: Head, ends: Bool) {
    isResponding = true
    hasBody = !answersHead && head.status >= 200 && head.status != 204 && head.status != 304
    closesAfterResponse = !keepsAlive || !hasReceivedAll
    connection.compose { out in
      if head.status == 200 {
        out.writeStaticString("HTTP/1.1 200 OK\r\n")
      } else {
        out.writeString("HTTP/1.1 \(head.status) \(HTTPResponseStatus(statusCode: head.status).reasonPhrase)\r\n")
      }
    }
    let length = hasBody && ends ? 0 : head.length
    writeFields(
      of: head, length: length, isChunked: hasBody && length == nil && knowsChunks, closes: closesAfterResponse)
  }

  func pause(_ isPaused: Bool) {
    self.isPaused = isPaused
    connection.pause(isPaused || !parsed.isEmpty)
  }

  func congested(_ isCongested: Bool) {
    delegate?.congested(isCongested)
    if !isCongested { dispatch() }
  }

  /// A caller that only stops sending cannot be told from one that has gone, whose request has to be given up.
  func inputEnded() {
    closed()
    connection.finish()
  }

  func closed() { delegate.take()?.failed(.cancelled) }

  func tick(_ now: NIODeadline) {
    delegate?.tick(now)
    guard isIdle, connection.isOpen else { return }
    if let headSince, now > headSince + Patience.greeting { return refuse(408, .slowCaller) }
    if now > connection.usedAt + idleMax { connection.finish() }
  }

  /// A busy caller learns it from its next response. Closing at once could cross its request.
  func drain() { (keepsAlive, idleMax) = (false, .milliseconds(1500)) }
}
