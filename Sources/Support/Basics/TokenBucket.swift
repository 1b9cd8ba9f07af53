/// A token bucket. A pure core: time is passed in, in nanoseconds.
package struct TokenBucket: Sendable {
  package let rate: Double
  /// The capacity in tokens.
  package let burst: Double
  private var tokens: Double
  private var last: UInt64

  /// - Parameter burst: number of requests at once; nil for one second's worth.
  package init(rate: Double, burst: Double? = nil, now: UInt64) {
    self.rate = rate
    self.burst = max(burst ?? rate, 1)
    tokens = self.burst
    last = now
  }

  /// Takes a token. Returns false if the rate is exceeded.
  package mutating func take(now: UInt64) -> Bool {
    if rate.isInfinite { return true }
    refill(now: now)
    guard tokens >= 1 else { return false }
    tokens -= 1
    return true
  }

  /// Reserves a token, even if it is not available yet.
  ///
  /// - Returns: the nanoseconds until the token is available; nil, without a reservation, if that exceeds `waitMax`.
  package mutating func reserve(now: UInt64, waitMax: UInt64) -> UInt64? {
    if rate.isInfinite { return 0 }
    refill(now: now)
    let wait = max(1 - tokens, 0) / rate * 1_000_000_000
    guard wait <= Double(waitMax) else { return nil }
    tokens -= 1
    return UInt64(wait)
  }

  private mutating func refill(now: UInt64) {
    guard now > last else { return }
    tokens = min(tokens + Double(now - last) / 1_000_000_000 * rate, burst)
    last = now
  }
}
