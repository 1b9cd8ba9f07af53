import Basics
import Model
import NIOCore

/// Decides whether an entry is fresh enough for a read, how it is kept current, and what happens without servers. A pure core.
struct CacheEntryState: Sendable {
  /// How the entry gets its answers, besides those that reads bring.
  enum Feed { case none, onDemand, blockingQuery, stream }

  struct Situation {
    var contact: ServerContact
    /// See `Backend.leaderSilence`.
    var leaderSilence: GoDuration?
    var now: NIODeadline
  }

  private static let backoff = Backoff(from: .seconds(1), upTo: .seconds(60))
  private static let streamRefusalTime = TimeAmount.minutes(1)

  let canBlock: Bool
  /// Whether the operator wants the entry kept current, even if nobody reads it.
  var isListed = false
  var raisedIndex = RaisedIndex()
  /// The latest result from any source.
  var last: KeptResult?
  /// The latest answer of the feed. Reads do not replace it: the feed may be behind them, and its readers must never go back.
  private(set) var fed: UntypedAnswer?
  private(set) var feed = Feed.none
  /// Counts the attempts of the feed, and each one that is given up.
  private(set) var attempt = 0
  private(set) var isFeeding = false
  /// Since when `fed` may be out of date; nil while a server keeps it current.
  private var unconfirmedSince: NIODeadline?
  private var isReusable = true
  private var failures = 0
  private var noStreamUntil = NIODeadline.distantPast
  private var wasAskedWhileBusy = false

  init(canBlock: Bool) { self.canBlock = canBlock }

  var isFollowed: Bool { feed == .blockingQuery || feed == .stream }

  // MARK: Reads

  /// - Parameter lastGood: what the read would get, if it wants the last good answer and there is one.
  /// - Returns: the next step of the read, and whether the feed has to start.
  mutating func advance(_ read: inout ReadState, lastGood: UntypedResult?, _ situation: Situation) -> (
    step: ReadState.Step, startsFeed: Bool
  ) {
    assert(read.phase != .over)
    let hadFeed = feed != .none
    let step = lastGood.map { read.step(withLastGood: $0, situation.contact) } ?? step(&read, situation)
    switch step {
    case .keepWaiting: break
    case .waitForEntry: read.phase = .waitingForEntry
    case .waitOutOutage: read.phase = .waitingOutOutage
    case .askServer, .askLeader:
      read.phase = .waitingForServer
      read.call += 1
    case .answerFromEntry, .answerFromServer, .answerLastGood: read.phase = .over
    }
    // A read without any answer does not wait for the end of a back-off.
    let isNeeded = read.phase == .waitingForEntry && (fed == nil || feed == .onDemand)
    return (step, !isFeeding && !situation.contact.isLost && (isNeeded || (!hadFeed && feed != .none)))
  }

  private mutating func step(_ read: inout ReadState, _ situation: Situation) -> ReadState.Step {
    if read.phase == .waitingOutOutage {
      // It does not block again, since the caller may hold an index from before a restore.
      read.position = .start
      read.result = nil
      read.hasTimedOut = false
    }
    if let result = read.result {
      guard case .failure = result, feed == .onDemand, isReusable, let answer = aged(situation),
        read.freshness?.acceptsAfterError(age: answer.cacheAge ?? 0) == true
      else { return .answerFromServer(result) }
      return .answerFromEntry(answer)
    }
    if read.phase == .waitingForServer {
      let givesUp = read.hasTimedOut && read.heldIndex == 0 && situation.contact.isLost
      return givesUp ? .answerFromServer(.failure(.noServers)) : .keepWaiting
    }
    if read.policy == .ask { return .askServer }
    chooseFeed(for: read.policy, mayStream: read.mayStream, now: situation.now)
    guard read.policy == .cache || feed == .stream, !situation.contact.isLost else { return .askServer }
    if read.policy == .askUnlessStreamed {
      guard var answer = fed, unconfirmedSince == nil, situation.leaderSilence == nil else { return .askServer }
      answer.isStreamed = false
      return .answerFromEntry(answer)
    }
    guard var answer = aged(situation) else { return read.hasTimedOut ? .askServer : .waitForEntry }
    let isFresh =
      feed == .onDemand
      ? isReusable && read.freshness?.accepts(age: answer.cacheAge ?? 0) != false
      : read.position.isBehind(answer.position)
    guard isFresh || read.isSatisfied else { return .waitForEntry }
    if read.maxStale > .zero, answer.isOlder(than: read.maxStale) { return .askLeader }
    if read.phase != .deciding { answer.cacheAge = nil }
    return .answerFromEntry(answer)
  }

