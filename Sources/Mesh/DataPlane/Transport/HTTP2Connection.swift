import NIOCore
import NIOHTTP2

/// Either end of HTTP/2. NIOHTTP2 keeps the protocol; streams are plain objects here, since a channel for each would cost more
/// than passing a request on.
final class HTTP2Connection: Receiver, ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  static let streamsMax = 256
  /// Bytes. Only the windows of streams hold a sender back, so that a slow one does not stop the others.
  private static let window = 1 << 30

  let connection: Connection
  /// Gives a caller's new stream its delegate; nil on a connection to an instance.
  private let accept: ((any Stream) -> Void)?
  /// Hears that a stream has ended.
  var released: (() -> Void)?
  private var context: ChannelHandlerContext?
  private var streams: [HTTP2StreamID: HTTP2Stream] = [:]
  private var lastID = -1
  /// What RFC 9113 recommends as the least, until the instance has said it.
  private var capacity = 100
  private var isDraining = false
  private var isWindowLow = true

  /// Tells errors of the connection, after which NIOHTTP2 says goodbye, from those of a stream.
  private struct Farewell: NIOHTTP2FrameDelegate {
    let connection: Connection

    func wroteFrame(_ frame: HTTP2Frame) {
      guard case .goAway(_, let code, _) = frame.payload, code != .noError, connection.isOpen else { return }
      connection.worker.count(code == .enhanceYourCalm ? .flood : .malformedRequest)
      connection.abort()
    }
  }

  init(_ connection: Connection, accept: ((any Stream) -> Void)? = nil) throws {
    self.connection = connection
    self.accept = accept
    var (whole, each) = (NIOHTTP2Handler.ConnectionConfiguration(), NIOHTTP2Handler.StreamConfiguration())
    whole.initialSettings = [
      HTTP2Setting(parameter: .maxConcurrentStreams, value: Self.streamsMax),
      HTTP2Setting(parameter: .maxHeaderListSize, value: Head.sizeMax),
      HTTP2Setting(parameter: .initialWindowSize, value: HTTP2Stream.window),
    ]
    if accept == nil { whole.initialSettings.append(HTTP2Setting(parameter: .enablePush, value: 0)) }
    // Against rapid resets (CVE-2023-44487), and above what the many callers behind another proxy cancel. An instance can
    // only reset what the proxy has opened, and some do so after every response.
    each.streamResetFrameRateLimit.maximumCount = 1000
    each.streamResetFrameRateLimit.windowLength = accept == nil ? .microseconds(1) : .seconds(5)
    whole.controlFrameRateLimit.windowLength = .milliseconds(20)
    let codec = NIOHTTP2Handler(
      mode: accept == nil ? .client : .server, frameDelegate: Farewell(connection: connection),
      connectionConfiguration: whole, streamConfiguration: each)
    connection.flushesPipeline = true
    try connection.channel.pipeline.syncOperations.addHandlers(codec, self)
    write(.rootStream, .windowUpdate(windowSizeIncrement: Self.window))
  }

  var isServer: Bool { accept != nil }
  var takesStreams: Bool { connection.isOpen && !isDraining }
  var hasRoom: Bool { takesStreams && streams.count < capacity }

  /// The head of its request has to be sent before the next one is opened.
  func open() -> HTTP2Stream {
    lastID += 2
    if lastID > 1 << 30 { isDraining = true }
    return add(HTTP2StreamID(lastID))
  }

  private func add(_ id: HTTP2StreamID) -> HTTP2Stream {
    let stream = HTTP2Stream(id, self)
    streams[id] = stream
    return stream
  }

  func remove(_ id: HTTP2StreamID, _ failure: Failure = .reset) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    stream.closed(failure)
    if isDraining, streams.isEmpty { finishSoon() }
    released?()
  }

  /// After the frame that is being written.
  private func finishSoon() { connection.worker.loop.assumeIsolated().execute { self.connection.finish() } }

  func write(_ id: HTTP2StreamID, _ payload: HTTP2Frame.FramePayload, promise: EventLoopPromise<Void>? = nil) {
    guard let context else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
    context.write(Self.wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)), promise: promise)
    connection.schedule()
  }

  // MARK: From NIOHTTP2

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard connection.isOpen else { return }
    let frame = Self.unwrapInboundIn(data)
    switch frame.payload {
    case .headers(let block):
      if let accept, Int(frame.streamID) > lastID {
        lastID = Int(frame.streamID)
        accept(add(frame.streamID))
      }
      streams[frame.streamID]?.received(block)
    case .data(let data): streams[frame.streamID]?.received(data)
    case .settings(.settings(let settings)):
      for setting in settings where setting.parameter == .maxConcurrentStreams { capacity = max(setting.value, 1) }
    case .goAway(let last, _, _):
      isDraining = true
      for id in streams.keys where !isServer && id > last { remove(id, .refused) }
      if streams.isEmpty { finishSoon() }
    default: break
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    // Comparing types is much cheaper than a cast that fails.
    if type(of: event) == StreamClosedEvent.self, let event = event as? StreamClosedEvent {
      remove(event.streamID, event.reason == .refusedStream ? .refused : .reset)
    } else if isWindowLow || unaccounted > Self.window / 8, let event = event as? NIOHTTP2WindowUpdatedEvent,
      event.streamID == .rootStream, let size = event.inboundWindowSize
    {
      let wasLow = isWindowLow
      (isWindowLow, unaccounted) = (size < Self.window / 2, 0)
      if isWindowLow, !wasLow { write(.rootStream, .windowUpdate(windowSizeIncrement: Self.window / 2)) }
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if let error = error as? NIOHTTP2Errors.StreamError, streams[error.streamID] != nil {
      remove(error.streamID)
      write(error.streamID, .rstStream(.internalError))
    } else if isServer, connection.isOpen, !(error is NIOHTTP2Errors.StreamError) {
      connection.worker.count(.malformedRequest)
    }
  }

  // MARK: From the connection

  /// Bytes since the window was last looked at.
  private var unaccounted = 0

  func received(_ bytes: ByteBuffer) {
    unaccounted += bytes.readableBytes
    connection.context?.fireChannelRead(NIOAny(bytes))
    connection.schedule()
  }

  func inputEnded() {
    connection.abort()
    closed()
  }

  func closed() {
    context = nil
    for id in streams.keys { remove(id) }
  }

  /// A caller that does not read its responses gets to make no more requests.
  func congested(_ isCongested: Bool) { if isServer { connection.pause(isCongested) } }

  func tick(_ now: NIODeadline) {
    for stream in streams.values { stream.delegate?.tick(now) }
    guard now > connection.usedAt + (isServer ? Patience.caller : Patience.pool) else { return }
    if streams.isEmpty { drain() } else if streams.values.allSatisfy({ $0.delegate == nil }) { connection.abort() }
  }

  func drain() {
    if isDraining { return }
    isDraining = true
    let last = HTTP2StreamID(isServer ? max(lastID, 0) : 0)
    if isServer || streams.isEmpty {
      write(.rootStream, .goAway(lastStreamID: last, errorCode: .noError, opaqueData: nil))
    }
    if streams.isEmpty { finishSoon() }
  }
}
