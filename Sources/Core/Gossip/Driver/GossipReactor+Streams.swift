import ProconsulDialing
import Logging
import Model
import NIOCore
import ProconsulSystem
import ProconsulTelemetry

// The TCP connections of a pool: push/pulls, and pings after packets have gone unanswered.
extension GossipReactor {
  /// Maximum number of incoming streams. Many members may join at once, each with a small request.
  static let servedStreamsMax = 1024
  /// Maximum number of those with more than `smallRequestMax` bytes of a request in memory.
  private static let largeStreamsMax = 128
  private static let smallRequestMax = 8192

  // MARK: Outgoing streams

  func open(_ stream: StreamID, to recipient: GossipRecipient, _ message: StreamMessage, _ timeout: GoDuration) {
    let timeout = TimeAmount.nanoseconds(max(1_000_000, timeout.nanoseconds))
    guard let bytes = try? codec.sealStream(message.encoded, opens: true, using: &random) else {
      return failed(stream, .invalidAddress)
    }
    // A stream carries a ping when packets have gone unanswered.
    if case .ping = message { tunneled?.renew(recipient.name) }
    let bound = NIOLoopBound(self, eventLoop: loop)
    connect(to: recipient, timeout: timeout).assumeIsolated().whenComplete { [self] result in
      do {
        let channel = try result.get()
        try channel.pipeline.syncOperations.addHandler(
          GossipStreamHandler(on: loop) { GossipStream(bound.value, stream, .asking, on: channel, timeout: timeout) })
        asked[stream] = channel
        count(message, size: bytes.count, sentOn: channel)
        channel.writeAndFlush(channel.allocator.buffer(bytes: bytes), promise: nil)
      } catch {
        failed(stream, error as? GossipError ?? .connection("\(error)"))
      }
    }
  }

  private func connect(to recipient: GossipRecipient, timeout: TimeAmount) -> EventLoopFuture<any Channel> {
    if let tunnel = tunneled?.tunnel, tunnel.isNeeded(for: recipient.name) {
      return tunnel.connect(to: recipient.name, carrying: .stream, on: loop)
    }
    guard let remote = recipient.address.socketAddress() else {
      return loop.makeFailedFuture(GossipError.invalidAddress)
    }
    return Connector(on: loop, timeout: timeout).connect(to: remote)
  }

  private func count(_ message: StreamMessage, size: Int, sentOn channel: any Channel) {
    metrics.streamsOpened.increment()
    metrics.streamBytesSent.increment(by: size)
    guard case .pushPull = message else { return }
    channel.closeFuture.whenComplete { [sample = metrics.pushPull, start = MetricClock.now] _ in
      sample.record(since: start)
    }
  }

  func answered(_ stream: StreamID, _ message: StreamMessage) {
    step { core, now in core.answered(stream, message, now) }
  }

  func failed(_ stream: StreamID, _ error: GossipError) {
    step { core, now in core.streamFailed(stream, error, now) }
  }

  func closed(_ stream: StreamID, _ role: GossipStream.Role) {
    switch role {
    case .asking: asked[stream] = nil
    case .serving:
      served[stream] = nil
      largeStreams.remove(stream)
    }
  }

  // MARK: Incoming streams

  /// Accepts a connection, or closes it if there are too many.
  func serve(_ channel: any Channel) -> GossipStream? {
    guard served.count < Self.servedStreamsMax, !isStopped else {
      note("too many gossip streams", ["limit": "\(Self.servedStreamsMax)"])
      channel.close(promise: nil)
      return nil
    }
    metrics.streamsAccepted.increment()
    lastServed &+= 1
    served[lastServed] = channel
    return GossipStream(
      self, lastServed, .serving, on: channel, timeout: .nanoseconds(core.settings.streamTimeout.nanoseconds * 2))
  }

  /// Whether an incoming stream may hold so many bytes of its request.
  func admits(_ byteCount: Int, on stream: StreamID) -> Bool {
    if byteCount <= Self.smallRequestMax || largeStreams.contains(stream) { return true }
    guard largeStreams.count < Self.largeStreamsMax else {
      note("too many gossip streams with large requests", ["limit": "\(Self.largeStreamsMax)"])
      return false
    }
    largeStreams.insert(stream)
    return true
  }

  func requested(_ stream: StreamID, _ message: StreamMessage, from sender: NodeAddress?) {
    guard let sender else { return }
    guard case .pushPull(let state) = message else {
      return step { core, now in core.requested(stream, message, from: sender, now) }
    }
    switch pushPulls.add(PushPullRequest(stream: stream, state: state, sender: sender), now) {
    case .answerNow: answerPushPulls()
    case .answer(let time):
      let deadline = NIODeadline.uptimeNanoseconds(UInt64(clamping: time.nanoseconds))
      pushPullTimer = loop.assumeIsolated().scheduleTask(deadline: deadline) { [self] in answerPushPulls() }
    case .wait: break
    }
  }

  private func answerPushPulls() {
    pushPullTimer.take()?.cancel()
    let requests = pushPulls.take()
    step { core, now in core.requested(requests, now) }
  }

  /// Reports an invalid message to the peer.
  func refuse(_ stream: StreamID, _ error: GossipError) {
    if error == .noKeyFits, let caller = NodeAddress(served[stream]?.remoteAddress) {
      lastCallerWithOtherKey = caller.ip
    }
    note("gossip stream rejected", ["error": "\(error)"])
    answer([stream], .error("\(error)"))
  }

  func answer(_ streams: [StreamID], _ message: StreamMessage) {
    let channels = streams.compactMap { served[$0] }
    guard !channels.isEmpty, let bytes = try? codec.sealStream(message.encoded, opens: false, using: &random) else {
      return
    }
    if case .pushPull = message { pushPulls.encoded(from: stepStart, to: now) }
    metrics.streamBytesSent.increment(by: bytes.count * channels.count)
    let buffer = ByteBuffer(bytes: bytes)
    for channel in channels { channel.writeAndFlush(buffer).whenComplete { _ in channel.close(promise: nil) } }
  }
}
