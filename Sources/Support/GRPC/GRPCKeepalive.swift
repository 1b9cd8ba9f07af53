import NIOCore
import NIOHTTP2
import ProconsulTelemetry

/// Detects dead connections with pings, and closes connections whose peer pings too often (gRPC, "Keepalive"). Handles the
/// connection's own frames; calls have their own channels.
final class GRPCKeepalive: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  /// Number of early pings before the connection is closed.
  private static let strikesMax = 2

  private let settings: GRPCSettings
  private let isServer: Bool
  private var strikes: PingStrikes
  private var timer: Scheduled<Void>?
  private var isWaitingForAnswer = false
  /// When the next ping is due, or when the last ping must have been acknowledged.
  private var deadline = NIODeadline.distantFuture
  private var firstCallDeadline: Scheduled<Void>?

  init(_ settings: GRPCSettings, isServer: Bool) {
    self.settings = settings
    self.isServer = isServer
    strikes = PingStrikes(interval: settings.pingIntervalMin, limit: Self.strikesMax)
  }

  private var metrics: GRPCMetrics { isServer ? settings.metrics : .client }

  func handlerAdded(context: ChannelHandlerContext) {
    metrics.connections.add(1)
    if isServer {
      let channel = context.channel
      firstCallDeadline = context.eventLoop.scheduleTask(in: settings.firstCallTimeout) { channel.close(promise: nil) }
    }
    if context.channel.isActive { start(context) }
  }

  func channelActive(context: ChannelHandlerContext) {
    start(context)
    context.fireChannelActive()
  }

  private func start(_ context: ChannelHandlerContext) {
    guard timer == nil else { return }
    deadline = context.eventLoop.now + settings.pingInterval
    armTimer(context)
  }

  /// Schedules the timer. Cancelling a timer makes NIO search all timers of the loop, and a server has thousands. So an
  /// acknowledgement only moves `deadline`, and the timer fires no later than any deadline that an acknowledgement can
  /// set.
  private func armTimer(_ context: ChannelHandlerContext) {
    let next = min(deadline, context.eventLoop.now + settings.pingInterval)
    timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: next) { [self] in timerFired(context) }
  }

  private func timerFired(_ context: ChannelHandlerContext) {
    guard context.channel.isActive else { return }
    let now = context.eventLoop.now
    guard now >= deadline else { return armTimer(context) }
    if isWaitingForAnswer { return context.close(promise: nil) }
    isWaitingForAnswer = true
    deadline = now + settings.pingTimeout
    armTimer(context)
    let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(withInteger: 0x6b65_6570), ack: false))
    context.writeAndFlush(wrapOutboundOut(ping), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data).payload {
    case .ping(_, let isAnswer) where isAnswer:
      isWaitingForAnswer = false
      deadline = context.eventLoop.now + settings.pingInterval
    case .ping:
      // The peer is alive, so one side's pings serve both. The margin lets its next ping arrive before this side's is due.
      if !isWaitingForAnswer {
        deadline = context.eventLoop.now + settings.pingInterval + .nanoseconds(settings.pingInterval.nanoseconds / 16)
      }
      if isServer, strikes.exceeds(now: .now()) { rejectFrequentPings(context) }
    case .goAway: context.fireUserInboundEventTriggered(GRPCGoAway())
    default: break
    }
  }

  func callBegan() { firstCallDeadline.take()?.cancel() }

  /// Data was sent on a call: the peer may now ping to measure the connection.
  func dataSent() { strikes.dataSent() }

  private func rejectFrequentPings(_ context: ChannelHandlerContext) {
    var reason = ByteBuffer()
    reason.writeString("too_many_pings")
    let frame = HTTP2Frame(
      streamID: .rootStream,
      payload: .goAway(lastStreamID: .maxID, errorCode: .enhanceYourCalm, opaqueData: reason))
    context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    context.close(promise: nil)
  }

  /// An error on one stream must not end the others.
  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if error is NIOHTTP2Errors.StreamError { return }
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    timer.take()?.cancel()
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    metrics.connections.add(-1)
    firstCallDeadline?.cancel()
    timer?.cancel()
  }
}

/// The peer accepts no more calls on this connection.
struct GRPCGoAway: Sendable {}

/// Counts pings that follow each other faster than allowed.
struct PingStrikes: Sendable {
  private let interval: TimeAmount
  private let limit: Int
  private var last: NIODeadline?
  private var strikes = 0

  init(interval: TimeAmount, limit: Int) {
    self.interval = interval
    self.limit = limit
  }

  mutating func dataSent() {
    strikes = 0
    last = nil
  }

  /// Records a ping; returns true if there were too many.
  mutating func exceeds(now: NIODeadline) -> Bool {
    defer { last = now }
    guard let last, now - last < interval else { return false }
    strikes += 1
    return strikes > limit
  }
}
