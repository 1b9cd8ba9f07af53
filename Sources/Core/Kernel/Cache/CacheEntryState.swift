import Basics

/// The state of one cache entry. A value: time is passed in as monotonic nanoseconds.
struct CacheEntryState<Reply: Sendable>: Sendable {
  /// Nil until the first successful fetch.
  private(set) var answer: Answer<Reply>?
  /// Time of the last successful fetch.
  private var fetchedAt: UInt64 = 0
  /// When the servers became unreachable; nil while they are reachable.
  private var lostContactAt: UInt64?
  private(set) var failures = 0
  var isFetching = false

  private static var second: UInt64 { 1_000_000_000 }
  /// The maximum delay between retries.
  private static var longestPause: UInt64 { 60 * second }

  mutating func succeeded(_ answer: Answer<Reply>, now: UInt64) {
    self.answer = answer
    fetchedAt = now
    lostContactAt = nil
    failures = 0
  }

  /// Records a failed fetch. Returns the delay before the next one: a second, doubled with each failure.
  mutating func failed(now: UInt64) -> UInt64 {
    failures += 1
    if lostContactAt == nil { lostContactAt = now }
    return Backoff(from: .seconds(1), upTo: .nanoseconds(Self.longestPause)).nanoseconds(after: failures)
  }

  /// Discards a response that the token may no longer read.
  mutating func refused() { answer = nil }

  /// The age of the response in seconds, during which it may be stale.
  func age(_ mode: CacheMode, now: UInt64) -> UInt64 {
    let since =
      switch mode {
      case .followed: lostContactAt ?? now
      case .fetched: fetchedAt
      }
    return now > since ? (now - since) / Self.second : 0
  }

  /// The cached response, if it satisfies the request.
  func found(_ mode: CacheMode, minIndex: UInt64, _ freshness: CacheFreshness, now: UInt64) -> CachedAnswer<Reply>? {
    guard let answer else { return nil }
    let age = age(mode, now: now)
    switch mode {
    case .followed: return answer.index > minIndex ? CachedAnswer(answer: answer, age: age) : nil
    case .fetched: return freshness.accepts(age: age) ? CachedAnswer(answer: answer, age: age) : nil
    }
  }

  /// The cached response for a request whose fetch failed, if it may be stale.
  func fallback(_ mode: CacheMode, _ freshness: CacheFreshness, now: UInt64) -> CachedAnswer<Reply>? {
    guard let answer, mode == .fetched, freshness.staleIfError > 0 else { return nil }
    let age = age(mode, now: now)
    return age <= freshness.staleIfError ? CachedAnswer(answer: answer, age: age) : nil
  }
}

/// Limits the refresh rate of an entry (`cache.entry_fetch_rate`) with a token bucket.
package struct FetchAllowance: Sendable {
  private var tokens: Double
  private var last: UInt64

  package init(burst: Int, now: UInt64) {
    tokens = Double(burst)
    last = now
  }

  /// Takes a token. Returns the delay in nanoseconds until it may be used.
  package mutating func take(rate: Double, burst: Int, now: UInt64) -> UInt64 {
    guard rate.isFinite, rate > 0 else { return 0 }
    if now > last { tokens = min(tokens + Double(now - last) / 1e9 * rate, Double(max(burst, 1))) }
    last = max(last, now)
    tokens -= 1
    return tokens >= 0 ? 0 : UInt64(min(-tokens / rate * 1e9, 3.6e12))
  }
}
