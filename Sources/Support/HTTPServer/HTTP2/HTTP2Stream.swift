import NIOCore
import NIOHPACK
import NIOHTTP2

/// One request of an `HTTP2Connection`, and its response.
final class HTTP2Stream {
  private enum State {
    case body(StreamBody)
    /// The handler has the request, and answers now or later.
    case answering
    /// The response is complete, but has not reached the socket yet.
    case delivering
    case closed
  }

  private static let success: HPACKHeaders = [":status": "200"]

  private let id: HTTP2StreamID
  private let connection: HTTP2Connection
  private var state = State.answering
  private var method = HTTPMethod.get
  private var hasRequestEnded = false
  /// The producer of a deferred response.
  private var owner: (any PendingResponse)?
  private var window = ReceiveWindow(target: HTTP2Limits.streamWindow)
  /// For the body, and later for the response.
  private var deadline: Scheduled<Void>?
  /// When the last part of the body arrived.
  private var lastProgress = NIODeadline.distantPast
  /// Whether the response is sent in parts.
  private(set) var isStreamed = false
  private var unsentBytes = 0
  /// The response's fields, from the start of the response until the codec writes its HEADERS frame.
  var unsentFields: ResponseFields?

  // What the stream costs of its client's `StreamQuota`:

  private var units = 0
  private var requestBytes = 0
  private var isEssential = false
  private var isRefused = false

  init(_ id: HTTP2StreamID, of connection: HTTP2Connection) {
    self.id = id
    self.connection = connection
  }

  var loop: any EventLoop { shared.loop }
  private var shared: LoopConnections { connection.shared }

  // MARK: the request

  func start(_ fields: HPACKHeaders, isLast: Bool) {
    hasRequestEnded = isLast
    if fields.first(name: ":method") == "HEAD" { method = .head }
    let request: IncomingRequest
    do throws(RequestError) {
      request = try IncomingRequest(fields, hasBody: !isLast, client: connection.client, limit: connection.headLimit)
    } catch {
      return refuse(error.status, error.text)
    }
    method = request.method
    requestBytes = request.bytes.readableBytes
    guard admit(request) else { return turnAway() }
    let next = shared.handler.receive(request, ResponseWriter(self))
    guard isAnswering else { return }
    switch next {
    case .respond: break
    case .reject: refuse(.badRequest, RequestError.malformed("").text)
    case .readBody(let limit, let sink, let finish):
      if case .length(let size) = request.head.body, size > limit { return finish(.failure(.tooLarge(size: size))) }
      if request.head.body == .none { return finish(.success(ByteBuffer())) }
      // A sink may hold a file and megabytes that wait for the disk.
      if sink != nil, !grow(to: StreamQuota.unitsPerConnection) { return turnAway() }
      sink?.onProgress = { [weak self] in self?.advance() }
      state = .body(StreamBody(limit: limit, sink: sink, finish: finish))
      lastProgress = loop.now
      expectBody(until: shared.timeouts.body.map { loop.now + .seconds(Int64($0)) } ?? .distantFuture)
      if request.head.expectsContinue { connection.send(.headers(.init(headers: [":status": "100"])), on: id) }
    }
  }

  func receive(_ bytes: ByteBuffer, isLast: Bool) {
    hasRequestEnded = isLast
    guard case .body(let body) = state else { return }
    requestBytes += bytes.readableBytes
    guard hold() else { return turnAway() }
    if bytes.readableBytes > 0 { lastProgress = loop.now }
    body.append(bytes)
    advance()
  }

  /// - Parameter size: the bytes that the client may still send.
  func windowIs(_ size: Int) {
    window.size = size
    advance()
  }

  /// Hands a complete body to the handler, or lets the client send more of it.
  private func advance() {
    guard case .body(let body) = state else { return }
    if let result = body.result(hasEnded: hasRequestEnded) {
      deadline.take()?.cancel()
      state = .answering
      return body.finish(result)
    }
    guard !hasRequestEnded, !body.isCongested, let increment = window.refill() else { return }
    connection.write(.windowUpdate(windowSizeIncrement: increment), on: id).assumeIsolated()
      .whenComplete { [self] _ in window.isUpdating = false }
    connection.flush()
  }

  /// One timer covers pauses and the whole body, so that no part has to move it.
  private func expectBody(until end: NIODeadline) {
    let pause = TimeAmount.seconds(Int64(connection.surplus == nil ? Deadline.progress : Deadline.surplus))
    let due = min(lastProgress + pause, end)
    guard due > loop.now else { return refuse(.requestTimeout, RequestError.timeout.text) }
    deadline = loop.assumeIsolated().scheduleTask(deadline: due) { [self] in expectBody(until: end) }
  }

  // MARK: the client's quota

  private func admit(_ request: IncomingRequest) -> Bool {
    if connection.surplus == nil, hold() { return true }
    isEssential = shared.handler.isEssential(request)
    return isEssential && hold()
  }

