import NIOCore

/// One direction of two joined connections. It reads from its source only as fast as its destination writes.
final class Tunnel: ConnectionDelegate {
  private let source: any TunnelEnd
  private let destination: any TunnelEnd
  private let countBytes: (Int) -> Void

  private init(from source: any TunnelEnd, to destination: any TunnelEnd, countBytes: @escaping (Int) -> Void) {
    self.source = source
    self.destination = destination
    self.countBytes = countBytes
  }

  static func join(downstream: any TunnelEnd, upstream: any TunnelEnd, info: StreamInfo) {
    downstream.setDelegate(Tunnel(from: downstream, to: upstream) { info.bytesReceived += $0 }, unconsumed: nil)
    upstream.setDelegate(Tunnel(from: upstream, to: downstream) { info.bytesSent += $0 }, unconsumed: nil)
  }

  func received(_ bytes: ByteBuffer) {
    countBytes(bytes.readableBytes)
    destination.sendImmediately(bytes)
  }

  func inputEnded() { destination.endOutput() }
  func closed() { destination.finish() }
  func backPressureChanged(_ isCongested: Bool) { destination.setPaused(isCongested) }

  func tick(_ now: NIODeadline) {
    if now > source.lastActivity + Timeouts.downstreamIdle { source.abort() }
  }

  /// The proxy cannot tell when an opaque protocol is safe to interrupt.
  func drain() {}
}
