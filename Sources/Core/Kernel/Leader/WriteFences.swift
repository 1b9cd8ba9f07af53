/// The node that a write is for, and the epoch under which its agent sent it.
package struct WriteFence: Sendable, Equatable {
  package var node: String
  /// 0 if the agent has none.
  package var epoch: UInt64

  package init(node: String, epoch: UInt64) {
    self.node = node
    self.epoch = epoch
  }
}

/// The result of a write that was not logged, with the epoch under which it may be sent again.
package struct StaleEpoch: Sendable, Equatable {
  package var replacement: UInt64
}

/// Keeps a write that an agent has given up on from overtaking that agent's later ones (wire/rpc.md, section 7.7). A pure core.
///
/// Epochs are issued in increasing order and are valid for one term. So nothing is replicated: Raft puts the writes of an
/// earlier term before those of a later one.
package struct WriteFences: Sendable {
  /// Past this number of nodes all epochs expire, which costs each agent one more call.
  static let nodesMax = 200_000

  private var term: UInt64 = 0
  /// Valid epochs are above `expired`, up to `issued`.
  private var expired: UInt64 = 0
  private var issued: UInt64 = 0
  /// The highest epoch that each node has used.
  private var used: [String: UInt64] = [:]

  package init() {}

  /// - Returns: nil if the write may be logged. That must happen before the next call.
  package mutating func refusal(of fence: WriteFence, in term: UInt64) -> StaleEpoch? {
    if term != self.term {
      self.term = term
      issued = term &<< 32
      expireAll()
    }
    if used.count > Self.nodesMax { expireAll() }
    guard fence.epoch > expired, fence.epoch <= issued, fence.epoch >= used[fence.node] ?? 0 else {
      issued &+= 1
      return StaleEpoch(replacement: issued)
    }
    used[fence.node] = fence.epoch
    return nil
  }

  private mutating func expireAll() {
    expired = issued
    used = [:]
  }
}
