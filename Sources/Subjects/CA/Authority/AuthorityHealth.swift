import Basics

/// What the leader knows about its provider, from regular checks and from signing. Pure.
struct AuthorityHealth: Sendable {
  /// How often an external provider is checked while all is well.
  static let interval = Duration.seconds(30)
  /// A provider that is away is asked often, because nothing is signed until it has answered.
  private static let whileUnavailable = Backoff(from: .seconds(1), upTo: .seconds(5))
  private static let otherwise = Backoff(from: .seconds(1), upTo: interval)
  /// How long a denied signature is reported if no other is tried, in nanoseconds: five minutes.
  private static let denialMemory: UInt64 = 300_000_000_000

  private var checked: CAProblem?
  /// Consecutive failed checks.
  private var failures = 0
  private var signing: (error: CAProviderError, time: UInt64)?

  /// The worst that is known.
  var problem: CAProblem? {
    if checked?.stopsSigning == true { return checked }
    return signing.map { CAProblem($0.error, stopsSigning: true) } ?? checked
  }

  /// Why requests fail without being tried: each would wait for a timeout.
  var outage: CAProviderError? {
    guard let problem, problem.stopsSigning, problem.error.kind == .unavailable else { return nil }
    return problem.error
  }

  /// - Returns: the time until the next check.
  mutating func check(found problem: CAProblem?, hasFailed: Bool, now: UInt64) -> Duration {
    checked = problem
    failures = hasFailed ? failures + 1 : 0
    if let last = signing, last.error.kind == .unavailable || now &- last.time > Self.denialMemory { signing = nil }
    guard hasFailed else { return Self.interval }
    return (outage == nil ? Self.otherwise : Self.whileUnavailable).delay(after: failures)
  }

  mutating func signed() { signing = nil }

  /// - Returns: whether to check the provider soon. Checks that are failing already have their own pace.
  mutating func failedToSign(_ error: CAProviderError, now: UInt64) -> Bool {
    // Other failures may be the fault of one request.
    if error.kind == .unavailable || error.kind == .denied { signing = (error, now) }
    return error.kind != .throttled && (failures == 0 || error.kind == .unavailable)
  }
}

/// Something that is wrong with the CA's provider.
package struct CAProblem: Sendable, Equatable {
  package let error: CAProviderError
  /// False if certificates are still signed.
  package let stopsSigning: Bool

  init(_ error: CAProviderError, stopsSigning: Bool) {
    self.error = error
    self.stopsSigning = stopsSigning
  }
}
