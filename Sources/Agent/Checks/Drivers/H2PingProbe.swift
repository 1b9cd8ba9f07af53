import Model
import NIOCore
import NIOHTTP2

/// Pings a server on an HTTP/2 connection.
struct H2PingProbe: Probe {
  let address: CheckAddress
  let tls: TLSOptions?
  let timeout: GoDuration
  let dialer: Dialer

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let address = address.text
    attempt.limit {
      if let failure = attempt.lookupTimeout(of: address) {
        return .critical("Failed to dial to \(address): \(failure.text)")
      }
      return .critical("HTTP2 ping failed: context deadline exceeded")
    }
    dialer.reach(self.address, tls: tls, on: loop, timeout: attempt.timeout) { channel in
      attempt.opened(channel)
      try channel.pipeline.syncOperations.addHandlers([NIOHTTP2Handler(mode: .client), Pinger(channel.eventLoop)])
    }.flatMap { channel in
      channel.outcome(of: Pinger.self)
    }.whenComplete { result in
      switch result {
      case .success: attempt.finish(.passing("HTTP2 ping was successful"))
      case .failure(let error):
        let failure = error as? NetworkFailure ?? NetworkFailure("\(error)", .exchange)
        let what = failure.stage == .exchange ? "HTTP2 ping failed" : "Failed to dial to \(address)"
        attempt.finish(.critical("\(what): \(failure.text)"))
      }
    }
    return attempt
  }
}

private final class Pinger: ChannelInboundHandler, ExchangeHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  private let answered: EventLoopPromise<Void>

  var outcome: EventLoopFuture<Void> { answered.futureResult }

  init(_ loop: any EventLoop) { answered = loop.makePromise() }

  /// The HTTP/2 handler has already sent the connection preface; a TLS handler buffers both until the handshake is done.
  func channelActive(context: ChannelHandlerContext) {
    let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(withInteger: 1), ack: false))
    context.writeAndFlush(wrapOutboundOut(ping), promise: nil)
    context.fireChannelActive()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data).payload {
    case .ping(_, let ack) where ack: answered.succeed()
    // Without an error, GOAWAY only rejects new streams, and a ping needs none (RFC 9113, section 6.8).
    case .goAway(_, let code, _) where code != .noError:
      answered.fail(NetworkFailure("server sent GOAWAY: \(code)", .exchange))
    default: break
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    answered.fail(NetworkFailure.reading("tcp", context.channel, error))
  }

  func channelInactive(context: ChannelHandlerContext) { answered.fail(NetworkFailure.endOfStream) }
  func handlerRemoved(context: ChannelHandlerContext) { answered.fail(NetworkFailure.endOfStream) }
}
