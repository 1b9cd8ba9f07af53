import Synchronization

/// Counts the connections of each client address and says when one has too many.
final class ClientConnections: Sendable {
  private let counts = Mutex<[String: Int]>([:])

  /// Whether one more connection of that address may stay. If so, `release` has to follow.
  ///
  /// - Parameter limit: connections per address; 0 means any number.
  func admit(_ address: String, limit: Int) -> Bool {
    counts.withLock { counts in
      let count = counts[address, default: 0]
      if limit > 0, count >= limit { return false }
      counts[address] = count + 1
      return true
    }
  }

  func release(_ address: String) {
    counts.withLock { counts in
      guard let count = counts[address] else { return }
      counts[address] = count > 1 ? count - 1 : nil
    }
  }
}

/// A connection beyond the limit of its address. Programs on one machine share an address, so the limit must not cut off what
/// keeps their locks or ends an incident: such a connection carries one request, if that is essential.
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

  /// Makes room for the next one.
  func release() { counted.take()?.release(address) }
}
