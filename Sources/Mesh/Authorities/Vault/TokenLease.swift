import Model

/// How long a Vault token lasts. Pure; times are monotonic nanoseconds.
struct TokenLease: Sendable, Equatable {
  /// In seconds; 0 for a token that does not expire.
  let duration: Int64
  /// Whether a renewal would gain time.
  let isExtendable: Bool
  let start: UInt64

  /// Longer leases are treated as this many seconds, ten years, which keeps the arithmetic in range.
  private static let longest: Int64 = 10 * 365 * 86400

  /// - Parameter usual: the duration of a full lease. Vault grants less when the token nears its maximum lifetime.
  init(seconds: Int64, isRenewable: Bool, usual: Int64 = 0, now: UInt64) {
    duration = min(max(seconds, 0), Self.longest)
    isExtendable = isRenewable && seconds >= usual
    start = now
  }

  /// Nil for a token that does not expire.
  func remaining(at now: UInt64) -> Duration? {
    guard duration > 0 else { return nil }
    return .seconds(duration) - .nanoseconds(now > start ? now - start : 0)
  }

  /// The time until half of the lease is over, which is negative afterwards.
  func untilRenewal(at now: UInt64) -> Duration? { remaining(at: now).map { $0 - .seconds(duration) / 2 } }

  func isDue(at now: UInt64) -> Bool { untilRenewal(at: now).map { $0 <= .zero } ?? false }
  func isOver(at now: UInt64) -> Bool { remaining(at: now).map { $0 <= .zero } ?? false }
}
