import Model

/// Detects missing TTL updates. Instants are monotonic nanoseconds.
struct TTLCountdown: Sendable, Equatable {
  enum Outcome: Equatable {
    /// An update has moved the deadline: check again then.
    case wait(until: UInt64)
    /// The TTL has expired; the output to report with status critical.
    case expired(output: String)
  }

  /// Nanoseconds.
  private let ttl: UInt64
  private(set) var deadline: UInt64
  private var lastOutput = ""
  private var isExpired = false

  /// - Parameter ttl: more than zero.
  init(ttl: GoDuration, now: UInt64) {
    self.ttl = UInt64(max(ttl.nanoseconds, 0))
    deadline = now &+ self.ttl
  }

  /// Records a TTL update.
  ///
  /// - Returns: whether a timer for `deadline` has to be started. A running countdown already has one, which finds the new
  ///   deadline when it fires, so updates need no timers.
  mutating func reported(output: String, now: UInt64) -> Bool {
    lastOutput = output
    deadline = now &+ ttl
    defer { isExpired = false }
    return isExpired
  }

  mutating func timerFired(now: UInt64) -> Outcome {
    if now < deadline { return .wait(until: deadline) }
    isExpired = true
    if lastOutput.isEmpty { return .expired(output: "TTL expired") }
    return .expired(output: MatchedPhrase.Output.ttlExpired + lastOutput)
  }
}
