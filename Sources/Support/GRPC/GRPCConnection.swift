import Basics
package import NIOCore
package import NIOHPACK
import NIOHTTP2
import Synchronization

/// Receives the responses of a call, on the event loop of its connection.
package protocol GRPCResponses: AnyObject, Sendable {
  /// The server accepted the call.
  func begun(_ metadata: HPACKHeaders)
  func received(_ message: ByteBuffer)
  /// The call ended; nothing follows.
  func ended(_ status: GRPCStatus)
}

extension GRPCResponses {
  package func begun(_ metadata: HPACKHeaders) {}
}

/// A client connection. It is created on its event loop; its methods may be called from any thread.
package final class GRPCConnection: Sendable {
  package let loop: any EventLoop
  private let channel: any Channel
  private let settings: GRPCSettings
  private let authority: String
  private let scheme: String
  private let multiplexer: NIOHTTP2Handler.StreamMultiplexer
  private let over = Atomic(false)
  private let firstBytes = FirstBytes()

  /// Starts HTTP/2 on a channel, beginning with the preface. Must be called on its event loop.
  ///
  /// - Parameter authority: the `:authority` of the calls.
  package init(
    on channel: any Channel, authority: String, scheme: String = "http", settings: GRPCSettings = GRPCSettings()
  ) throws {
    self.scheme = scheme
    self.channel = channel
    self.settings = settings
    self.authority = authority
    loop = channel.eventLoop
    let http2 = NIOHTTP2Handler(
      mode: .client, eventLoop: channel.eventLoop, connectionConfiguration: settings.connection,
      streamConfiguration: settings.stream
    ) { $0.eventLoop.makeFailedFuture(GRPCStatus(.internal, "servers cannot start calls")) }
    let pipeline = channel.pipeline.syncOperations
    try pipeline.addHandlers([firstBytes, CompactReads(), http2, GRPCKeepalive(settings, isServer: false)])
    multiplexer = try http2.syncMultiplexer()
    try pipeline.addHandler(EndWatcher { [weak self] in self?.over.store(true, ordering: .releasing) })
  }

  /// Whether no further calls can be made.
  package var isOver: Bool { over.load(ordering: .acquiring) }

  /// Completes when the connection is closed.
  package func whenClosed(_ action: @escaping @Sendable () -> Void) {
    channel.closeFuture.whenComplete { _ in action() }
  }

  /// Starts a call.
  ///
  /// - Parameters:
  ///   - message: the only request; nil if requests follow with `GRPCClientCall.send`.
  ///   - responses: retained until the call ends.
  @discardableResult
  package func call(
    _ path: String, _ message: [UInt8]?, metadata: HPACKHeaders = HPACKHeaders(), _ responses: any GRPCResponses
  ) -> GRPCClientCall {
    let call = GRPCClientCall(loop, responses, firstBytes)
    if isOver {
      call.end(GRPCStatus(.unavailable, "the connection is closing"))
      return call
    }
    var headers: HPACKHeaders = [
      ":method": "POST", ":scheme": scheme, ":path": path, ":authority": authority,
      "content-type": "application/grpc", "te": "trailers",
    ]
    headers.add(contentsOf: metadata)
    let begin = headers
    multiplexer.createStreamChannel { [settings] channel in
      channel.eventLoop.makeCompletedFuture {
        let handler = GRPCClientCallHandler(call, head: begin, message, bytesMax: settings.messageBytesMax)
        try channel.pipeline.syncOperations.addHandler(handler)
        GRPCMetrics.client.count(call: channel)
      }
    }.whenFailure { error in call.end(GRPCStatus(.unavailable, "\(error)")) }
    return call
  }

  package func close() {
    firstBytes.expectNone()
    channel.close(promise: nil)
  }
}

/// Records whether the peer has sent any data. In HTTP/2 both sides send first, so a peer that closes the connection without
/// any data does not support it, as in older servers.
final class FirstBytes: ChannelInboundHandler, Sendable {
  typealias InboundIn = ByteBuffer

  private let isMissing = Atomic(true)

  /// This side closes the connection, possibly before the peer could send anything.
  func expectNone() { isMissing.store(false, ordering: .releasing) }

  /// The final status of a call.
  func meaning(of status: GRPCStatus) -> GRPCStatus {
    status.code == .unavailable && isMissing.load(ordering: .acquiring) ? .notSpoken : status
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    isMissing.store(false, ordering: .releasing)
    context.fireChannelRead(data)
  }
}

/// Detects that a connection is closed or accepts no more calls.
private final class EndWatcher: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  private let ended: () -> Void

  init(_ ended: @escaping () -> Void) { self.ended = ended }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is GRPCGoAway { ended() }
    context.fireUserInboundEventTriggered(event)
  }

  func channelInactive(context: ChannelHandlerContext) {
    ended()
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { ended() }
}