  mutating func chooseFeed(for policy: ReadState.Policy, mayStream: Bool, now: NIODeadline) {
    guard feed == .none, policy != .askUnlessStreamed || exchange(&wasAskedWhileBusy, with: true) else { return }
    if mayStream, now >= noStreamUntil {
      feed = .stream
    } else if policy == .cache {
      feed = canBlock ? .blockingQuery : .onDemand
    }
  }

  /// The answer of the feed, with the time for which it may have been out of date.
  private func aged(_ situation: Situation) -> UntypedAnswer? {
    guard var answer = fed else { return nil }
    let silence = UInt64(clamping: (situation.leaderSilence?.nanoseconds ?? 0) / 1_000_000)
    let unconfirmed = unconfirmedSince.map { UInt64(clamping: (situation.now - $0).nanoseconds / 1_000_000) } ?? 0
    answer.cacheAge = max(silence, unconfirmed) / 1000
    answer.lastContactMilliseconds = max(answer.lastContactMilliseconds, silence)
    if situation.leaderSilence != nil { answer.knownLeader = false }
    return answer
  }

  // MARK: Results

  /// Takes note of what a server has said. Failures other than denials say nothing about the question.
  ///
  /// - Parameter time: seconds since 1970.
  mutating func record(_ result: UntypedResult, at time: Int, onlyIfNewer: Bool = false) {
    var kept = KeptResult(result, confirmedAt: time)
    switch result {
    case .success(let answer): kept.confirmedAt -= Int(clamping: answer.lastContactMilliseconds / 1000)
    case .failure(.permissionDenied), .failure(.denied): break
    case .failure: return
    }
    if !onlyIfNewer || kept.supersedes(last) { last = kept }
  }

  /// An answer that a feed has not changed was still right at `time`.
  mutating func confirm(at time: Int) {
    if let fed, unconfirmedSince == nil { record(.success(fed), at: time, onlyIfNewer: true) }
  }

  // MARK: The feed

  /// - Returns: the position from which the attempt continues; nil if there is nothing to begin.
  mutating func beginAttempt() -> ReadPosition? {
    guard feed != .none, !isFeeding else { return nil }
    isFeeding = true
    attempt += 1
    return feed == .onDemand ? .start : fed?.position ?? .start
  }

  /// - Parameter isReusable: false for an answer that is only good for the reads that wait for it.
  /// - Returns: what those reads have to hear, and the pause before the next attempt if there is to be one.
  mutating func take(_ event: FeedEvent, isReusable: Bool, at time: Int, now: NIODeadline) -> (
    news: ReadState.Event, pause: TimeAmount?
  ) {
    assert(isFeeding)
    switch event {
    case .answer(let answer, let isReplacement):
      // After a restore the index may be lower.
      let replaces = isReplacement || feed == .onDemand || answer.index < fed?.index ?? 0
      let hasClockGoneBack = time < last?.confirmedAt ?? time
      record(.success(answer), at: time, onlyIfNewer: !replaces && !hasClockGoneBack)
      fed = answer
      self.isReusable = isReusable
      failures = 0
      unconfirmedSince = feed == .onDemand ? now : nil
      isFeeding = feed == .stream
      return (replaces ? .replaced : .changed, feed == .blockingQuery ? .zero : nil)
    case .failed(let error, let pause):
      isFeeding = false
      failures += 1
      unconfirmedSince = unconfirmedSince ?? now
      record(.failure(error), at: time)
      if error.isRefusal { fed = nil }
      let retry = pause ?? TimeAmount(Self.backoff.delay(after: failures))
      if fed != nil, isFollowed { return (.changed, retry) }
      // Unlike a stream, a query is held during an election and tries other servers.
      let news: ReadState.Event = feed == .stream && !error.isRefusal ? .streamFailed : .entryFailed(error)
      if !isListed, fed == nil { feed = .none }
      return (news, isListed ? retry : nil)
    case .unsupported:
      stopFeed()
      noStreamUntil = now + Self.streamRefusalTime
      feed = isListed ? .blockingQuery : .none
      return (.changed, isListed ? .zero : nil)
    }
  }

  /// The next attempt starts afresh, since `last` may get ahead of the feed meanwhile.
  mutating func stopFeed(forGood: Bool = false) {
    if forGood { feed = .none }
    attempt += 1
    isFeeding = false
    failures = 0
    fed = nil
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
