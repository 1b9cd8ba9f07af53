import NIOCore
import NIOHTTP1
import NIOHTTPCompression
import Synchronization

/// The request of a check. It is sent as it is, so whoever makes it keeps line ends out of its head.
struct HTTPRequest: Sendable {
  var method: String
  /// Path and query.
  var target: String
  var headers: HTTPHeaders
  var body: [UInt8] = []
}

/// The received part of a response.
struct HTTPReply: Sendable {
  var status: Int
  /// `200 OK`
  var statusText: String
  var location: String?
  var body: TailBuffer
  /// Set if the body is a multiplexed stream whose contents are wanted.
  var frames: DockerStream?
  var search = TextSearch()
}

/// One request and its response over a new connection, which also checks that the server accepts connections.
struct HTTPExchange: Sendable {
  /// Limit of a response in bytes; the rest is cut off.
  static let bodyMax = 16 << 20

  let dialer: Dialer
  let attempt: Attempt
  /// Limit of the stored body in bytes; its end is kept.
  let outputLimit: Int
  /// Whether the body of a successful response is a multiplexed Docker stream.
  var isDockerStream = false
  /// The text to search for in the whole response body.
  var expectedText = ""
  let progress = HTTPProgress()

  /// Calls `done` once, unless the run ends first. The connection is closed by then.
  func perform(
    _ request: HTTPRequest, _ endpoint: Endpoint, tls: TLSOptions?,
    _ done: @escaping @Sendable (Result<HTTPReply, NetworkFailure>) -> Void
  ) {
    dialer.reach(endpoint, tls: tls, on: attempt.loop, timeout: attempt.timeout) { channel in
      attempt.opened(channel)
      let pipeline = channel.pipeline.syncOperations
      try pipeline.addHandler(HTTPRequestEncoder())
      try pipeline.addHandler(ResponseDecoder(answersHEAD: request.method == "HEAD"))
      if request.headers.first(name: "Accept-Encoding") == "gzip" {
        try pipeline.addHandler(NIOHTTPResponseDecompressor(limit: .size(Self.bodyMax)))
      }
      try pipeline.addHandler(HTTPReplyReader(self, channel.eventLoop))
    }.flatMap { channel in
      let outcome = channel.outcome(of: HTTPReplyReader.self)
      Self.send(request, channel)
      return outcome.always { _ in channel.close(promise: nil) }
    }.whenComplete { result in
      done(result.mapError { $0 as? NetworkFailure ?? NetworkFailure("\($0)", .exchange) })
    }
  }

  private static func send(_ request: HTTPRequest, _ channel: any Channel) {
    let head = HTTPRequestHead(
      version: .http1_1, method: HTTPMethod(rawValue: request.method), uri: request.target, headers: request.headers)
    channel.write(HTTPClientRequestPart.head(head), promise: nil)
    if !request.body.isEmpty {
      channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: request.body))), promise: nil)
    }
    channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
  }
}

/// The response as far as it has arrived, readable when the timeout fires.
final class HTTPProgress: Sendable {
  private let reply = Mutex<HTTPReply?>(nil)

  var current: HTTPReply? { reply.withLock { $0 } }
  func begin(_ new: HTTPReply?) { reply.withLock { $0 = new } }

  /// - Returns: the number of bytes received so far.
  func append(_ bytes: ByteBufferView) -> Int {
    reply.withLock {
      if let data = $0?.frames?.feed(bytes) { $0?.body.append(data) } else { $0?.body.append(bytes) }
      $0?.search.feed(bytes)
      return $0?.body.total ?? 0
    }
  }
}

private final class HTTPReplyReader: ChannelInboundHandler, ExchangeHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let exchange: HTTPExchange
  private let answered: EventLoopPromise<HTTPReply>
  private var isOver = false

  var outcome: EventLoopFuture<HTTPReply> { answered.futureResult }

  init(_ exchange: HTTPExchange, _ loop: any EventLoop) {
    self.exchange = exchange
    answered = loop.makePromise()
    exchange.progress.begin(nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      let status = head.status
      let isSuccess = (200...299).contains(status.code)
      exchange.progress.begin(
        HTTPReply(
          status: Int(status.code),
          statusText: "\(status.code)\(status.reasonPhrase.isEmpty ? "" : " ")\(status.reasonPhrase)",
          location: head.headers.first(name: "Location"),
          body: TailBuffer(limit: exchange.outputLimit),
          frames: exchange.isDockerStream && isSuccess ? DockerStream() : nil, search: TextSearch(exchange.expectedText)
        ))
    case .body(let buffer):
      if exchange.progress.append(buffer.readableBytesView) > HTTPExchange.bodyMax { end(.endOfStream) }
    case .end: end(.endOfStream)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    end(.reading("tcp", context.channel, error))
  }

  func channelInactive(context: ChannelHandlerContext) {
    end(.endOfStream)
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) { end(.endOfStream) }

  /// A response whose head has arrived counts even if incomplete: the status is known.
  private func end(_ failure: NetworkFailure) {
    guard !isOver else { return }
    isOver = true
    if let reply = exchange.progress.current { answered.succeed(reply) } else { answered.fail(failure) }
  }
}
