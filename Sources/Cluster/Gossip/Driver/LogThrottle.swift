import Logging

/// Limits log lines about rejected messages: a burst of lines, then one from time to time with the number of suppressed ones.
struct LogThrottle {
  private static let burst = 10.0
  /// Lines per second after the burst.
  private static let rate = 0.2

  private var tokens = burst
  private var last: GossipInstant?
  /// Lines suppressed since the last one.
  private var suppressed = 0

  /// - Returns: the number of lines suppressed since the last one; nil to suppress this one, too.
  mutating func take(_ now: GossipInstant) -> Int? {
    if let last {
      let seconds = Double(now.nanoseconds &- last.nanoseconds) / 1e9
      tokens = min(Self.burst, tokens + max(seconds, 0) * Self.rate)
    }
    last = now
    guard tokens >= 1 else {
      suppressed += 1
      return nil
    }
    tokens -= 1
    defer { suppressed = 0 }
    return suppressed
  }
}
