package import NIOCore
package import NIOHPACK
import NIOHTTP2

/// The server side of one call. Must be used on `loop`, except for `onLoop`.
package final class GRPCServerCall: Sendable {
  private final class Stream {
    let context: ChannelHandlerContext
    let keepalive: GRPCKeepalive
    var hasSentHead = false

    init(_ context: ChannelHandlerContext, _ keepalive: GRPCKeepalive) {
      self.context = context
      self.keepalive = keepalive
    }
  }

  package let loop: any EventLoop
  package let remoteAddress: SocketAddress?
  /// Nil once the call has ended.
  private let stream: NIOLoopBoundBox<Stream?>
  private var context: ChannelHandlerContext? { stream.value?.context }

  fileprivate init(_ context: ChannelHandlerContext, _ keepalive: GRPCKeepalive) {
    loop = context.eventLoop
    remoteAddress = context.channel.parent?.remoteAddress
    stream = NIOLoopBoundBox(Stream(context, keepalive), eventLoop: loop)
  }

  /// Whether the call is still open.
  package var isOpen: Bool { context != nil }

  /// Whether the peer keeps up: if not, further messages are buffered in memory.
  package var isWritable: Bool { context?.channel.isWritable ?? false }

  /// Runs `work` on `loop`, immediately if the caller is already on it.
  package func onLoop(_ work: @escaping @Sendable () -> Void) {
    if loop.inEventLoop { work() } else { loop.execute(work) }
  }

  /// Sends the response headers before the first message, to confirm the call.
  package func sendHead(_ metadata: HPACKHeaders = HPACKHeaders()) {
    guard let stream = stream.value else { return }
    writeHead(metadata, to: stream)
    stream.context.flush()
  }

  private func writeHead(_ metadata: HPACKHeaders, to stream: Stream) {
    if exchange(&stream.hasSentHead, with: true) { return }
    var headers: HPACKHeaders = [":status": "200", "content-type": "application/grpc"]
    headers.add(contentsOf: metadata)
    stream.context.write(NIOAny(HTTP2Frame.FramePayload.headers(.init(headers: headers))), promise: nil)
  }

  /// Sends messages that already have their prefix (`ByteBuffer.writeGRPCMessage`).
  ///
  /// - Parameter written: completed when the messages have left the process.
  package func send(_ messages: ByteBuffer, written: EventLoopPromise<Void>? = nil) {
    guard let stream = stream.value else { return written?.fail(ChannelError.ioOnClosedChannel) ?? () }
    writeHead(HPACKHeaders(), to: stream)
    stream.keepalive.dataSent()
    stream.context.writeAndFlush(
      NIOAny(HTTP2Frame.FramePayload.data(.init(data: .byteBuffer(messages)))), promise: written)
  }

  /// Whether to read further messages. If not, flow control stops the caller.
  package func setReading(_ isReading: Bool) {
    guard let channel = context?.channel else { return }
    channel.setOption(.autoRead, value: isReading).whenFailure { _ in }
    if isReading { channel.read() }
  }

  /// Ends the call, and closes its connection after `grace`. This frees what a caller that does not read holds up.
  package func finishAndClose(_ status: GRPCStatus, grace: TimeAmount) {
    guard let connection = context?.channel.parent else { return }
    setReading(true)
    finish(status)
    let deadline = loop.scheduleTask(in: grace) { connection.close(promise: nil) }
    connection.closeFuture.whenComplete { _ in deadline.cancel() }
  }

  /// Ends the call.
  package func finish(_ status: GRPCStatus, _ metadata: HPACKHeaders = HPACKHeaders()) {
    guard let stream = stream.value.take() else { return }
    var trailers = HPACKHeaders()
    if !stream.hasSentHead {
      trailers.add(name: ":status", value: "200")
      trailers.add(name: "content-type", value: "application/grpc")
    }
    trailers.add(name: "grpc-status", value: String(status.code.rawValue))
    trailers.add(
      name: "grpc-message", value: StatusText.encode(String(decoding: status.message.utf8.prefix(2048), as: UTF8.self)))
    trailers.add(contentsOf: metadata)
    stream.context.writeAndFlush(
      NIOAny(HTTP2Frame.FramePayload.headers(.init(headers: trailers, endStream: true))), promise: nil)
  }

  /// Rejects a request that is not a gRPC call.
  fileprivate func refuse(httpStatus: String) {
    stream.value.take()?.context.writeAndFlush(
      NIOAny(HTTP2Frame.FramePayload.headers(.init(headers: [":status": httpStatus], endStream: true))), promise: nil)
  }

  fileprivate func close() { stream.value = nil }
}

/// Converts the frames of one HTTP/2 stream to a call.
final class GRPCServerCallHandler: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias OutboundOut = HTTP2Frame.FramePayload

  private let server: GRPCServer
  private let keepalive: GRPCKeepalive
  private var decoder: GRPCMessageDecoder
  private var call: GRPCServerCall?
  private var handler: (any GRPCCallHandler)?
  private var deadline: Scheduled<Void>?

  init(_ server: GRPCServer, _ keepalive: GRPCKeepalive) {
    self.server = server
    self.keepalive = keepalive
    decoder = GRPCMessageDecoder(bytesMax: server.settings.messageBytesMax)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .headers(let frame):
      if call == nil { begin(context, frame.headers) }
      if frame.endStream { end() }
    case .data(let frame):
      if case .byteBuffer(let bytes) = frame.data { receive(bytes) }
      if frame.endStream { end() }
    default: break
    }
  }

  private func begin(_ context: ChannelHandlerContext, _ headers: HPACKHeaders) {
    keepalive.callBegan()
    let call = GRPCServerCall(context, keepalive)
    self.call = call
    guard headers.first(name: ":method") == "POST" else { return call.refuse(httpStatus: "405") }
    guard headers.first(name: "content-type")?.hasPrefix("application/grpc") == true else {
      return call.refuse(httpStatus: "415")
    }
    do throws(GRPCStatus) {
      let path = headers.first(name: ":path") ?? ""
      let method = try server.method(path)
      if let text = headers.first(name: "grpc-timeout") { try limit(call, text) }
      let request = GRPCRequest(path: path, authority: headers.first(name: ":authority") ?? "", metadata: headers)
      server.settings.metrics.count(call: context.channel)
      handler = method(request, call)
    } catch {
      call.finish(error)
    }
  }

  private func limit(_ call: GRPCServerCall, _ text: String) throws(GRPCStatus) {
    guard let timeout = CallTimeout.parse(text) else {
      throw GRPCStatus(.internal, "malformed grpc-timeout: \(text)")
    }
    deadline = call.loop.scheduleTask(in: timeout) { [weak call] in
      call?.finish(GRPCStatus(.deadlineExceeded, "context deadline exceeded"))
    }
  }

  private func receive(_ bytes: ByteBuffer) {
    guard let call, call.isOpen, let handler else { return }
    decoder.append(bytes)
    do throws(GRPCStatus) {
      while call.isOpen, let message = try decoder.next() { handler.received(message) }
    } catch {
      call.finish(error)
    }
  }

  private func end() {
    guard let call, call.isOpen else { return }
    if decoder.isWithinMessage { return call.finish(GRPCStatus(.internal, "grpc: the request ended within a message")) }
    handler?.receivedEnd()
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if context.channel.isWritable { handler?.becameWritable() }
    context.fireChannelWritabilityChanged()
  }

  /// An error on a stream closes only that stream, not the connection.
  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) {
    over()
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { over() }

  private func over() {
    deadline?.cancel()
    call?.close()
    let handler = handler
    self.handler = nil
    handler?.ended()
  }
}
