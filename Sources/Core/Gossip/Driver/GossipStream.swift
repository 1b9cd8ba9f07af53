import Logging
import NIOCore

/// An incoming or outgoing stream: reads one message from the peer. Runs on the pool's event loop.
final class GossipStream {
  enum Role {
    /// Opened by the peer.
    case serving
    /// Opened by this node.
    case asking
  }

  private let reactor: GossipReactor
  private let id: StreamID
  private let role: Role
  private let channel: any Channel
  private var bytes: [UInt8] = []
  private var isDone = false
  /// Set once the label has shown that the stream is for another pool on the same port.
  private var successor: GossipStream?
  private var deadline: Scheduled<Void>?

  init(_ reactor: GossipReactor, _ id: StreamID, _ role: Role, on channel: any Channel, timeout: TimeAmount) {
    self.reactor = reactor
    self.id = id
    self.role = role
    self.channel = channel
    deadline = reactor.loop.assumeIsolated().scheduleTask(in: timeout) { [self] in abort(.timeout) }
  }

  func received(_ data: ByteBuffer) {
    if let successor { return successor.received(data) }
    guard !isDone else { return }
    bytes += data.readableBytesView
    if role == .serving, let guest = reactor.guest(for: bytes) {
      isDone = true
      deadline.take()?.cancel()
      reactor.release(id)
      successor = guest.serve(channel)
      successor?.received(ByteBuffer(bytes: exchange(&bytes, with: [])))
      return
    }
    if role == .serving, !reactor.admits(bytes.count, on: id) { abort(.connection("too many large requests")) }
  }

  func readingEnded() {
    if let successor { return successor.readingEnded() }
    guard !isDone, !bytes.isEmpty else { return }
    do throws(GossipError) {
      guard let message = try reactor.codec.openStream(bytes, fromOpener: role == .serving) else { return }
      isDone = true
      bytes = []
      switch role {
      case .serving: reactor.requested(id, message, from: NodeAddress(channel.remoteAddress))
      case .asking:
        reactor.answered(id, message)
        channel.close(promise: nil)
      }
    } catch {
      reactor.noteOtherKey(error, in: bytes, from: channel.remoteAddress)
      fail(error)
      if role == .serving { reactor.refuse(id, error) } else { channel.close(promise: nil) }
    }
  }

  func closed() {
    if let successor { return successor.closed() }
    deadline.take()?.cancel()
    fail(.connection("EOF"))
    reactor.closed(id, role)
  }

  func abort(_ error: GossipError) {
    fail(error)
    channel.close(promise: nil)
  }

  private func fail(_ error: GossipError) {
    guard !isDone else { return }
    isDone = true
    bytes = []
    switch role {
    case .serving: reactor.logger.debug("gossip stream failed", metadata: ["error": "\(error)"])
    case .asking: reactor.failed(id, error)
    }
  }
}
