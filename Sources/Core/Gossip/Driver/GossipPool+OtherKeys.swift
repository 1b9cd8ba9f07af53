package import Basics
import Model
import NIOCore

extension GossipPool {
  /// The addresses with which this pool, or a pool on the same port, keeps failing to gossip because the keys differ.
  package func peersWithOtherKeys() async -> [RefusedCallers.Caller] {
    let box = reactor
    let peers = try? await loop.submit { box.value?.otherKeys.persistent(now: MonotonicClock.now()) }.get()
    return peers ?? []
  }
}

extension GossipReactor {
  /// Remembers the peer if a stream was unreadable because of its key.
  func noteOtherKey(_ error: GossipError, in bytes: [UInt8], from peer: SocketAddress?) {
    // Any bytes are "not encrypted", so those of a port scanner have to be told from the start of a push/pull.
    let openings: [[UInt8]] = [
      [MessageType.pushPull.rawValue, 0x83], [MessageType.compress.rawValue, 0x82],
      [MessageType.encrypt.rawValue, 0, 0],
    ]
    let isMismatch = [.notEncrypted, .noKeys].contains(error) && openings.contains { bytes.starts(with: $0) }
    guard error == .noKeyFits || isMismatch, let address = NodeAddress(peer)?.ip else { return }
    (host ?? self).otherKeys.add(address.description, reason: ConnectionFailure(error), now: MonotonicClock.now())
  }
}
