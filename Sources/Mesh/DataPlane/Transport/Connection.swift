import NIOCore
import NIOSSL
import NIOTLS

/// A downstream or upstream socket, above its TLS layer.
///
/// Writes and closes take effect at the end of the event loop's turn. The output of a turn therefore leaves as one TLS
/// record in one system call, and callers are never re-entered from their own call.
final class Connection: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = IOData
  typealias OutboundOut = ByteBuffer

  private enum State {
    case open(ChannelHandlerContext)
    /// Sending the remaining output. Input is discarded.
    case finishing(ChannelHandlerContext)
    /// Closes at the end of this turn.
    case aborting(ChannelHandlerContext)
    case closed
  }

  private enum Input { case open, ended }

  private enum Output {
    case open
    /// `endOutput` was called in this turn.
    case ending
    /// Waiting for the kernel to take the last bytes.
    case writingLastBytes
    case closed
  }

  private enum Flush { case idle, scheduled, running }

  private typealias Write = (bytes: ByteBuffer, promise: EventLoopPromise<Void>?)

  /// From this size on, copying a buffer costs more than sending it as a TLS record of its own.
  private static let coalescedSizeMax = 16 << 10

  let worker: Worker
  let channel: any Channel
  /// When the connection is aborted, whether or not it is active.
  var deadline = NIODeadline.distantFuture
  /// Precise to a tick.
  private(set) var lastActivity: NIODeadline
  /// Receives the protocol that ALPN negotiated.
  var onHandshake: ((String?) -> Void)?
  var onClose: [() -> Void] = []
  /// Whether handlers above this one buffer frames until the pipeline is flushed.
  var flushesPipeline = false
  /// Replaces the next write of those handlers.
  var rewriteNextWrite: ((ByteBuffer) -> ByteBuffer)?
  /// The first error on the channel.
  private(set) var error: (any Error)?
  private(set) var hasTimedOut = false
  /// The protocol that ALPN has negotiated.
  private(set) var applicationProtocol: String?

  private var state = State.closed
  private var delegate: (any ConnectionDelegate)?

  private var input = Input.open
  /// Input that arrived while there was no delegate.
  private var unread: [ByteBuffer] = []
  private var isPaused = false
  /// Whether NIO has asked for a read that was held back.
  private var hasDeferredRead = false

  private var output = Output.open
  private var flush = Flush.idle
  /// Collects small writes.
  private var coalesced = ByteBuffer()
  private var writes: [Write] = []

  init(_ channel: any Channel, worker: Worker) throws {
    worker.assertInEventLoop()
    precondition(channel.eventLoop === worker.loop, "a connection must run on its worker's event loop")
    self.channel = channel
    self.worker = worker
    lastActivity = worker.coarseNow
    try channel.pipeline.syncOperations.addHandler(self)
    worker.connections[ObjectIdentifier(self)] = self
  }

  var isOpen: Bool {
    if case .open = state { true } else { false }
  }

  /// Nil once the connection is closed.
  var context: ChannelHandlerContext? {
    switch state {
    case .open(let context), .finishing(let context), .aborting(let context): context
    case .closed: nil
    }
  }

  func startTLS(_ handler: NIOSSLHandler) throws {
    try channel.pipeline.syncOperations.addHandler(handler, position: .before(self))
  }

  var peerCertificate: NIOSSLCertificate? { try? channel.pipeline.syncOperations.nioSSL_peerCertificate() }

  // MARK: Reading

  var unreadBytes: Int { unread.reduce(0) { $0 + $1.readableBytes } }

  /// Replaces the delegate, and tells the new one what it has missed. Without a delegate, input is buffered.
  ///
  /// - Parameter unconsumed: input that the previous delegate received but did not use.
  func setDelegate(_ next: (any ConnectionDelegate)?, unconsumed: ByteBuffer? = nil) {
    worker.assertInEventLoop()
    if let unconsumed, unconsumed.readableBytes > 0 { unread.insert(unconsumed, at: 0) }
    delegate = next
    guard let next else { return }
    setPaused(false)
    // Each of these calls may replace the delegate again.
    while delegate === next, !unread.isEmpty { next.received(unread.removeFirst()) }
    if delegate === next, input == .ended { next.inputEnded() }
    if delegate === next, !isOpen { delegate.take()?.closed() }
  }

  /// Stops or resumes reading from the socket.
  func setPaused(_ shouldPause: Bool) {
    worker.assertInEventLoop()
    isPaused = shouldPause && isOpen
    if hasDeferredRead, !isPaused { scheduleFlush() }
  }

  func read(context: ChannelHandlerContext) {
    hasDeferredRead = isPaused || !unread.isEmpty
    if !hasDeferredRead { context.read() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard isOpen else { return }
    lastActivity = worker.coarseNow
    let bytes = Self.unwrapInboundIn(data)
    if let delegate {
      delegate.received(bytes)
    } else {
      unread.append(bytes)
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent {
      applicationProtocol = negotiated
      if isOpen { onHandshake.take()?(negotiated) }
    } else if event as? ChannelEvent == .inputClosed, input == .open {
      input = .ended
      if isOpen { delegate?.inputEnded() }
      if output == .closed { abort() }
    }
  }

  // MARK: Writing

  /// - Parameter promise: fulfilled once the kernel has the bytes.
  func send(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
    guard output == .open else {
      promise?.fail(ChannelError.ioOnClosedChannel)
      return
    }
    if bytes.readableBytes < Self.coalescedSizeMax {
      append { $0.writeImmutableBuffer(bytes) }
      if promise != nil { enqueueCoalesced(promise) }
    } else {
      enqueueCoalesced()
      writes.append((bytes, promise))
      scheduleFlush()
    }
  }

  /// Writes at once unless other output is waiting. That saves a copy, but the delegate may be called back.
  func sendImmediately(_ bytes: ByteBuffer) { sendImmediately(bytes, followedBy: nil) }

  func sendImmediately(_ bytes: ByteBuffer, followedBy more: ByteBuffer?) {
    guard flush == .idle, output == .open, let context else {
      send(bytes)
      if let more { send(more) }
      return
    }
    lastActivity = worker.coarseNow
    context.write(Self.wrapOutboundOut(bytes), promise: nil)
    if let more { context.write(Self.wrapOutboundOut(more), promise: nil) }
    context.flush()
  }

  /// Lets the caller serialize straight into the output buffer.
  @inline(__always) func append(_ write: (inout ByteBuffer) -> Void) {
    guard output == .open else { return }
    if coalesced.capacity == 0 { coalesced = channel.allocator.buffer(capacity: 1024) }
    write(&coalesced)
    scheduleFlush()
  }

  private func enqueueCoalesced(_ promise: EventLoopPromise<Void>? = nil) {
    guard coalesced.readableBytes > 0 || promise != nil else { return }
    writes.append((coalesced, promise))
    coalesced = ByteBuffer()
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard case .byteBuffer(let bytes) = Self.unwrapOutboundIn(data) else { return }
    send(rewriteNextWrite.take()?(bytes) ?? bytes, promise: promise)
  }

  /// Flushes from the handlers above are absorbed: `flushPending` does it once per turn.
  func flush(context: ChannelHandlerContext) {}

  /// Has `flushPending` run at the end of this turn.
  func scheduleFlush() {
    worker.assertInEventLoop()
    if flush == .scheduled { return }
    flush = .scheduled
    worker.scheduleFlush(of: self)
  }

  /// Carries out the writes, the close and the read that this turn has asked for.
  func flushPending() {
    if flushesPipeline, context != nil { channel.flush() }
    flush = .running
    defer { if flush == .running { flush = .idle } }
    guard let context else { return }
    lastActivity = worker.coarseNow
    if output == .ending {
      output = .writingLastBytes
      let written = context.eventLoop.makePromise(of: Void.self)
      written.futureResult.assumeIsolated().whenComplete { _ in self.closeOutput() }
      enqueueCoalesced(written)
    }
    enqueueCoalesced()
    let batch = exchange(&writes, with: [])
    for (bytes, promise) in batch { context.write(Self.wrapOutboundOut(bytes), promise: promise) }
    if !batch.isEmpty { context.flush() }
    if case .aborting = state {
      // Close below the TLS handler, which would wait for the peer's close_notify.
      let tls = try? context.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)
      (tls ?? context).close(promise: nil)
    } else if hasDeferredRead {
      read(context: context)
    }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    // NIOHTTP2 now sends the data that it has, but only those headers that have been flushed.
    if flushesPipeline, channel.isWritable { channel.flush() }
    context.fireChannelWritabilityChanged()
    delegate?.backPressureChanged(!channel.isWritable)
  }

  // MARK: Closing

  /// Half-closes the connection once all output is written.
  func endOutput() {
    if output == .open { output = .ending }
    scheduleFlush()
  }

  private func closeOutput() {
    // In a task of its own, because NIO is still inside the write that has just completed.
    worker.isolatedLoop.execute { [self] in
      output = .closed
      context?.close(mode: .output, promise: nil)
      if input == .ended {
        abort()
      } else if !isOpen {
        closeAtLatest(in: .seconds(3))
      }
    }
  }

  /// Closes gracefully. Input is read and discarded meanwhile: closing with unread input makes the kernel send a reset,
  /// which could destroy the last response.
  func finish() {
    if case .open(let context) = state { state = .finishing(context) }
    unread = []
    setPaused(false)
    closeAtLatest(in: .seconds(output == .closed ? 3 : 60))
    endOutput()
  }

  /// Closes at the end of this turn. Output that the kernel does not take at once is lost.
  func abort() {
    if let context { state = .aborting(context) }
    scheduleFlush()
  }

  func closeAtLatest(in time: TimeAmount) { deadline = min(deadline, worker.coarseNow + time) }

  func drain() { delegate?.drain() }

  func tick(_ now: NIODeadline) {
    if now < deadline {
      delegate?.tick(now)
    } else {
      hasTimedOut = isOpen
      abort()
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // Many programs close without close_notify. The end of the input follows.
    if case .uncleanShutdown? = error as? NIOSSLError { return }
    if self.error == nil { self.error = error }
    abort()
  }

  func handlerAdded(context: ChannelHandlerContext) { state = .open(context) }
  func handlerRemoved(context: ChannelHandlerContext) { didClose() }

  func channelInactive(context: ChannelHandlerContext) {
    didClose()
    context.fireChannelInactive()
  }

  private func didClose() {
    if case .closed = state { return }
    state = .closed
    output = .closed
    onHandshake = nil
    worker.connections[ObjectIdentifier(self)] = nil
    let unsent = exchange(&writes, with: [])
    let callbacks = exchange(&onClose, with: [])
    for write in unsent { write.promise?.fail(ChannelError.ioOnClosedChannel) }
    for callback in callbacks { callback() }
    delegate.take()?.closed()
  }
}
