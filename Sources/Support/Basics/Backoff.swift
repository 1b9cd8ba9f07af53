/// Exponential back-off: a delay that doubles with each consecutive failure, up to a limit.
package struct Backoff: Sendable {
  /// In nanoseconds.
  private let first: UInt64
  private let limit: UInt64

  package init(from first: Duration, upTo limit: Duration) {
    self.first = first.clampedNanoseconds
    self.limit = limit.clampedNanoseconds
  }

  /// The delay in nanoseconds, for pure cores that count in them.
  ///
  /// - Parameter failures: the number of consecutive failures. The first one is followed by the first delay.
  package func nanoseconds(after failures: Int) -> UInt64 {
    let doublings = max(failures, 1) - 1
    let overflows = first > 0 && doublings > first.leadingZeroBitCount
    return overflows ? limit : min(first << doublings, limit)
  }

  package func delay(after failures: Int) -> Duration { .nanoseconds(nanoseconds(after: failures)) }

  /// The delay times a random factor, which spreads the retries of clients that failed at the same time.
  package func delay(after failures: Int, jitter: ClosedRange<Double>) -> Duration {
    delay(after: failures) * Double.random(in: jitter)
  }

}
