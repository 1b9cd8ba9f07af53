import ProconsulSystem

/// The node that a write is for, and the epoch under which its agent sent it.
package struct WriteFence: Sendable, Equatable {
  package var node: String
  /// The agent's epoch; 0 if it has none.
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

/// Keeps a write that an agent has abandoned from being applied after that agent's later writes (wire/rpc.md, section
/// 7.7). Performs no I/O.
///
/// Epochs are issued in increasing order and are valid for one term. So nothing is replicated: Raft puts the writes of
/// an earlier term before those of a later one.
package struct WriteFences: Sendable {
  /// The maximum number of tracked nodes. Beyond it, all epochs expire, which costs each agent one extra call.
  static let nodesMax = 200_000

  private var term: UInt64 = 0
  /// An epoch is valid if it is above `expired` and at most `issued`.
  private var expired: UInt64 = 0
  private var issued: UInt64 = 0
  /// The highest epoch that each node has used.
  private var used: [String: UInt64] = [:]

  package init() {}

  /// - Returns: nil if the write may be logged. The caller must log it before calling this method again.
  package mutating func refusal(of fence: WriteFence, in term: UInt64) -> StaleEpoch? {
    if term != self.term {
      self.term = term
      issued = term &<< 32
      expireAll()
    }
    checkInvariant(expired <= issued, "only issued epochs expire")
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
