import Basics
import Model
import NIOCore
import ProconsulTelemetry
import Synchronization

/// What all entries of a cache share.
final class CacheContext: Sendable {
  let servers: any Backend
  let streams: (any EventStreams)?
  let lastGood: (any LastGoodAnswers)?
  /// Seconds since 1970.
  let time: @Sendable () -> Int
  let rate = Mutex(FetchRate())
  let turns = LoopTurns.forWatches()

  init(
    servers: any Backend, streams: (any EventStreams)?, lastGood: (any LastGoodAnswers)?,
    time: @escaping @Sendable () -> Int
  ) {
    self.servers = servers
    self.streams = streams
    self.lastGood = lastGood
    self.time = time
  }

  var contact: ServerContact { lastGood?.contact ?? .steady }

  /// When the agent's server was last known to be up to date.
  var confirmationTime: Int { time() - Int(servers.leaderSilence?.inSeconds ?? 0) }

  func isOwn(_ datacenter: String) -> Bool { datacenter.isEmpty || datacenter == servers.datacenter }

  /// Whether a result has to wait for a survey of the servers. A failure may mean that no server is reachable.
  func needsSurvey(after error: ServerError?) -> Bool {
    guard let lastGood else { return false }
    switch error {
    case .noServers, .noLeader, .shuttingDown, .interrupted, .rejected: return !lastGood.contact.isLost
    default: return lastGood.needsSurvey
    }
  }

  /// Whether the outcome of an uncached call shows that an outage is over, or that a token was deleted.
  ///
  /// - Parameter error: nil if the call succeeded.
  func learns(from error: ServerError?) -> Bool {
    guard let lastGood else { return false }
    return error == nil ? lastGood.contact.isLost : error == .tokenNotFound
  }

  /// Ends the outage before the first success is delivered, so that a caller who has seen a success never gets an older
  /// answer afterwards.
  func learn(from error: ServerError?, token: String, in datacenter: String, then done: @escaping @Sendable () -> Void)
  {
    let proceed: @Sendable () -> Void = { [self] in
      if error == .tokenNotFound { tokenNotFound(token, in: datacenter) }
      done()
    }
    if needsSurvey(after: nil) { lastGood?.afterSurvey(proceed) } else { proceed() }
  }

  /// Forgets the token's answers, unless the error came from another datacenter, which does not know our local tokens.
  func tokenNotFound(_ token: String, in datacenter: String) {
    if isOwn(datacenter), !contact.isLost { lastGood?.forget(token: token) }
  }
}

extension Result {
  var error: Failure? { if case .failure(let error) = self { error } else { nil } }
}

/// The refresh rate limit of an entry.
package struct FetchRate: Sendable {
  /// Refreshes per second; unlimited by default.
  var perSecond: Double
  package var burst: Int

  init(_ perSecond: Double = .infinity, burst: Int = 2) {
    self.perSecond = perSecond
    self.burst = burst
  }

  /// - Parameter bucket: the bucket of an entry, which is replaced if the limit has changed.
  /// - Returns: the pause before the entry's next refresh, which is at most an hour.
  func reserveRefresh(in bucket: inout TokenBucket?, now: NIODeadline) -> TimeAmount {
    if bucket?.rate != perSecond || bucket?.burst != Double(burst) {
      bucket = TokenBucket(rate: perSecond, burst: Double(burst), now: now.uptimeNanoseconds)
    }
    let pause = bucket?.reserve(now: now.uptimeNanoseconds, waitMax: 3_600_000_000_000)
    return pause.map { .nanoseconds(Int64($0)) } ?? .hours(1)
  }
}

enum CacheMetrics {
  static let count = MetricLevel("cache.entries_count")
  private static let hit = MetricsRegistry.shared.counter("cache.hit", isHot: true)
  static let staleHit = MetricsRegistry.shared.counter("cache.stale_hit", isHot: true)
  private static let miss = MetricsRegistry.shared.counter("cache.miss")
  static let expired = MetricsRegistry.shared.counter("cache.evict_expired")
  static let failed = MetricsRegistry.shared.counter("cache.fetch_error")
  static let servedLastGood = MetricsRegistry.shared.counter("last_good.served")
  static let missedLastGood = MetricsRegistry.shared.counter("last_good.missed")
  private static let modified = MetricsRegistry.shared.counter(
    "cache.fetch_success", [MetricLabel("result_not_modified", "false")])
  private static let notModified = MetricsRegistry.shared.counter(
    "cache.fetch_success", [MetricLabel("result_not_modified", "true")])

  static func lookup(isHit: Bool) -> MetricCounter { isHit ? hit : miss }
  static func fetched(changed: Bool) -> MetricCounter { changed ? modified : notModified }
}
