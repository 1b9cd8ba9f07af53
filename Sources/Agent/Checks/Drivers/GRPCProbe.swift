import Model
import NIOCore
import NIOHPACK
import NIOHTTP2
import ProconsulGRPC

/// Calls the gRPC health service (`grpc.health.v1.Health/Check`) of a server.
///
/// It shares framing and status codes with `GRPCConnection`, but sends its two frames itself: a check's output says at which stage
/// a connection failed, and its connections must not count in the agent's gRPC metrics.
struct GRPCProbe: Probe {
  /// As configured: `host:port`, or `host:port/service` to check one service instead of the server.
  let target: String
  let tls: TLSOptions?
  let timeout: GoDuration
  let dialer: Dialer
  private let address: CheckAddress
  private let service: String

  init(target: String, tls: TLSOptions?, timeout: GoDuration, dialer: Dialer) {
    self.target = target
    self.tls = tls
    self.timeout = timeout
    self.dialer = dialer
    let parts = target.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    address = CheckAddress(parts.first.map(String.init) ?? "")
    service = parts.count > 1 ? String(parts[1]) : ""
  }

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let target = target
    attempt.limit {
      if let failure = attempt.lookupTimeout(of: address.text) { return .critical(Self.unavailable(failure)) }
      return .critical("rpc error: code = DeadlineExceeded desc = context deadline exceeded")
    }
    let call = GRPCHealthCall(
      authority: tls?.serverName.isEmpty == false ? tls?.serverName ?? address.text : address.text, isTLS: tls != nil,
      service: service, timeoutNanoseconds: attempt.timeout.nanoseconds)
    dialer.reach(address, tls: tls, on: loop, timeout: attempt.timeout) { channel in
      attempt.opened(channel)
      try channel.pipeline.syncOperations.addHandlers([
        NIOHTTP2Handler(mode: .client), GRPCHealthHandler(call, channel.eventLoop),
      ])
    }.flatMap { channel in
      channel.outcome(of: GRPCHealthHandler.self)
    }.whenComplete { result in
      switch result {
      case .success(let answer): attempt.finish(Self.evaluate(answer, target))
      case .failure(let error):
        let failure = error as? NetworkFailure ?? NetworkFailure("\(error)", .exchange)
        attempt.finish(.critical(Self.unavailable(failure)))
      }
    }
    return attempt
  }

  private static func evaluate(_ answer: GRPCHealthResult, _ target: String) -> ProbeResult {
    switch answer {
    case .serving(.serving): .passing("gRPC check \(target): success")
    case .serving(let status): .critical("gRPC \(target) serving status: \(status)")
    case .failed(let code, let message): .critical("rpc error: code = \(code.name) desc = \(message)")
    }
  }

  private static func unavailable(_ failure: NetworkFailure) -> String {
    let reason =
      switch failure.stage {
      case .dialing: "connection error: desc = \"transport: Error while dialing: \(failure.text)\""
      case .handshake: "connection error: desc = \"transport: authentication handshake failed: \(failure.text)\""
      case .exchange: "error reading from server: \(failure.text)"
      }
    return "rpc error: code = Unavailable desc = \(reason)"
  }
}

/// The frames of a call to the health service.
struct GRPCHealthCall: Sendable {
  let authority: String
  let isTLS: Bool
  /// "" checks the server as a whole.
  let service: String
  let timeoutNanoseconds: Int64

  /// The first stream of a client.
  static let stream = HTTP2StreamID(1)

  var frames: [HTTP2Frame] {
    let headers: HPACKHeaders = [
      ":method": "POST", ":scheme": isTLS ? "https" : "http", ":path": "/grpc.health.v1.Health/Check",
      ":authority": authority, "content-type": "application/grpc", "user-agent": HTTPProbe.userAgent, "te": "trailers",
      // At most eight digits (gRPC over HTTP/2, "Timeout").
      "grpc-timeout": "\(min(max(timeoutNanoseconds / 1_000_000, 1), 99_999_999))m",
    ]
    let body = ByteBuffer(grpcMessage: HealthMessages.request(service: service))
    return [
      HTTP2Frame(streamID: Self.stream, payload: .headers(.init(headers: headers))),
      HTTP2Frame(streamID: Self.stream, payload: .data(.init(data: .byteBuffer(body), endStream: true))),
    ]
  }
}

private final class GRPCHealthHandler: ChannelInboundHandler, ExchangeHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame
  /// The limit of a response, which is a few bytes long.
  static let messageMax = 64 << 10

  private let call: GRPCHealthCall
  private let answered: EventLoopPromise<GRPCHealthResult>
  private var reply = GRPCReply()

  var outcome: EventLoopFuture<GRPCHealthResult> { answered.futureResult }

  init(_ call: GRPCHealthCall, _ loop: any EventLoop) {
    self.call = call
    answered = loop.makePromise()
  }

  /// The HTTP/2 handler has already sent the connection preface; a TLS handler buffers everything until the handshake is done.
  func channelActive(context: ChannelHandlerContext) {
    for frame in call.frames { context.write(wrapOutboundOut(frame), promise: nil) }
    context.flush()
    context.fireChannelActive()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    switch frame.payload {
    case .headers(let headers):
      reply.receive(headers.headers)
      if headers.endStream { answered.succeed(reply.answer) }
    case .data(let data):
      if case .byteBuffer(let buffer) = data.data { reply.message += buffer.readableBytesView }
      if reply.message.count > Self.messageMax {
        answered.succeed(.failed(code: .resourceExhausted, message: "received message larger than max"))
      } else if data.endStream {
        answered.succeed(reply.answer)
      }
    case .rstStream(let code):
      let message = "stream terminated by RST_STREAM with error code: \(code)"
      answered.succeed(.failed(code: .unavailable, message: message))
    // A server that shuts down still answers the streams that it has accepted (RFC 9113, section 6.8).
    case .goAway(let last, let code, _) where last < GRPCHealthCall.stream:
      answered.succeed(.failed(code: .unavailable, message: "server closed the connection: \(code)"))
    default: break
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    answered.fail(NetworkFailure.reading("tcp", context.channel, error))
  }

  func channelInactive(context: ChannelHandlerContext) { answered.fail(NetworkFailure.endOfStream) }
  func handlerRemoved(context: ChannelHandlerContext) { answered.fail(NetworkFailure.endOfStream) }
}
