import NIOCore
import NIOHPACK
import NIOHTTP2
import ProconsulHTTPServer

/// Either side of HTTP/2. NIOHTTP2 implements the protocol. Streams are plain objects here, because a child channel for each
/// would cost more than forwarding the request.
final class HTTP2Connection: ConnectionDelegate, ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  enum Role {
    /// `onRequest` gives a new stream its delegate.
    case server(onRequest: (any HTTPStream) -> Void)
    case client(onStreamClosed: () -> Void)
  }

  private enum State {
    case active
    /// No new streams are opened, and the connection closes after the last one.
    case draining
  }

  /// The connection's receive window. It is huge, so that only stream windows apply back-pressure and a slow stream does not
  /// stall the others.
  private struct ReceiveWindow {
    static let size = 1 << 30

    /// True from when an update is sent until NIOHTTP2 reports the larger window.
    private var isLow = true
    var bytesSinceCheck = 0

    var needsCheck: Bool { isLow || bytesSinceCheck > Self.size / 8 }

    /// - Returns: the increment to send, if one is due.
    mutating func check(remaining: Int) -> Int? {
      let wasLow = isLow
      isLow = remaining < Self.size / 2
      bytesSinceCheck = 0
      return isLow && !wasLow ? Self.size / 2 : nil
    }
  }

  /// Sees each frame just before its bytes are written. It replaces stand-ins, and detects connection errors, which NIOHTTP2
  /// answers with GOAWAY, as opposed to stream errors.
  private struct FrameObserver: NIOHTTP2FrameDelegate {
    let connection: Connection
    let literalBlocks: LiteralHeaderBlocks

    func wroteFrame(_ frame: HTTP2Frame) {
      if case .headers(let content) = frame.payload, let block = literalBlocks.block(for: content.headers) {
        connection.rewriteNextWrite = { LiteralHeaderBlocks.frames(of: block, replacing: $0) }
      }
      guard case .goAway(_, let code, _) = frame.payload, code != .noError, connection.isOpen else { return }
      connection.worker.countRejection(code == .enhanceYourCalm ? .flood : .malformedRequest)
      connection.abort()
    }
  }

  /// As in Envoy.
  static let concurrentStreamsMax = 1024
  /// NIOHTTP2 ends the whole connection at its limit for headers. So that lies this far above the one that ends a stream.
  private static let headSizeMargin = 64 << 10

  let connection: Connection
  let isServer: Bool
  let maxHeadSize: Int
  private let literalBlocks = LiteralHeaderBlocks()
  private let role: Role
  private var state = State.active
  private var context: ChannelHandlerContext?
  private var streams: [HTTP2StreamID: HTTP2Stream] = [:]
  private var lastStreamID = -1
  /// Until the peer's settings arrive, the minimum that RFC 9113 recommends.
  private var peerMaxConcurrentStreams = 100
  private var peerInitialWindow = 65_535
  private var window = ReceiveWindow()
  private var earlyAcknowledgement = EarlyAcknowledgement()

  init(_ connection: Connection, role: Role, maxHeadSize: Int = Head.sizeMax) throws {
    self.connection = connection
    self.role = role
    self.maxHeadSize = maxHeadSize
    isServer = if case .server = role { true } else { false }
    connection.flushesPipeline = true
    let codec = makeCodec(maxHeadSize: maxHeadSize + Self.headSizeMargin)
    try connection.channel.pipeline.syncOperations.addHandlers(codec, self)
    write(.windowUpdate(windowSizeIncrement: ReceiveWindow.size), on: .rootStream)
  }

  private func makeCodec(maxHeadSize: Int) -> NIOHTTP2Handler {
    var settings = NIOHTTP2Handler.ConnectionConfiguration()
    settings.initialSettings = [
      HTTP2Setting(parameter: .maxConcurrentStreams, value: Self.concurrentStreamsMax),
      HTTP2Setting(parameter: .maxHeaderListSize, value: maxHeadSize),
      HTTP2Setting(parameter: .initialWindowSize, value: HTTP2Stream.windowSize),
    ]
    if !isServer { settings.initialSettings.append(HTTP2Setting(parameter: .enablePush, value: 0)) }
    // Enough frames of 16 KiB for the largest head.
    settings.maximumSequentialContinuationFrames = max(
      settings.maximumSequentialContinuationFrames, maxHeadSize >> 14 + 1)
    settings.controlFrameRateLimit.windowLength = .milliseconds(20)
    // Stops rapid resets (CVE-2023-44487), yet allows for the cancellations of many clients behind another proxy. Upstreams
    // are exempt: they can reset only streams that the proxy has opened, and some do so after every response.
    var streamSettings = NIOHTTP2Handler.StreamConfiguration()
    streamSettings.streamResetFrameRateLimit.maximumCount = 2000
    streamSettings.streamResetFrameRateLimit.windowLength = isServer ? .seconds(5) : .microseconds(1)
    return NIOHTTP2Handler(
      mode: isServer ? .server : .client,
      frameDelegate: FrameObserver(connection: connection, literalBlocks: literalBlocks),
      connectionConfiguration: settings, streamConfiguration: streamSettings)
  }

  // MARK: Streams

  var canOpenStream: Bool { connection.isOpen && state == .active && streams.count < peerMaxConcurrentStreams }

  /// The head of the request must be sent before the next stream is opened.
  func openStream() -> HTTP2Stream {
    lastStreamID += 2
    if lastStreamID > 1 << 30 { state = .draining }
    return addStream(HTTP2StreamID(lastStreamID))
  }

  private func addStream(_ id: HTTP2StreamID) -> HTTP2Stream {
    let stream = HTTP2Stream(id, on: self)
    streams[id] = stream
    return stream
  }

  /// - Parameter failure: reported if the stream still has a delegate.
  func removeStream(_ id: HTTP2StreamID, failure: Failure = .reset) {
    guard let stream = streams.removeValue(forKey: id) else { return }
    stream.closed(failure)
    finishIfDrained()
    if case .client(let onStreamClosed) = role { onStreamClosed() }
  }

  private func finishIfDrained() {
    guard state == .draining, streams.isEmpty else { return }
    // In a task of its own, so that the frame that is being written gets out.
    connection.worker.isolatedLoop.execute { self.connection.finish() }
  }

  func write(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID, promise: EventLoopPromise<Void>? = nil) {
    guard let context else {
      promise?.fail(ChannelError.ioOnClosedChannel)
      return
    }
    context.write(Self.wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)), promise: promise)
    connection.scheduleFlush()
  }

  func write(_ fields: HPACKHeaders, ends: Bool, on id: HTTP2StreamID, promise: EventLoopPromise<Void>?) {
    guard LiteralHeaderBlocks.isNeeded(for: fields) else {
      write(.headers(.init(headers: fields, endStream: ends)), on: id, promise: promise)
      return
    }
    let written = promise ?? connection.worker.loop.makePromise()
    let standIn = literalBlocks.standIn(for: fields, until: written.futureResult)
    write(.headers(.init(headers: standIn, endStream: ends)), on: id, promise: written)
  }

  // MARK: Events of NIOHTTP2

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard connection.isOpen else { return }
    let frame = Self.unwrapInboundIn(data)
    switch frame.payload {
    case .headers(let block):
      if case .server(let onRequest) = role, Int(frame.streamID) > lastStreamID {
        lastStreamID = Int(frame.streamID)
        onRequest(addStream(frame.streamID))
      }
      streams[frame.streamID]?.received(block)
    case .data(let data):
      streams[frame.streamID]?.received(data)
    case .settings(.settings(let settings)):
      for setting in settings { apply(setting) }
    case .goAway(let lastProcessed, _, _):
      state = .draining
      for id in streams.keys where !isServer && id > lastProcessed { removeStream(id, failure: .refusedStream) }
      finishIfDrained()
    default: break
    }
  }

  private func apply(_ setting: HTTP2Setting) {
    if setting.parameter == .maxConcurrentStreams { peerMaxConcurrentStreams = max(setting.value, 1) }
    guard setting.parameter == .initialWindowSize else { return }
    if setting.value < peerInitialWindow {
      for stream in Array(streams.values) { stream.initialWindowShrank(to: setting.value) }
    }
    peerInitialWindow = setting.value
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    // Comparing types is much cheaper than a cast that fails.
    if type(of: event) == StreamClosedEvent.self, let event = event as? StreamClosedEvent {
      removeStream(event.streamID, failure: event.reason == .refusedStream ? .refusedStream : .reset)
    } else if window.needsCheck, let event = event as? NIOHTTP2WindowUpdatedEvent, event.streamID == .rootStream {
      guard let remaining = event.inboundWindowSize, let increment = window.check(remaining: remaining) else { return }
      write(.windowUpdate(windowSizeIncrement: increment), on: .rootStream)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if let error = error as? NIOHTTP2Errors.StreamError {
      guard streams[error.streamID] != nil else { return }
      removeStream(error.streamID)
      write(.rstStream(.internalError), on: error.streamID)
    } else if isServer, connection.isOpen {
      connection.worker.countRejection(.malformedRequest)
    }
  }

  // MARK: Events of the connection

  func received(_ bytes: ByteBuffer) {
    window.bytesSinceCheck += bytes.readableBytes
    let input = isServer ? earlyAcknowledgement.rewrite(bytes) : bytes
    connection.context?.fireChannelRead(NIOAny(input))
    connection.scheduleFlush()
  }

  func inputEnded() {
    connection.abort()
    closed()
  }

  func closed() {
    context = nil
    for id in streams.keys { removeStream(id) }
  }

  /// A client that does not read its responses cannot send more requests.
  func backPressureChanged(_ isCongested: Bool) {
    if isServer { connection.setPaused(isCongested) }
  }

  func tick(_ now: NIODeadline) {
    for stream in streams.values { stream.delegate?.tick(now) }
    let idleTimeout = isServer ? Timeouts.downstreamIdle : Timeouts.upstreamIdle
    guard now > connection.lastActivity + idleTimeout else { return }
    if streams.isEmpty {
      drain()
    } else if streams.values.allSatisfy({ $0.delegate == nil }) {
      // Only frames that the peer does not accept are left.
      connection.abort()
    }
  }

  func drain() {
    guard state == .active else { return }
    state = .draining
    if isServer || streams.isEmpty {
      let lastProcessed = HTTP2StreamID(isServer ? max(lastStreamID, 0) : 0)
      write(.goAway(lastStreamID: lastProcessed, errorCode: .noError, opaqueData: nil), on: .rootStream)
    }
    finishIfDrained()
  }
}
