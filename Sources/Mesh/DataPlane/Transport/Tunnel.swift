import NIOCore

/// One direction of two connections that are joined: each reads only as fast as the other writes.
final class Tunnel: Receiver {
  private let own: Connection
  private let other: Connection
  private let counted: (Int) -> Void

  private init(_ own: Connection, to other: Connection, _ counted: @escaping (Int) -> Void) {
    (self.own, self.other, self.counted) = (own, other, counted)
  }

  static func join(_ caller: Connection, _ instance: Connection, _ passage: Passage) {
    caller.hand(to: Tunnel(caller, to: instance) { passage.bytesReceived += $0 })
    instance.hand(to: Tunnel(instance, to: caller) { passage.bytesSent += $0 })
  }

  func received(_ bytes: ByteBuffer) {
    counted(bytes.readableBytes)
    other.pass(bytes)
  }

  func inputEnded() { other.endOutput() }
  func closed() { other.finish() }
  func congested(_ isCongested: Bool) { other.pause(isCongested) }
  func tick(_ now: NIODeadline) { if now > own.usedAt + Patience.caller { own.abort() } }
  /// Only the two ends know when that is.
  func drain() {}
}
