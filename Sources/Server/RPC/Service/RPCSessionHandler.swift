import Basics
import NIOCore
import ProconsulRPCFraming

/// A net/rpc session on its own connection (first byte 0).
final class RPCSessionHandler: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// Limit of buffered bytes while a request is executed; beyond it the connection is not read.
  private static let unconsumedMax = 1 << 20

  private let methods: RPCMethods
  private var session: RPCSession?
  private var unconsumed = 0
  private var isReading = true

  init(_ methods: RPCMethods) { self.methods = methods }

  func handlerAdded(context: ChannelHandlerContext) {
    let channel = context.channel
    session = RPCSession(
      methods, on: channel,
      send: { header, body in
        var message = ByteBuffer()
        message.writeRPCMessage(header, body: body)
        channel.writeAndFlush(message, promise: nil)
      },
      consume: { [unowned self] in count($0, taken: true, channel) },
      violation: { channel.pipeline.fireUserInboundEventTriggered(ProtocolViolation(reason: $0)) },
      end: { channel.closeLingering() })
  }

  private func count(_ bytes: Int, taken: Bool, _ channel: any Channel) {
    unconsumed += taken ? -bytes : bytes
    let mayRead = unconsumed <= Self.unconsumedMax
    guard mayRead != isReading else { return }
    isReading = mayRead
    channel.setOption(.autoRead, value: mayRead).whenFailure { _ in }
  }

  /// - Returns: the number of unfinished calls.
  func drain() -> Int { session?.drain() == true ? 1 : 0 }

  func handlerRemoved(context: ChannelHandlerContext) {
    session?.cancel()
    session = nil
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    count(bytes.readableBytes, taken: false, context.channel)
    session?.receive(bytes)
  }

  func channelInactive(context: ChannelHandlerContext) {
    session?.cancel()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// The server side of a multiplexed connection: every stream is a net/rpc session.
final class RPCStreams: YamuxDelegate {
  private let methods: RPCMethods
  private let channel: any Channel
  private var sessions: [UInt32: RPCSession] = [:]

  init(_ methods: RPCMethods, on channel: any Channel) {
    self.methods = methods
    self.channel = channel
  }

  func yamux(_ handler: YamuxHandler, _ event: YamuxSession.Event) {
    switch event {
    case .opened(let stream):
      sessions[stream] = RPCSession(
        methods, on: channel, send: { handler.write($0, body: $1, to: stream) },
        consume: { handler.consume($0, of: stream) },
        violation: { [channel] in channel.pipeline.fireUserInboundEventTriggered(ProtocolViolation(reason: $0)) },
        end: { handler.close(stream) })
      if handler.isDraining { _ = sessions[stream]?.drain() }
    case .data(let stream, let bytes): sessions[stream]?.receive(bytes)
    case .ended(let stream):
      sessions.removeValue(forKey: stream)?.callerEnded()
      handler.close(stream)
    case .reset(let stream): sessions.removeValue(forKey: stream)?.cancel()
    case .goneAway: break
    }
  }

  func yamuxDrain() -> Int { Array(sessions.values).count { $0.drain() } }

  func yamuxClosed(_ handler: YamuxHandler, _ failure: ConnectionFailure) {
    let ended = sessions.values
    sessions = [:]
    for session in ended { session.cancel() }
  }
}
