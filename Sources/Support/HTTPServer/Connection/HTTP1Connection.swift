import NIOCore

/// One HTTP/1 connection: parses requests one at a time, passes each to the handler and sends its response. Pipelined
/// requests stay buffered until the previous one is answered, so responses are in order.
final class HTTP1Connection: ChannelDuplexHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum State {
    /// Before or inside a request head; `scanned` bytes were already searched for its end.
    case head(scanned: Int)
    case body(IncomingBody)
    /// The handler has the request, and answers now or later.
    case answering
    /// Discarding the rest of an unread body.
    case discarding(DiscardedBody)
    /// The last response was sent; waiting for the client to close.
    case lingering
    case closed
  }

  /// The maximum bytes of pipelined requests to buffer; beyond it, reading pauses.
  private static let heldMax = 64 * 1024

  private let shared: LoopConnections
  private let headLimit: Int
  private let surplus: SurplusConnection?
  private var context: ChannelHandlerContext?
  private var state = State.head(scanned: 0)
  private var input: ByteBuffer?
  private var isAdvancing = false
  private var isReading = false
  private var needsFlush = false
  private var hasDelayedRead = false
  private var isDraining = false
  /// The client's address, shared by all requests.
  private lazy var client: IncomingRequest.Client = {
    let address = context?.channel.remoteAddress
    return IncomingRequest.Client(address: address?.ipAddress ?? "", port: address?.port)
  }()
  /// Whether the client has half-closed. It may still be reading (`nc -N`, some probes) or be gone, and only a write
  /// can tell. So short requests are answered and long-lived ones cancelled: a client that waits for minutes keeps its
  /// side open, and disconnected clients must not hold resources.
  private var hasInputEnded = false

  // The current request:

  /// Distinguishes it from earlier requests on this connection, whose responses may arrive late.
  private var number: UInt64 = 0
  /// Whether it was made in HTTP/1.0.
  private var isHTTP10 = false
  /// Whether the response has no body, whatever the handler says (a HEAD request).
  private var isHead = false
  /// Whether the connection ends with the response.
  private var closesAfterResponse = false
  /// The body, until it was read.
  private var unreadBody = RequestHead.Body.none
  /// How the end of a streamed response is delimited.
  private var length = BodyLength.chunked
  /// The producer of a deferred response.
  private var owner: (any PendingResponse)?

  /// The sweep at which the client times out.
  var deadline: UInt64 = 0
  /// The sweep by which the whole body must have arrived.
  private var bodyDeadline = UInt64.max
  /// Runs from the first byte of a response, if `HTTPTimeouts.response` is set.
  private var responseDeadline: Scheduled<Void>?
  /// Between a response and the next request.
  private var isIdle = false

  /// - Parameter headLimit: bytes of the head of a request.
  init(_ shared: LoopConnections, headLimit: Int, surplus: SurplusConnection? = nil) {
    self.surplus = surplus
    self.shared = shared
    self.headLimit = headLimit
  }

  var loop: any EventLoop { shared.loop }

  // MARK: channel events

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    shared.add(self)
    shared.expectData(from: self, within: surplus == nil ? shared.timeouts.head : Deadline.surplus)
  }

  func handlerRemoved(context: ChannelHandlerContext) { leave() }

  func channelInactive(context: ChannelHandlerContext) {
    leave()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var bytes = unwrapInboundIn(data)
    isReading = true
    if input == nil || input?.readableBytes == 0 { input = bytes } else { input?.writeBuffer(&bytes) }
    advance()
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    isReading = false
    flushIfNeeded()
    context.fireChannelReadComplete()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .inputClosed? = event as? ChannelEvent {
      hasInputEnded = true
      advance()
    }
    context.fireUserInboundEventTriggered(event)
  }

  /// Backpressure: stops reading while a response is pending and enough pipelined input is buffered.
  func read(context: ChannelHandlerContext) {
    switch state {
    case .answering where isFull: hasDelayedRead = true
    case .body(let body) where body.isCongested: hasDelayedRead = true
    default: context.read()
    }
  }

  private var isFull: Bool { (input?.readableBytes ?? 0) > Self.heldMax }

  private func leave() {
    let owner = owner
    self.owner = nil
    state = .closed
    input = nil
    context = nil
    responseDeadline.take()?.cancel()
    shared.remove(self)
    owner?.cancel()
  }

  // MARK: requests

  /// Processes the buffered bytes as far as possible.
  private func advance() {
    guard !isAdvancing else { return }
    isAdvancing = true
    defer { isAdvancing = false }
    var continues = true
    while continues {
      switch state {
      case .head(let scanned): continues = readHead(scanned: scanned)
      case .body(let body): continues = readBody(body)
      case .discarding(let body): continues = discard(body)
      case .lingering:
        input = nil
        continues = false
      case .answering, .closed: continues = false
      }
    }
    if input?.readableBytes == 0 { input = nil }
    if hasInputEnded { inputEnded() }
  }

  /// The client has closed its side, and everything that it sent was processed.
  private func inputEnded() {
    switch state {
    case .answering: if owner?.isLongLived == true { abort() }
    case .body(let body): if !body.isSettling { linger() }
    case .head, .discarding: linger()
    case .lingering, .closed: break
    }
  }

  private func readHead(scanned: Int) -> Bool {
    let parsed = input?.withUnsafeReadableBytes { RequestParser.parse($0, scanned: scanned, limit: headLimit) }
    guard let outcome = parsed else { return false }
    switch outcome {
    case .incomplete where beginsWithTLS, .failed where beginsWithTLS:
      shared.report(.unexpectedTLS, context?.remoteAddress)
      // TLS libraries recognise a response of HTTP, and name the mistake.
      refuse(.malformed("this port does not use TLS"))
      return false
    case .incomplete(let scanned):
      // The deadline runs from the first byte, so a trickle of bytes does not extend it.
      if isIdle, input?.readableBytes != 0 {
        isIdle = false
        shared.expectData(from: self, within: shared.timeouts.head)
      }
      state = .head(scanned: scanned)
      return false
    case .failed(let error):
      refuse(error)
      return false
    case .head(let head, let length):
      guard let bytes = input?.readSlice(length: length) else { return false }
      shared.expectNothing(from: self)
      receive(head, bytes)
      return true
    }
  }

  private var beginsWithTLS: Bool { number == 0 && input?.beginsTLSHandshake == true }

  private func receive(_ head: RequestHead, _ bytes: ByteBuffer) {
    number &+= 1
    isHTTP10 = head.isHTTP10
    isHead = head.method == .head
    unreadBody = head.body
    if let seconds = shared.timeouts.body { bodyDeadline = shared.sweeps + seconds }
    // After `Expect: 100-continue` the client may or may not send the body, so only closing keeps both sides in sync.
    closesAfterResponse = !head.keepAlive || head.expectsContinue
    state = .answering
    let request = IncomingRequest(head: head, bytes: bytes, client: client)
    if let surplus {
      guard shared.handler.isEssential(request) else { return turnAway(surplus) }
      isDraining = true
    }
    let next = shared.handler.receive(request, ResponseWriter(connection: self, number: number))
    guard case .answering = state else { return }
    switch next {
    case .respond: break
    case .reject: refuse(.malformed(""))
    case .readBody(let limit, let sink, let finish):
      if case .length(let size) = head.body, size > limit { return finish(.failure(.tooLarge(size: size))) }
      closesAfterResponse = !head.keepAlive
      if head.body == .none { return finish(.success(ByteBuffer())) }
      if head.expectsContinue { sendContinue() }
      sink?.onProgress = { [weak self] in self?.sinkMoved() }
      state = .body(IncomingBody(head.body, limit: limit, sink: sink, finish: finish))
    }
  }

  private func sinkMoved() {
    guard case .body = state else { return }
    if hasDelayedRead {
      hasDelayedRead = false
      context?.read()
    }
    advance()
    flushIfNeeded()
  }

  private func readBody(_ body: IncomingBody) -> Bool {
    do throws(RequestError) {
      let result: Result<ByteBuffer, BodyError>
      switch try body.take(from: &input) {
      case .incomplete:
        shared.expectData(
          from: self, within: surplus == nil ? Deadline.progress : Deadline.surplus, latest: bodyDeadline)
        return false
      case .complete(let bytes): result = .success(bytes)
      case .failed(let error):
        result = .failure(error)
        closesAfterResponse = true
      }
      shared.expectNothing(from: self)
      unreadBody = .none
      state = .answering
      body.finish(result)
      return true
    } catch {
      refuse(error)
      return false
    }
  }

  private func discard(_ body: DiscardedBody) -> Bool {
    guard input != nil else {
      shared.expectData(from: self, within: Deadline.progress, latest: bodyDeadline)
      return false
    }
    do throws(RequestError) {
      guard try body.discard(&input) else {
        shared.expectData(from: self, within: Deadline.progress, latest: bodyDeadline)
        return false
      }
      shared.expectNothing(from: self)
      awaitRequest()
      if shared.timeouts.idle != nil { awaitDelivery() }
      if !isReading { flushIfNeeded() }
      return true
    } catch {
      context?.close(promise: nil)
      return false
    }
  }

  // MARK: responses

  func isAnswering(_ number: UInt64) -> Bool {
    if case .answering = state { number == self.number } else { false }
  }

  func deferred(to owner: any PendingResponse) {
    self.owner = owner
    if hasInputEnded, !isAdvancing { inputEnded() }
  }

  func send(_ status: HTTPStatus, _ body: UnsafeRawBufferPointer, _ headers: (inout HeadWriter) -> Void) {
    let closes = closesAfterResponse || isDraining
    writeHead(status, .known(body.count), closes: closes, followedBy: isHead ? nil : body, headers)
    answered(closes: closes)
  }

  func send(_ status: HTTPStatus, sharing body: ByteBuffer, _ headers: (inout HeadWriter) -> Void) {
    let closes = closesAfterResponse || isDraining
    writeHead(status, .known(body.readableBytes), closes: closes, headers)
    if !isHead { context?.write(wrapOutboundOut(body), promise: nil) }
    answered(closes: closes)
  }

  // MARK: streamed responses

  func begin(_ status: HTTPStatus, length: Int?, _ headers: (inout HeadWriter) -> Void) {
    self.length = length.map { .known($0) } ?? (isHTTP10 ? .untilClose : .chunked)
    writeHead(status, self.length, closes: closesAfterParts, headers)
    context?.flush()
  }

  private var closesAfterParts: Bool { closesAfterResponse || isDraining || length == .untilClose }

  var isWritable: Bool { context?.channel.isWritable ?? false }

  func write(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    guard let context else { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    if isHead { return loop.makeSucceededVoidFuture() }
    guard length == .chunked else { return context.writeAndFlush(wrapOutboundOut(part)) }
    let size = ByteBuffer(string: String(part.readableBytes, radix: 16) + "\r\n")
    context.write(wrapOutboundOut(size), promise: nil)
    context.write(wrapOutboundOut(part), promise: nil)
    return context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "\r\n")))
  }

  func end() {
    if length == .chunked, !isHead {
      context?.write(wrapOutboundOut(ByteBuffer(string: "0\r\n\r\n")), promise: nil)
      needsFlush = true
    }
    answered(closes: closesAfterParts)
  }

  /// Continues with the next request.
  private func answered(closes: Bool) {
    owner = nil
    if responseDeadline != nil || shared.timeouts.idle != nil { awaitDelivery() }
    if closes {
      linger()
    } else if unreadBody == .none {
      awaitRequest()
    } else {
      state = .discarding(DiscardedBody(framing: unreadBody))
    }
    if hasDelayedRead {
      hasDelayedRead = false
      context?.read()
    }
    if !isReading { flushIfNeeded() }
    if !isAdvancing { advance() }
  }

  /// When the socket has accepted all of the response, its deadline ends and the connection begins to be idle.
  private func awaitDelivery() {
    let deadline = responseDeadline.take()
    let answered = number
    needsFlush = true
    context?.write(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenComplete { [weak self] _ in
      deadline?.cancel()
      guard let self, case .head = state, isIdle, number == answered else { return }
      shared.expectData(from: self, within: shared.timeouts.idle)
    }
  }

  private func limitResponse(to seconds: UInt64) {
    let answered = number
    responseDeadline?.cancel()
    responseDeadline = shared.schedule(inSeconds: seconds) { [weak self] in
      guard let self else { return }
      if number != answered || owner?.isLongLived != true { abort() }
    }
  }

  private func awaitRequest() {
    state = .head(scanned: 0)
    isIdle = true
  }

  private func writeHead(
    _ status: HTTPStatus, _ length: BodyLength, closes: Bool, followedBy body: UnsafeRawBufferPointer? = nil,
    _ headers: (inout HeadWriter) -> Void
  ) {
    guard let context else { return }
    if let seconds = shared.timeouts.response { limitResponse(to: seconds) }
    shared.head.begin(status)
    headers(&shared.head)
    shared.head.end(length, closes ? .close : isHTTP10 ? .keepAlive : .implied, date: shared.dateText)
    // A single buffer takes a single write.
    var buffer = context.channel.allocator.buffer(capacity: shared.head.count + (body?.count ?? 0))
    buffer.writeBytes(shared.head.bytes)
    if let body { buffer.writeBytes(body) }
    context.write(wrapOutboundOut(buffer), promise: nil)
    needsFlush = true
  }

  private func sendContinue() {
    guard let context else { return }
    context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\r\n")), promise: nil)
  }

  private func flushIfNeeded() {
    guard needsFlush else { return }
    needsFlush = false
    context?.flush()
  }

  // MARK: closing

  /// Rejects a malformed request. The rest of the connection cannot be parsed.
  private func refuse(_ error: RequestError) { refuse(error.status, error.text) }

  private func turnAway(_ surplus: SurplusConnection) {
    shared.handler.refusedConnection(from: surplus.address, limit: surplus.limit)
    refuse(.tooManyRequests, SurplusConnection.refusal)
  }

  private func refuse(_ status: HTTPStatus, _ text: String) {
    var text = text
    text.withUTF8 { body in
      writeHead(status, .known(body.count), closes: true, followedBy: UnsafeRawBufferPointer(body)) {
        $0.write("Content-Type: text/plain; charset=utf-8\r\n")
      }
    }
    answered(closes: true)
  }

  /// Half-closes and waits for the client to close. Closing while it still sends would reset the connection and discard
  /// the response.
  private func linger() {
    state = .lingering
    surplus?.release()
    input = nil
    guard let context else { return }
    flushIfNeeded()
    shared.expectNothing(from: self)
    // If the client has half-closed, closing our side drops pending writes, so they are flushed first.
    let sent =
      hasInputEnded ? context.writeAndFlush(wrapOutboundOut(ByteBuffer())) : context.close(mode: .output)
    sent.assumeIsolated().whenComplete { [weak self] result in
      guard let self, case .lingering = state else { return }
      // The timeout for closing starts only after the client has read the response.
      guard case .success = result, !hasInputEnded else { return abort() }
      shared.expectData(from: self, within: surplus == nil ? Deadline.progress : Deadline.surplus)
    }
  }

  /// A request, or the rest of one, did not arrive in time.
  func timedOut() {
    if let surplus, case .head = state { return turnAway(surplus) }
    switch state {
    // An unsolicited response would be mistaken for that of the next request.
    case .head where input == nil: abort()
    case .body, .head: refuse(.timeout)
    case .discarding, .lingering, .answering, .closed: abort()
    }
  }

  /// Closes once no response is in progress. Blocking requests are aborted.
  func drain() {
    isDraining = true
    guard case .answering = state, owner?.isWaiting != true else { return abort() }
  }

  func abort() { context?.close(promise: nil) }
}