/// One outgoing call.
package final class GRPCClientCall: Sendable {
  /// The state that only the event loop may access.
  private final class Confined {
    var responses: (any GRPCResponses)?
    var channel: (any Channel)?
    var isReading = true
    /// The frames that were sent before the stream was open.
    var early: [(frame: HTTP2Frame.FramePayload, written: EventLoopPromise<Void>?)] = []

    init(responses: (any GRPCResponses)?) {
      self.responses = responses
    }
  }

  private let loop: any EventLoop
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }
  private let firstBytes: FirstBytes

  fileprivate var responses: (any GRPCResponses)? { confined.responses }

  init(_ loop: any EventLoop, _ responses: any GRPCResponses, _ firstBytes: FirstBytes) {
    self.loop = loop
    self.firstBytes = firstBytes
    box = .makeBoxSendingValue(Confined(responses: responses), eventLoop: loop)
  }

  /// Cancels the call. `responses` receives nothing more.
  package func cancel() {
    onLoop { [self] in
      confined.responses = nil
      dropEarlyFrames()
      confined.channel?.close(promise: nil)
      confined.channel = nil
    }
  }

  /// Sends requests that already have their prefix (`ByteBuffer.writeGRPCMessage`).
  ///
  /// - Parameter written: completed when they have left the process.
  package func send(_ messages: ByteBuffer, isLast: Bool = false, written: EventLoopPromise<Void>? = nil) {
    onLoop { [self] in
      let frame = HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(messages), endStream: isLast))
      if let channel = confined.channel { return channel.writeAndFlush(frame, promise: written) }
      confined.early.append((frame, written))
      if confined.responses == nil { dropEarlyFrames() }
    }
  }

  fileprivate func sendEarlyFrames() {
    guard let channel = confined.channel else { return }
    for (frame, written) in confined.early { channel.write(frame, promise: written) }
    confined.early = []
    channel.flush()
  }

  private func dropEarlyFrames() {
    for (_, written) in confined.early { written?.fail(ChannelError.ioOnClosedChannel) }
    confined.early = []
  }

  /// Whether to read further messages. If not, flow control stops the peer.
  package func setReading(_ isReading: Bool) {
    onLoop { [self] in
      guard self.confined.isReading != isReading else { return }
      self.confined.isReading = isReading
      confined.channel?.setOption(.autoRead, value: isReading).whenFailure { _ in }
      if isReading { confined.channel?.read() }
    }
  }

  private func onLoop(_ work: @escaping @Sendable () -> Void) {
    if loop.inEventLoop { work() } else { loop.execute(work) }
  }

  fileprivate func opened(_ channel: any Channel) {
    self.confined.channel = channel
    if confined.responses == nil { return channel.close(promise: nil) }
    if !confined.isReading { channel.setOption(.autoRead, value: false).whenFailure { _ in } }
  }

  func end(_ status: GRPCStatus) {
    onLoop { [self] in
      let responses = confined.responses
      self.confined.responses = nil
      confined.channel = nil
      dropEarlyFrames()
      responses?.ended(firstBytes.meaning(of: status))
    }
  }
}

/// Converts a call to HTTP/2 frames, and frames to responses.
final class GRPCClientCallHandler: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias OutboundOut = HTTP2Frame.FramePayload

  private let call: GRPCClientCall
  private let head: HPACKHeaders
  private let request: [UInt8]?
  private var decoder: GRPCMessageDecoder
  private var hasHead = false

  init(_ call: GRPCClientCall, head: HPACKHeaders, _ request: [UInt8]?, bytesMax: Int) {
    self.call = call
    self.head = head
    self.request = request
    decoder = GRPCMessageDecoder(bytesMax: bytesMax)
  }

  func channelActive(context: ChannelHandlerContext) {
    call.opened(context.channel)
    context.write(wrapOutboundOut(.headers(.init(headers: head))), promise: nil)
    if let request {
      let message = ByteBuffer(grpcMessage: request)
      context.writeAndFlush(wrapOutboundOut(.data(.init(data: .byteBuffer(message), endStream: true))), promise: nil)
    } else {
      call.sendEarlyFrames()
    }
    context.fireChannelActive()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .headers(let frame): receive(frame, context)
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data { receive(bytes, context) }
      if frame.endStream { end(GRPCStatus(.internal, "grpc: the response ended without a status"), context) }
    case .rstStream(let code): end(GRPCStatus(code == .refusedStream ? .unavailable : .internal, "\(code)"), context)
    default: break
    }
  }

  private func receive(_ frame: HTTP2Frame.FramePayload.Headers, _ context: ChannelHandlerContext) {
    let headers = frame.headers
    if !hasHead {
      hasHead = true
      let status = headers.first(name: ":status") ?? ""
      // A proxy in between responded.
      guard status == "200" else {
        return end(GRPCStatus(.unavailable, "unexpected HTTP status code received from server: \(status)"), context)
      }
    }
    guard frame.endStream else {
      call.responses?.begun(headers)
      return
    }
    let number = headers.first(name: "grpc-status").flatMap { Int($0) }
    let code = number.flatMap { GRPCStatus.Code(rawValue: $0) } ?? .unknown
    // Both sides have finished: the stream closes by itself.
    var status = GRPCStatus(code, StatusText.decode(headers.first(name: "grpc-message") ?? ""))
    status.isFromServer = true
    status.details = headers.first(name: "grpc-status-details-bin")
    call.end(status)
  }

  private func receive(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
    decoder.append(bytes)
    do throws(GRPCStatus) {
      while let responses = call.responses, let message = try decoder.next() { responses.received(message) }
    } catch {
      end(error, context)
    }
  }

  private func end(_ status: GRPCStatus, _ context: ChannelHandlerContext) {
    call.end(status)
    context.close(promise: nil)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    end(GRPCStatus(.unavailable, "\(error)"), context)
  }

  func channelInactive(context: ChannelHandlerContext) {
    call.end(GRPCStatus(.unavailable, "error reading from server: EOF"))
    context.fireChannelInactive()
  }
}