  /// Whether the client may have the request in memory, and so many bytes of its response.
  private func hold(responseBytes: Int = 0) -> Bool {
    isRefused || grow(to: StreamQuota.units(requestBytes: requestBytes, responseBytes: responseBytes))
  }

  private func grow(to wanted: Int) -> Bool {
    guard wanted > units else { return true }
    guard connection.quota.acquire(wanted - units, isEssential: isEssential) else { return false }
    units = wanted
    return true
  }

  private func reportLimit() {
    shared.handler.refusedConnection(
      from: connection.client.address, limit: connection.quota.limits().connectionsPerClient)
  }

  private func turnAway() {
    reportLimit()
    refuse(.tooManyRequests, connection.surplus == nil ? StreamQuota.refusal : SurplusConnection.refusal)
  }

  /// Responds to a request that is not executed.
  private func refuse(_ status: HTTPStatus, _ text: String) {
    guard connection.refusals < HTTP2Limits.refusals else { return reset(.refusedStream) }
    connection.refusals += 1
    isRefused = true
    send(status, ByteBuffer(string: text)) { $0.write("Content-Type: text/plain; charset=utf-8\r\n") }
  }

  // MARK: the response

  var isAnswering: Bool { if case .answering = state { true } else { false } }

  var isWritable: Bool { unsentBytes < HTTP2Limits.unsentBytes }

  func deferred(to owner: any PendingResponse) { self.owner = owner }

  func send(_ status: HTTPStatus, _ body: ByteBuffer, _ headers: (inout HeadWriter) -> Void) {
    guard let fields = fields(status, length: body.readableBytes, headers) else { return }
    if method == .head || body.readableBytes == 0 {
      return finish(with: .headers(.init(headers: fields, endStream: true)))
    }
    connection.send(.headers(.init(headers: fields)), on: id)
    finish(with: .data(.init(data: .byteBuffer(body), endStream: true)))
  }

  func begin(_ status: HTTPStatus, length: Int?, _ headers: (inout HeadWriter) -> Void) {
    guard let fields = fields(status, length: length, headers) else { return }
    isStreamed = true
    connection.send(.headers(.init(headers: fields)), on: id)
  }

  func write(_ part: ByteBuffer) -> EventLoopFuture<Void> {
    if method == .head { return loop.makeSucceededVoidFuture() }
    let count = part.readableBytes
    unsentBytes += count
    guard holdResponse(unsentBytes) else { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    let sent = connection.write(.data(.init(data: .byteBuffer(part))), on: id)
    sent.assumeIsolated().whenComplete { [self] _ in unsentBytes -= count }
    connection.flush()
    return sent
  }

  func end() { finish(with: .data(.init(data: .byteBuffer(ByteBuffer()), endStream: true))) }

  /// The status with which the codec begins the response; nil if it cannot be sent, in which case the stream is reset.
  private func fields(_ status: HTTPStatus, length: Int?, _ headers: (inout HeadWriter) -> Void) -> HPACKHeaders? {
    let date = shared.dateText
    shared.head.clear()
    headers(&shared.head)
    let fields = ResponseFields(lines: shared.head.bytes, length: length, date: date)
    guard holdResponse(length ?? 0) else { return nil }
    unsentFields = fields
    deadline.take()?.cancel()
    if let seconds = shared.timeouts.response {
      deadline = shared.schedule(inSeconds: seconds) { [self] in
        if owner?.isLongLived != true { reset(.cancel) }
      }
    }
    return status == .ok ? Self.success : [":status": String(status.code)]
  }

  /// Resets the stream if the client has too many responses that it does not read.
  private func holdResponse(_ bytes: Int) -> Bool {
    if hold(responseBytes: bytes) { return true }
    reportLimit()
    reset(.enhanceYourCalm)
    return false
  }

  private func finish(with last: HTTP2Frame.FramePayload) {
    if case .closed = state { return }
    state = .delivering
    owner = nil
    connection.write(last, on: id).assumeIsolated().whenComplete { [self] result in
      switch result {
      case .success where hasRequestEnded: close()
      // The rest of the request is not needed (RFC 9113 section 8.1).
      case .success: reset(.noError)
      case .failure(is NIOHTTP2Errors.StreamClosed), .failure(is NIOHTTP2Errors.NoSuchStream): close()
      case .failure: reset(.internalError)
      }
    }
    connection.flush()
  }

  // MARK: closing

  /// The server is shutting down: only a response that is in progress may continue.
  func drain() {
    switch state {
    case .body: reset(.refusedStream)
    case .answering where owner?.isWaiting == true: reset(.cancel)
    case .answering, .delivering, .closed: break
    }
  }

  func reset(_ code: HTTP2ErrorCode) {
    if case .closed = state { return }
    close()
    connection.send(.rstStream(code), on: id)
  }

  /// Forgets the stream, and cancels the work on its response.
  func close() {
    if case .closed = state { return }
    state = .closed
    deadline.take()?.cancel()
    connection.quota.release(units)
    if isRefused { connection.refusals -= 1 }
    connection.remove(id)
    owner.take()?.cancel()
  }
}
