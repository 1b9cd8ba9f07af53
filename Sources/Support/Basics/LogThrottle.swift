/// Limits log lines that others can cause at will: a burst of lines, then one from time to time. A pure core: time is passed in,
/// in nanoseconds.
package struct LogThrottle: Sendable {
  private var bucket: TokenBucket
  private var suppressed = 0

  /// - Parameter interval: the time between two lines after the burst.
  package init(burst: Int = 10, interval: Duration = .seconds(5)) {
    bucket = TokenBucket(rate: .seconds(1) / interval, burst: Double(burst), now: 0)
  }

  /// - Returns: the number of lines suppressed since the last one; nil to suppress this one, too.
  package mutating func admit(now: UInt64) -> Int? {
    guard bucket.take(now: now) else {
      suppressed += 1
      return nil
    }
    defer { suppressed = 0 }
    return suppressed
  }
}
