import Model

/// How long a Vault token lasts. Pure; times are monotonic nanoseconds.
struct TokenLease: Sendable, Equatable {
  /// In seconds; 0 for a token that does not expire.
  let duration: Int64
  let isRenewable: Bool
  let start: UInt64
  /// The number of consecutive renewals that granted less time than the one before. A single decline may only mean that
  /// the token's role now has a shorter period.
  private var declines = 0
  /// The seconds that the next renewal is expected to grant.
  private var usual: Int64

  /// Longer leases are treated as this many seconds, ten years, which keeps the arithmetic in range.
  private static let longest: Int64 = 10 * 365 * 86400
  /// The delay after the first decline until the next renewal, which shows whether the token is nearing its maximum
  /// lifetime.
  private static let recheck = Duration.seconds(5)

  /// - Parameter usual: the duration of a full lease, if part of this lease has already passed.
  init(seconds: Int64, isRenewable: Bool, usual: Int64? = nil, now: UInt64) {
    duration = min(max(seconds, 0), Self.longest)
    self.isRenewable = isRenewable
    self.usual = usual ?? duration
    start = now
  }

  func following(_ former: TokenLease) -> TokenLease {
    var lease = self
    lease.declines = duration < former.usual ? former.declines + 1 : 0
    return lease
  }

  /// Whether a renewal would gain time.
  var isExtendable: Bool { isRenewable && declines < 2 }

  /// Nil for a token that does not expire.
  func remaining(at now: UInt64) -> Duration? { duration > 0 ? .seconds(duration) - age(at: now) : nil }

  /// The time until half of the lease is over, which is negative afterwards.
  func untilRenewal(at now: UInt64) -> Duration? {
    guard duration > 0 else { return nil }
    let half = Duration.seconds(duration) / 2
    let renewalAge = declines == 1 ? min(half, Self.recheck) : half
    return renewalAge - age(at: now)
  }

  func isDue(at now: UInt64) -> Bool { untilRenewal(at: now).map { $0 <= .zero } ?? false }
  func isOver(at now: UInt64) -> Bool { remaining(at: now).map { $0 <= .zero } ?? false }

  private func age(at now: UInt64) -> Duration { .nanoseconds(now > start ? now - start : 0) }
}
