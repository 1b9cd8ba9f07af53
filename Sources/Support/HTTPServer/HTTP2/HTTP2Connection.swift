import Basics
import NIOCore
import NIOHTTP2

/// One client connection that uses HTTP/2: passes frames to their `HTTP2Stream`, and ends the connection.
///
/// Streams are plain objects rather than channels, because a client may keep thousands of blocking queries open.
final class HTTP2Connection: ChannelInboundHandler, NIOHTTP2FrameDelegate {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  let shared: LoopConnections
  let quota: StreamQuota
  /// The maximum bytes of a request head.
  let headLimit: Int
  let surplus: SurplusConnection?
  private(set) var client = IncomingRequest.Client(address: "", port: nil)
  /// Streams that are only sending an error, and do not count towards the quota.
  var refusals = 0
  private var context: ChannelHandlerContext?
  private var streams: [HTTP2StreamID: HTTP2Stream] = [:]
  private var lastStream = HTTP2StreamID.rootStream
  private var window = ReceiveWindow(target: HTTP2Limits.connectionWindow)
  /// The window with which the client lets each response begin.
  private var responseWindow = HTTP2Limits.initialWindow
  /// Runs while there is no stream.
  private var deadline: Scheduled<Void>?
  private let output = HTTP2Output()
  private var isReading = false

  /// Whether the connection takes no more streams.
  private var isDraining = false
  /// Whether the client was told of an error that concerns the whole connection.
  private var hasFailed = false

  init(_ shared: LoopConnections, quota: StreamQuota, surplus: SurplusConnection? = nil) {
    self.shared = shared
    self.quota = quota
    self.surplus = surplus
    headLimit = quota.limits().headSize
  }

  /// For the pipeline, in this order.
  var handlers: [any ChannelHandler] {
    let codec = NIOHTTP2Handler(
      mode: .server, frameDelegate: self, connectionConfiguration: HTTP2Limits.connection(headSize: headLimit),
      streamConfiguration: HTTP2Limits.stream)
    return [output, EarlyAcknowledgementHandler(), CompactReads(), codec, self]
  }

