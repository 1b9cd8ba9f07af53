import NIOCore
import NIOSSL
import NIOTLS

/// Who has the bytes of a connection at the moment.
protocol Receiver: AnyObject {
  func received(_ bytes: ByteBuffer)
  /// The other side sends no more, and may still read.
  func inputEnded()
  func closed()
  func congested(_ isCongested: Bool)
  /// About once a second.
  func tick(_ now: NIODeadline)
  /// Ends the connection as soon as that loses nothing.
  func drain()
}

/// A socket of the proxy, above its TLS.
///
/// Writes and closes take effect at the end of the event loop's turn. What a turn produces thus leaves as one record in one
/// system call, and nobody is called back in the middle of their own call.
final class Connection: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = IOData
  typealias OutboundOut = ByteBuffer

  private enum Output { case open, ending, ended }

  /// Bytes from which copying costs more than a TLS record of their own.
  private static let copyMax = 16 << 10

  let worker: Worker
  let channel: any Channel
  /// Nil once it is closed.
  private(set) var context: ChannelHandlerContext?
  /// When it is closed, whatever goes on.
  var deadline = NIODeadline.distantFuture
  /// To the second.
  private(set) var usedAt: NIODeadline
  /// Gets the protocol that TLS has negotiated.
  var onHandshake: ((String?) -> Void)?
  var onClose: [() -> Void] = []
  /// What ended it.
  private(set) var error: (any Error)?
  private(set) var hasTimedOut = false

  private var receiver: (any Receiver)?
  /// What came while there was no receiver.
  private var unread: [ByteBuffer] = []
  private var hasInputEnded = false
  private var isPaused = false
  private var owesRead = false

  private var pending = ByteBuffer()
  private var ready: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
  private var output = Output.open
  private var isOutputClosed = false
  private var isFinishing = false
  private var isAborted = false
  private var isScheduled = false
  private var isSettling = false

  init(_ channel: any Channel, _ worker: Worker) throws {
    self.channel = channel
    self.worker = worker
    usedAt = worker.second
    try channel.pipeline.syncOperations.addHandler(self)
    worker.connections[ObjectIdentifier(self)] = self
  }

  var isOpen: Bool { context != nil && !isFinishing }

  func secure(with tls: NIOSSLHandler) throws {
    try channel.pipeline.syncOperations.addHandler(tls, position: .before(self))
  }

  var peerCertificate: NIOSSLCertificate? { try? channel.pipeline.syncOperations.nioSSL_peerCertificate() }

  // MARK: Reading

  /// Passes the connection on, with what the former receiver has not used. Without a receiver it waits.
  func hand(to next: (any Receiver)?, unused: ByteBuffer? = nil) {
    if let unused, unused.readableBytes > 0 { unread.insert(unused, at: 0) }
    receiver = next
    guard let next else { return }
    pause(false)
    while receiver === next, !unread.isEmpty { next.received(unread.removeFirst()) }
    if receiver === next, hasInputEnded { next.inputEnded() }
    if receiver === next, !isOpen { receiver.take()?.closed() }
  }

  func pause(_ isPaused: Bool) {
    self.isPaused = isPaused && !isFinishing
    if owesRead, !self.isPaused { schedule() }
  }

  func read(context: ChannelHandlerContext) {
    owesRead = isPaused || !unread.isEmpty
    if !owesRead { context.read() }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isFinishing { return }
    usedAt = worker.second
    if let receiver { receiver.received(Self.unwrapInboundIn(data)) } else { unread.append(Self.unwrapInboundIn(data)) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent {
      if isOpen { onHandshake.take()?(negotiated) }
    } else if event as? ChannelEvent == .inputClosed, !hasInputEnded {
      hasInputEnded = true
      if !isFinishing { receiver?.inputEnded() }
      if isOutputClosed { abort() }
    }
  }

  // MARK: Writing

  /// - Parameter promise: fulfilled once the system has the bytes.
  func send(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
    guard output == .open else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
    if bytes.readableBytes < Self.copyMax {
      compose { $0.writeImmutableBuffer(bytes) }
      if promise != nil { seal(promise) }
    } else {
      seal()
      ready.append((bytes, promise))
      schedule()
    }
  }

  /// Writes at once, for bytes that nothing will be added to. That saves a copy, and the receiver may be called back.
  func pass(_ bytes: ByteBuffer) {
    guard !isScheduled, !isSettling, output == .open, let context else { return send(bytes) }
    usedAt = worker.second
    context.writeAndFlush(Self.wrapOutboundOut(bytes), promise: nil)
  }

  @inline(__always) func compose(_ write: (inout ByteBuffer) -> Void) {
    guard output == .open else { return }
    if pending.capacity == 0 { pending = channel.allocator.buffer(capacity: 1024) }
    write(&pending)
    schedule()
  }

  private func seal(_ promise: EventLoopPromise<Void>? = nil) {
    guard pending.readableBytes > 0 || promise != nil else { return }
    ready.append((pending, promise))
    pending = ByteBuffer()
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    if case .byteBuffer(let bytes) = Self.unwrapOutboundIn(data) { send(bytes, promise: promise) }
  }

  func flush(context: ChannelHandlerContext) {}

  /// Has `settle` run at the end of the turn.
  func schedule() {
    if isScheduled { return }
    isScheduled = true
    worker.settleSoon(self)
  }

  /// Whether handlers above this one hold frames until they are flushed.
  var flushesPipeline = false

  func settle() {
    if flushesPipeline, context != nil { channel.flush() }
    (isScheduled, isSettling) = (false, true)
    defer { isSettling = false }
    guard let context else { return }
    usedAt = worker.second
    if output == .ending {
      output = .ended
      let written = context.eventLoop.makePromise(of: Void.self)
      written.futureResult.assumeIsolated().whenComplete { _ in self.closeOutput() }
      seal(written)
    }
    seal()
    var batch: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
    swap(&batch, &ready)
    for (bytes, promise) in batch { context.write(Self.wrapOutboundOut(bytes), promise: promise) }
    if !batch.isEmpty { context.flush() }
    if isAborted, self.context != nil {
      // Below TLS, which would wait for the other side to agree.
      ((try? context.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)) ?? context).close(promise: nil)
    } else if owesRead {
      read(context: context)
    }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    context.fireChannelWritabilityChanged()
    receiver?.congested(!channel.isWritable)
  }

  // MARK: Ending

  /// Tells the other side that no more will come.
  func endOutput() {
    if output == .open { output = .ending }
    schedule()
  }

  private func closeOutput() {
    // Not within the write that has just completed.
    channel.eventLoop.assumeIsolated().execute { [self] in
      isOutputClosed = true
      context?.close(mode: .output, promise: nil)
      if hasInputEnded { abort() } else if isFinishing { deadline = min(deadline, worker.second + .seconds(3)) }
    }
  }

  /// Closes after what was sent. Input is discarded meanwhile: closing with unread input would destroy the last response.
  func finish() {
    isFinishing = true
    unread = []
    pause(false)
    deadline = min(deadline, worker.second + .seconds(isOutputClosed ? 3 : 60))
    endOutput()
  }

  /// Closes with what the system takes at once.
  func abort() {
    (isFinishing, isAborted) = (true, true)
    schedule()
  }

  func drain() { receiver?.drain() }

  func tick(_ now: NIODeadline) {
    hasTimedOut = now >= deadline && !isFinishing
    if now >= deadline { abort() } else { receiver?.tick(now) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // Many programs close without TLS's farewell; the end of the input follows.
    if case .uncleanShutdown? = error as? NIOSSLError { return }
    self.error = self.error ?? error
    abort()
  }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func channelInactive(context: ChannelHandlerContext) {
    handlerRemoved(context: context)
    context.fireChannelInactive()
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    guard self.context.take() != nil else { return }
    worker.connections[ObjectIdentifier(self)] = nil
    let (unsent, actions) = (ready, onClose)
    (output, ready, onClose, onHandshake) = (.ended, [], [], nil)
    for write in unsent { write.promise?.fail(ChannelError.ioOnClosedChannel) }
    for action in actions { action() }
    receiver.take()?.closed()
  }
}

/// How long the proxy waits for others.
enum Patience {
  /// For a TLS handshake, and for the head of a request once it has begun.
  static var greeting: TimeAmount { .seconds(10) }
  /// For anything on a caller's connection.
  static var caller: TimeAmount { .hours(1) }
  /// For the next use of a connection to an instance.
  static var pool: TimeAmount { .seconds(60) }
}
