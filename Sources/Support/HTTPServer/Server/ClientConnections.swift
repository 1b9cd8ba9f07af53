import Synchronization

/// Counts and limits the connections of each client address, or the units of its `StreamQuota`.
final class ClientConnections: Sendable {
  private let counts = Mutex<[String: Int]>([:])

  /// Whether to accept another connection from this address. If so, call `release` when it closes.
  ///
  /// - Parameter limit: connections per address; 0 means no limit.
  func admit(_ address: String, count: Int = 1, limit: Int) -> Bool {
    counts.withLock { counts in
      let total = counts[address, default: 0] + count
      if limit > 0, total > limit { return false }
      counts[address] = total
      return true
    }
  }

  func release(_ address: String, count: Int = 1) {
    counts.withLock { counts in
      guard let total = counts[address] else { return }
      counts[address] = total > count ? total - count : nil
    }
  }
}

/// A connection beyond its address's limit. Programs on one machine share an address, and the limit must not block
/// session renewals or an operator's intervention. So such a connection may carry one request, if that is essential.
final class SurplusConnection {
  static let refusal = "Your IP is issuing too many concurrent connections, please rate limit your calls\n"

  let address: String
  let limit: Int
  private var counted: ClientConnections?

  init(_ address: String, limit: Int, among counted: ClientConnections) {
    self.address = address
    self.limit = limit
    self.counted = counted
  }

  /// Frees the slot for another connection.
  func release() { counted.take()?.release(address) }
}