  // MARK: channel events

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    client = IncomingRequest.Client(address: context.remoteAddress?.ipAddress ?? "", port: context.remoteAddress?.port)
    shared.add(self)
    expectStream(within: surplus == nil ? shared.timeouts.head : Deadline.surplus)
  }

  func handlerRemoved(context: ChannelHandlerContext) { leave() }

  func channelInactive(context: ChannelHandlerContext) {
    leave()
    context.fireChannelInactive()
  }

  private func leave() {
    context = nil
    for stream in Array(streams.values) { stream.close() }
    deadline.take()?.cancel()
    shared.remove(self)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard self.context != nil else { return }
    isReading = true
    let frame = unwrapInboundIn(data)
    switch frame.payload {
    case .headers(let head):
      if frame.streamID > lastStream { return open(frame.streamID, head) }
      // Trailers mean nothing to handlers.
      streams[frame.streamID]?.receive(ByteBuffer(), isLast: head.endStream)
    case .data(let part):
      guard case .byteBuffer(let bytes) = part.data else { return }
      streams[frame.streamID]?.receive(bytes, isLast: part.endStream)
    case .settings(.settings(let settings)):
      for setting in settings where setting.parameter == .initialWindowSize { setResponseWindow(setting.value) }
    default: break
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    isReading = false
    context.flush()
    context.fireChannelReadComplete()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if let closed = event as? StreamClosedEvent {
      // A stream that has ended regularly stays until its response has reached the socket.
      if closed.reason != nil { streams[closed.streamID]?.close() }
    } else if let update = event as? NIOHTTP2WindowUpdatedEvent, let size = update.inboundWindowSize {
      if update.streamID == .rootStream { refillWindow(from: size) } else { streams[update.streamID]?.windowIs(size) }
    }
  }

  func wroteFrame(_ frame: HTTP2Frame) {
    switch frame.payload {
    case .headers(let head) where head.headers.first?.value != "100":
      output.nextFields = streams[frame.streamID]?.unsentFields.take()
    case .goAway(_, let code, _) where code != .noError: hasFailed = true
    default: break
    }
  }

  /// The codec reports errors of single streams here, too. Those must not end the other streams.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if hasFailed { return abort() }
    switch error {
    case let error as NIOHTTP2Errors.StreamError: streams[error.streamID]?.reset(.internalError)
    // A frame has crossed a reset or a GOAWAY.
    case is NIOHTTP2Errors.NoSuchStream, is NIOHTTP2Errors.RaisedGoawayLastStreamID: break
    case is NIOHTTP2Errors.UnableToSerializeFrame: abort()
    // The codec has reset the stream. After our own GOAWAY it cannot send another, so `hasFailed` proves nothing then.
    case is any NIOHTTP2Error where !isDraining: break
    default: abort()
    }
  }

  // MARK: streams

  private func open(_ id: HTTP2StreamID, _ head: HTTP2Frame.FramePayload.Headers) {
    lastStream = id
    if isDraining { return send(.rstStream(.refusedStream), on: id) }
    deadline.take()?.cancel()
    let stream = HTTP2Stream(id, of: self)
    streams[id] = stream
    stream.start(head.headers, isLast: head.endStream)
    if surplus != nil { goAway() }
  }

  func remove(_ id: HTTP2StreamID) {
    streams[id] = nil
    guard streams.isEmpty else { return }
    if isDraining { closeSoon() } else { expectStream(within: shared.timeouts.idle) }
  }

  private func expectStream(within seconds: UInt64?) {
    guard let seconds, context != nil else { return }
    deadline = shared.schedule(inSeconds: seconds) { [self] in
      if let surplus { shared.handler.refusedConnection(from: surplus.address, limit: surplus.limit) }
      goAway()
    }
  }

  // MARK: flow control

  /// Bodies are limited stream by stream, so the window of the connection never holds the client back.
  private func refillWindow(from size: Int) {
    window.size = size
    guard !isDraining || !streams.isEmpty, let increment = window.refill() else { return }
    write(.windowUpdate(windowSizeIncrement: increment), on: .rootStream).assumeIsolated()
      .whenComplete { [self] _ in window.isUpdating = false }
    flush()
  }

  /// A smaller initial window can make the window of a response negative. `NIOHTTP2Handler` traps if it then has to send
  /// the empty frame that ends a streamed response, so those are reset.
  private func setResponseWindow(_ size: Int) {
    if size < responseWindow {
      for stream in Array(streams.values) where stream.isStreamed { stream.reset(.flowControlError) }
    }
    responseWindow = size
  }

  // MARK: output

  /// The future succeeds when the socket has accepted the frame. `flush` must follow before the event loop continues.
  func write(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID) -> EventLoopFuture<Void> {
    guard let context else { return shared.loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
    return context.write(wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)))
  }

  func send(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID) {
    context?.write(wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)), promise: nil)
    flush()
  }

  /// The codec must not be left with unflushed frames: when the socket becomes writable, it would send data before its headers.
  func flush() {
    if !isReading { context?.flush() }
  }

  // MARK: closing

  /// Closes once no response is in progress. Blocking requests are reset.
  func drain() {
    goAway()
    for stream in Array(streams.values) { stream.drain() }
  }

  /// Tells the client which streams will still be answered (RFC 9113 section 6.8).
  private func goAway() {
    guard !isDraining else { return }
    isDraining = true
    send(.goAway(lastStreamID: lastStream, errorCode: .noError, opaqueData: nil), on: .rootStream)
    if streams.isEmpty { closeSoon() }
  }

  /// Closes after the frames of the current read or write have been flushed.
  private func closeSoon() {
    context?.eventLoop.assumeIsolated().execute { [self] in abort() }
  }

  func abort() {
    isDraining = true

    context?.close(promise: nil)
  }
}
