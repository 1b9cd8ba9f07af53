import Basics
package import Model
package import NIOCore

extension IssuedCertificate {
  /// Whether the clock of the leader that signed it was ahead of this one.
  func isPremature(at now: Timestamp = WallClock.now()) -> Bool { validAfter > now }

  /// A random time, so that agents do not all renew at once. The rest of the lifetime is for failed attempts.
  ///
  /// A certificate that is not valid yet is replaced soon, but not at once: the wrong clock may be this one.
  package func untilRenewal(at share: ClosedRange<Double> = 0.5...0.66, now: Timestamp = WallClock.now()) -> TimeAmount
  {
    if isPremature(at: now) { return .seconds(.random(in: 10...20)) }
    let lifetime = Double(validBefore.since(validAfter).nanoseconds)
    let age = now.since(validAfter).nanoseconds
    return .nanoseconds(max(Int64(lifetime * .random(in: share)) &- age, 1_000_000_000))
  }
}
