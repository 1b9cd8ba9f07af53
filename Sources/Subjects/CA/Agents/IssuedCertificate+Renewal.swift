import Basics
package import Model
package import NIOCore

extension IssuedCertificate {
  /// Whether the certificate is not valid yet, because the signing leader's clock was ahead of this machine's clock.
  func isPremature(at now: Timestamp = WallClock.now()) -> Bool { validAfter > now }

  /// The time until renewal. It is random, so that agents do not all renew together, and leaves the rest of the
  /// lifetime for retries.
  ///
  /// A certificate that is not valid yet is replaced soon, but not immediately, because this machine's clock may be the
  /// wrong one.
  package func untilRenewal(at share: ClosedRange<Double> = 0.5...0.66, now: Timestamp = WallClock.now()) -> TimeAmount
  {
    if isPremature(at: now) { return .seconds(.random(in: 10...20)) }
    let lifetime = Double(validBefore.since(validAfter).nanoseconds)
    let age = now.since(validAfter).nanoseconds
    return .nanoseconds(max(Int64(lifetime * .random(in: share)) &- age, 1_000_000_000))
  }
}
