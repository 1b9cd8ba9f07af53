import Model

/// The lock delays of keys. Times are monotonic nanoseconds.
struct LockDelays: Sendable {
  /// By the bytes of the key: equal Swift strings may be different keys.
  private var ends: [[UInt8]: UInt64] = [:]
  /// When this number of entries is reached, expired ones are removed; the next limit is twice the remaining number.
  private var cleaningCount = 64

  mutating func start(_ key: String, duration: GoDuration, now: UInt64) {
    guard duration.nanoseconds > 0 else { return }
    if ends.count >= cleaningCount {
      ends = ends.filter { $0.value > now }
      cleaningCount = max(64, ends.count * 2)
    }
    ends[key.wireBytes] = now &+ UInt64(duration.nanoseconds)
  }

  func isActive(_ key: String, now: UInt64) -> Bool { ends[key.wireBytes].map { $0 > now } ?? false }
}
