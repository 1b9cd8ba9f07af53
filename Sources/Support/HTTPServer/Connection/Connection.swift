import NIOCore

/// One client connection: takes requests out of the bytes that arrive, one at a time, hands each to the handler and sends the
/// response. Later requests wait as bytes until the one before is answered, so responses keep the order of requests.
final class Connection: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum State {
    /// Before or inside the head of a request; so many of its bytes were already searched for its end.
    case head(scanned: Int)
    case body(IncomingBody)
    /// The handler has the request, and answers now or later.
    case answering
    /// The rest of a body that is not read arrives.
    case discarding(DiscardedBody)
    /// The last response was sent: the client reads it and closes.
    case lingering
    case closed
  }

  /// Bytes of pipelined requests that are buffered; beyond, nothing more is read.
  private static let heldLimit = 64 * 1024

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
  /// The client's address, with which all requests come.
  private lazy var client: IncomingRequest.Client = {
    let address = context?.channel.remoteAddress
    return IncomingRequest.Client(address: address?.ipAddress ?? "", port: address?.port)
  }()
  /// Whether the client has closed its side. It may still read (`nc -N`, some probes) or be gone: both look the same until
  /// something is written to it. So requests that are answered soon are answered, and long-lived ones are cancelled: a client that
  /// waits for minutes keeps its side open, and nothing may be kept for clients that are gone.
  private var hasInputEnded = false

  // The request under way:

  /// Tells it apart from others of this connection, to which a response might come too late.
  private var number: UInt64 = 0
  /// Whether it was made in HTTP/1.0.
  private var isHTTP10 = false
  /// Whether the response has no body, whatever the handler says (a HEAD request).
  private var isHead = false
  /// Whether the connection ends with the response.
  private var closesAfterResponse = false
  /// The body, until it was read.
  private var unreadBody = RequestHead.Body.none
  /// How the client knows where a response in parts ends.
  private var length = BodyLength.chunked
  /// Who works on a deferred response.
  private var owner: (any PendingResponse)?

  /// The sweep by which the client has to have done what it is expected to.
  var deadline: UInt64 = 0
  /// Between a response and the next request, for which there is no deadline.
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
    shared.expectData(from: self, within: surplus == nil ? Deadline.head : Deadline.surplus)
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

  /// While a response is under way and enough of the next requests is here, the client has to wait.
  func read(context: ChannelHandlerContext) {
    switch state {
    case .answering where isFull: hasDelayedRead = true
    case .body(let body) where body.isCongested: hasDelayedRead = true
    default: context.read()
    }
  }

  private var isFull: Bool { (input?.readableBytes ?? 0) > Self.heldLimit }

  private func leave() {
    let owner = owner
    self.owner = nil
    state = .closed
    input = nil
    context = nil
    shared.remove(self)
    owner?.cancel()
  }

  // MARK: requests

  /// Processes the buffered bytes as far as possible.
  private func advance() {
    guard !isAdvancing else { return }
    isAdvancing = true
    defer { isAdvancing = false }
    var goesOn = true
    while goesOn {
      switch state {
      case .head(let scanned): goesOn = readHead(scanned: scanned)
      case .body(let body): goesOn = readBody(body)
      case .discarding(let body): goesOn = discard(body)
      case .lingering:
        input = nil
        goesOn = false
      case .answering, .closed: goesOn = false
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
    case .incomplete(let scanned):
      // From its first byte, however steadily the others follow.
      if isIdle, input?.readableBytes != 0 {
        isIdle = false
        shared.expectData(from: self, within: Deadline.head)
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

  private func receive(_ head: RequestHead, _ bytes: ByteBuffer) {
    number &+= 1
    isHTTP10 = head.isHTTP10
    isHead = head.method == .head
    unreadBody = head.body
    // A client that asked whether to send its body may or may not do so: only closing makes the two sides agree.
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
        shared.expectData(from: self, within: surplus == nil ? Deadline.progress : Deadline.surplus)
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
      shared.expectData(from: self, within: Deadline.progress)
      return false
    }
    do throws(RequestError) {
      guard try body.discard(&input) else {
        shared.expectData(from: self, within: Deadline.progress)
        return false
      }
      shared.expectNothing(from: self)
      awaitRequest()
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

  // MARK: responses in parts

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

  /// Goes on with the next request.
  private func answered(closes: Bool) {
    owner = nil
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

  private func awaitRequest() {
    state = .head(scanned: 0)
    isIdle = true
  }

  private func writeHead(
    _ status: HTTPStatus, _ length: BodyLength, closes: Bool, followedBy body: UnsafeRawBufferPointer? = nil,
    _ headers: (inout HeadWriter) -> Void
  ) {
    guard let context else { return }
    shared.head.begin(status)
    headers(&shared.head)
    shared.head.end(length, closes ? .close : isHTTP10 ? .keepAlive : .implied, date: shared.dateText)
    // One buffer for both is one write.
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

  // MARK: endings

  /// Answers bytes that are no request, after which nothing on the connection can be understood.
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

  /// Says that nothing more will come, and waits until the client closes: closing while it still sends would make its
  /// system throw our response away.
  private func linger() {
    state = .lingering
    surplus?.release()
    input = nil
    guard let context else { return }
    flushIfNeeded()
    shared.expectNothing(from: self)
    // Once the client's side has ended, ending ours closes the connection and drops what waits to be sent: that goes first.
    let sent =
      hasInputEnded ? context.writeAndFlush(wrapOutboundOut(ByteBuffer())) : context.close(mode: .output)
    sent.assumeIsolated().whenComplete { [weak self] result in
      guard let self, case .lingering = state else { return }
      // However long the client takes to read a response, it then has to close in time.
      guard case .success = result, !hasInputEnded else { return abort() }
      shared.expectData(from: self, within: surplus == nil ? Deadline.progress : Deadline.surplus)
    }
  }

  /// A request, or the rest of one, did not come in time.
  func timedOut() {
    if let surplus, case .head = state { return turnAway(surplus) }
    switch state {
    // A response that nobody asked for would be taken for that of the next request.
    case .head where input == nil: abort()
    case .body, .head: refuse(.timeout)
    case .discarding, .lingering, .answering, .closed: abort()
    }
  }

  /// Closes as soon as no response is under way. One that depends on others is given up.
  func drain() {
    isDraining = true
    guard case .answering = state, owner?.isWaiting != true else { return abort() }
  }

  func abort() { context?.close(promise: nil) }
}
