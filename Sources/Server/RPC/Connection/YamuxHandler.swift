import Basics
import Model
import NIOCore
import ProconsulRPCFraming
import TransportSecurity

/// Receives the events of a multiplexed connection, all on its event loop.
protocol YamuxDelegate: AnyObject {
  func yamux(_ handler: YamuxHandler, _ event: YamuxSession.Event)
  /// The connection is closed; no further call follows. The failure is `closed` unless TLS has a reason.
  func yamuxClosed(_ handler: YamuxHandler, _ failure: ConnectionFailure)
  /// Input was processed. The peer may have accepted streams, which is no event but makes room to open others.
  func yamuxReadComplete(_ handler: YamuxHandler)
  /// This side is about to stop. Returns the number of streams that still have work to finish.
  func yamuxDrain() -> Int
}

extension YamuxDelegate {
  func yamuxReadComplete(_ handler: YamuxHandler) {}
  func yamuxDrain() -> Int { 0 }
}

/// Runs a yamux session on a connection: input, output, timers, and the timeout for a peer that does not read.
final class YamuxHandler: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// How long a write may make no progress.
  private static let writeTimeout = TimeAmount.seconds(10)
  /// The most messages that leave together. With larger batches, each side would idle while the other works on one.
  private static let batchMax = 16
  /// In nanoseconds. A message that follows a pause of this length is unlikely to be followed by others, so it is sent
  /// immediately.
  private static let quietTime: UInt64 = 1_000_000

  private var session: YamuxSession
  private var delegate: (any YamuxDelegate)?
  private var context: ChannelHandlerContext?
  private var isReading = false
  private(set) var isDraining = false
  private var isFlushScheduled = false
  private var unflushedMessages = 0
  private var lastMessageAt: UInt64 = 0
  private var timer: (deadline: UInt64, task: Scheduled<Void>)?
  private var writeDeadline: Scheduled<Void>?
  private var writtenBytes = 0

  init(_ role: YamuxSession.Role, settings: YamuxSettings = YamuxSettings(), delegate: any YamuxDelegate) {
    session = YamuxSession(role, settings: settings, now: MonotonicClock.now())
    self.delegate = delegate
  }

  // MARK: Streams

  var mayOpen: Bool { context != nil && session.mayOpen }

  func open() -> UInt32? {
    guard context != nil else { return nil }
    defer { scheduleFlush() }
    return session.open(now: MonotonicClock.now())
  }

  /// Sends a net/rpc message.
  func write(_ header: some Record, body: ByteBuffer, to stream: UInt32) {
    var writer = MessagePackWriter()
    writer.reserve(96)
    header.encode(&writer)
    session.write(body, after: writer.bytes, to: stream)
    unflushedMessages += 1
    let now = MonotonicClock.now()
    let isAlone = now &- exchange(&lastMessageAt, with: now) > Self.quietTime && !isReading
    if isAlone || unflushedMessages >= Self.batchMax { flush() } else { scheduleFlush() }
  }

  func consume(_ count: Int, of stream: UInt32) {
    session.consume(count, of: stream)
    scheduleFlush()
  }

  func close(_ stream: UInt32) {
    session.close(stream, now: MonotonicClock.now())
    scheduleFlush()
  }

  /// Asks the peer to open no more streams.
  ///
  /// - Returns: the number of streams that still have work to finish.
  func drain() -> Int {
    if !exchange(&isDraining, with: true) {
      session.goAway(.normal)
      flush()
    }
    return delegate?.yamuxDrain() ?? 0
  }

  /// Closes the connection and tells the delegate.
  func disconnect() {
    guard let context else { return }
    session.goAway(.normal)
    end(context)
  }

  // MARK: Channel

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    armTimer(context)
  }

  func handlerRemoved(context: ChannelHandlerContext) { finish(.closed) }

  func channelInactive(context: ChannelHandlerContext) {
    finish(.closed)
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    end(context, HandshakeFailure.explains(error) ? HandshakeFailure.describe(error) : .closed)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard self.context != nil else { return }
    isReading = true
    do throws(YamuxError) {
      for event in try session.receive(unwrapInboundIn(data), now: MonotonicClock.now()) {
        delegate?.yamux(self, event)
      }
    } catch {
      context.fireUserInboundEventTriggered(ProtocolViolation(reason: "yamux: \(error)"))
      end(context)
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    delegate?.yamuxReadComplete(self)
    isReading = false
    flush()
    context.fireChannelReadComplete()
  }

  /// Stops reading from a peer that does not read, and starts its timeout.
  func channelWritabilityChanged(context: ChannelHandlerContext) {
    let isWritable = context.channel.isWritable
    context.channel.setOption(.autoRead, value: isWritable).whenFailure { _ in }
    writeDeadline?.cancel()
    writeDeadline = nil
    if !isWritable { expectProgress(context, sent: sentBytes(context)) }
    context.fireChannelWritabilityChanged()
  }

  /// Bytes passed to the system, out of all that were written.
  private func sentBytes(_ context: ChannelHandlerContext) -> Int {
    writtenBytes &- ((try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0)
  }

  /// A slow connection may take long, but must make progress.
  private func expectProgress(_ context: ChannelHandlerContext, sent: Int) {
    writeDeadline = context.eventLoop.assumeIsolated().scheduleTask(in: Self.writeTimeout) { [self] in
      guard let context = self.context else { return }
      let now = sentBytes(context)
      if now != sent { expectProgress(context, sent: now) } else { end(context) }
    }
  }

  // MARK: Output and timers

  /// Collects the output of one event loop tick.
  private func scheduleFlush() {
    guard !isReading, !isFlushScheduled, let context else { return }
    isFlushScheduled = true
    context.eventLoop.assumeIsolated().execute { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  private func flush() {
    unflushedMessages = 0
    guard let context, session.hasOutput else { return }
    for buffer in session.takeOutput() {
      writtenBytes &+= buffer.readableBytes
      context.write(wrapOutboundOut(buffer), promise: nil)
    }
    context.flush()
    armTimer(context)
  }

  private func armTimer(_ context: ChannelHandlerContext) {
    let deadline = session.nextDeadline
    if let timer, timer.deadline <= deadline { return }
    timer?.task.cancel()
    guard deadline != .max else {
      timer = nil
      return
    }
    let delay = TimeAmount.nanoseconds(Int64(clamping: deadline) &- Int64(clamping: MonotonicClock.now()))
    let task = context.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in timerFired() }
    timer = (deadline, task)
  }

  private func timerFired() {
    timer = nil
    guard let context else { return }
    do throws(YamuxError) {
      for event in try session.tick(now: MonotonicClock.now()) { delegate?.yamux(self, event) }
      flush()
      armTimer(context)
    } catch {
      end(context)
    }
  }

  // MARK: End

  private func end(_ context: ChannelHandlerContext, _ failure: ConnectionFailure = .closed) {
    for buffer in session.takeOutput() { context.write(wrapOutboundOut(buffer), promise: nil) }
    context.flush()
    finish(failure)
    context.close(promise: nil)
  }

  private func finish(_ failure: ConnectionFailure) {
    timer?.task.cancel()
    timer = nil
    writeDeadline?.cancel()
    writeDeadline = nil
    context = nil
    let delegate = delegate
    self.delegate = nil
    delegate?.yamuxClosed(self, failure)
  }
}
