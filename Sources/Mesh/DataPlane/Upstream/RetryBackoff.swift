import Basics
import NIOCore

/// Exponential back-off from 25 ms to 250 ms with full jitter, so that the clients of a failed instance do not all reach
/// the next one together.
func retryBackoff(afterRetries retries: Int, using random: inout some RandomNumberGenerator) -> TimeAmount {
  let ceiling = Int64(
    Backoff(from: .milliseconds(25), upTo: .milliseconds(250)).nanoseconds(after: retries + 1) / 1_000_000)
  return .milliseconds(Int64.random(in: 0...ceiling, using: &random))
}
