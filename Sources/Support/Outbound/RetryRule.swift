import Basics
import ProconsulCodec

/// When a request is sent again.
package struct RetryRule: Sendable {
  package static let never = RetryRule(count: 0)
  /// The longest `Retry-After` that is obeyed.
  package static let holdMax = Duration.seconds(300)

  private var backoff = Backoff(from: .milliseconds(100), upTo: .seconds(2))
  /// The maximum number of retries after the first attempt.
  package var count: Int
  /// The longest pause before a retry. If the service asks for a longer one, its response is returned instead.
  package var longestPause: Duration
  /// Whether to retry a request that got no response, although it may have taken effect.
  package var repeatsUnanswered: Bool
  package var isTransient: @Sendable (OutboundResponse) -> Bool

  package init(
    count: Int = 2, longestPause: Duration = .seconds(5), repeatsUnanswered: Bool = false,
    isTransient: @escaping @Sendable (OutboundResponse) -> Bool = { [429, 502, 503, 504].contains($0.status) }
  ) {
    self.count = count
    self.longestPause = longestPause
    self.repeatsUnanswered = repeatsUnanswered
    self.isTransient = isTransient
  }

  /// The rule with five retries after 1, 2, 4, 8 and 16 s. It suits backups: no caller waits for them, and a busy store
  /// needs time.
  package var patient: RetryRule {
    var rule = self
    rule.count = 5
    rule.backoff = Backoff(from: .seconds(1), upTo: .seconds(16))
    return rule
  }

  /// The pause before the next attempt; nil if no attempt is left.
  package func pause(after attempts: Int) -> Duration? { attempts <= count ? backoff.delay(after: attempts) : nil }

  package enum Decision: Sendable, Equatable {
    case finish
    case retry(after: Duration)
    /// Return the response, and reuse it for the same request for this duration.
    case hold(Duration)
  }

  /// - Parameters:
  ///   - attempts: the number of attempts so far, including this one.
  ///   - now: seconds since 1970.
  package func decide(_ result: Result<OutboundResponse, OutboundFailure>, attempts: Int, now: Int64) -> Decision {
    let pause = backoff.delay(after: attempts)
    guard case .success(let response) = result else {
      return repeatsUnanswered && attempts <= count ? .retry(after: pause) : .finish
    }
    guard count > 0, isTransient(response) else { return .finish }
    let asked = response.retryAfter.flatMap { RetryAfter.delay($0, now: now) } ?? .zero
    if attempts <= count, asked <= longestPause { return .retry(after: max(pause, asked)) }
    return asked > .zero ? .hold(min(asked, Self.holdMax)) : .finish
  }
}
