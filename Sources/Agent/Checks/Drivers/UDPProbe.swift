import Basics
import Model
import NIOCore
import NIOPosix
import ProconsulDialing

/// Sends an empty datagram: critical if the network reports the port as unreachable, otherwise passing, even without a
/// response, since services such as log collectors never respond ("UDP checks" of the documentation).
struct UDPProbe: Probe {
  /// As configured.
  let address: String
  let timeout: GoDuration

  func run(on loop: any EventLoop, _ finish: @escaping Attempt.Finish) -> any CancellableRun {
    let attempt = Attempt(on: loop, timeout: timeout, finish)
    let passing = ProbeResult.passing("UDP connect \(address): Success")
    let unresolved = LookupFailure(host: HostAndPort(address)?.host ?? address, reason: .timeout)
    attempt.limit { attempt.hasOpened ? passing : .critical("dial udp: \(unresolved)") }
    HostPort.resolvingPort(of: address, "udp", on: loop).flatMap { resolve($0, on: loop) }.flatMap { address in
      DatagramBootstrap(group: loop).channelInitializer { channel in
        attempt.opened(channel)
        return channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(AnswerReader(channel.eventLoop))
        }
      }.connect(to: address)
    }.flatMapErrorThrowing { error in
      throw error is NetworkFailure ? error : ConnectionFailure(dialing: "udp", address, error)
    }.flatMap { channel in
      let outcome = channel.outcome(of: AnswerReader.self)
      channel.writeAndFlush(ByteBuffer(), promise: nil)
      return outcome
    }.whenComplete { result in
      switch result {
      case .success: attempt.finish(passing)
      case .failure(let error): attempt.finish(.critical((error as? NetworkFailure)?.text ?? "\(error)"))
      }
    }
    return attempt
  }

  private func resolve(_ hostPort: HostPort, on loop: any EventLoop) -> EventLoopFuture<SocketAddress> {
    if let address = hostPort.numeric { return loop.makeSucceededFuture(address) }
    return HostResolver.addresses(
      of: hostPort.host, port: hostPort.port, within: TimeAmount(timeout.duration), on: loop
    )
    .map { $0[0] }
  }
}

private final class AnswerReader: ChannelInboundHandler, ExchangeHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  private let answered: EventLoopPromise<Void>

  var outcome: EventLoopFuture<Void> { answered.futureResult }

  init(_ loop: any EventLoop) { answered = loop.makePromise() }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) { answered.succeed() }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    answered.fail(NetworkFailure.reading("udp", context.channel, error))
  }

  func handlerRemoved(context: ChannelHandlerContext) { answered.fail(NetworkFailure.endOfStream) }
}
