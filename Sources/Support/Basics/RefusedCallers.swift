/// The addresses whose connections keep being refused, with the latest reason for each. A pure core: time is passed
/// in, in nanoseconds.
package struct RefusedCallers: Sendable {
  package struct Caller: Sendable, Equatable {
    package let address: String
    package let reason: ConnectionFailure
    /// The time since the last refusal.
    package let silence: Duration
  }

  private struct Entry {
    let first: Duration
    var last: Duration
    var longestPause = Duration.zero
    var reason: ConnectionFailure
  }

  /// Anyone can add addresses, so their number is limited.
  package static let countMax = 256
  /// It exceeds the longest pause between two attempts of an agent.
  private static let memory = Duration.seconds(150)
  /// An agent that was off during a rotation is refused for a moment, until it has fetched the new keys.
  private static let patience = Duration.seconds(4)

  private var entries: [String: Entry] = [:]
  private var sweptAt = Duration.zero

  package init() {}

  package mutating func add(_ address: String, reason: ConnectionFailure, now nanoseconds: UInt64) {
    let now = Duration.nanoseconds(nanoseconds)
    if now - sweptAt > .seconds(1) {
      sweptAt = now
      entries = entries.filter { now - $0.value.last < Self.memory }
    }
    guard entries.count < Self.countMax || entries[address] != nil else { return }
    var entry = entries[address] ?? Entry(first: now, last: now, reason: reason)
    entry.longestPause = max(entry.longestPause, now - entry.last)
    entry.last = now
    entry.reason = reason
    entries[address] = entry
  }

  /// The callers that have been refused for a while, and whose next attempt is not overdue.
  package func persistent(now nanoseconds: UInt64) -> [Caller] {
    entries.compactMap { address, entry in
      let silence = Duration.nanoseconds(nanoseconds) - entry.last
      let isTrying = silence < min(entry.longestPause * 2 + Self.patience, Self.memory)
      guard isTrying, entry.last - entry.first >= Self.patience else { return nil }
      return Caller(address: address, reason: entry.reason, silence: silence)
    }.sorted { $0.address < $1.address }
  }
}
