import Basics
import Model
import NIOCore

/// Decides whether an entry is fresh enough for a read, how it is kept current, and what happens without servers. A pure core.
struct CacheEntryState: Sendable {
  /// How the entry gets its answers, besides those that reads bring.
  enum UpdaterKind { case none, onDemand, blockingQuery, stream }

  struct ReadConditions {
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
  /// The latest answer of the updater. Reads do not replace it: the updater may be behind them, and its readers must never go back.
  private(set) var latestUpdate: UntypedAnswer?
  private(set) var updater = UpdaterKind.none
  /// Counts the attempts of the updater, and each one that is given up.
  private(set) var attempt = 0
  private(set) var isUpdating = false
  /// Since when `latestUpdate` may be out of date; nil while a server keeps it current.
  private var unconfirmedSince: NIODeadline?
  private var isReusable = true
  private var failures = 0
  private var noStreamUntil = NIODeadline.distantPast
  private var wasAskedWhileBusy = false

  init(canBlock: Bool) { self.canBlock = canBlock }

  var isFollowed: Bool { updater == .blockingQuery || updater == .stream }

  // MARK: Reads

  /// - Parameter lastGood: what the read would get, if it wants the last good answer and there is one.
  /// - Returns: the next step of the read, and whether the updater has to start.
  mutating func advance(_ read: inout ReadState, lastGood: UntypedResult?, _ conditions: ReadConditions) -> (
    step: ReadState.Step, startsUpdater: Bool
  ) {
    assert(read.phase != .over)
    let hadUpdater = updater != .none
    let step = lastGood.map { read.step(withLastGood: $0, conditions.contact) } ?? step(&read, conditions)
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
    let isNeeded = read.phase == .waitingForEntry && (latestUpdate == nil || updater == .onDemand)
    return (step, !isUpdating && !conditions.contact.isLost && (isNeeded || (!hadUpdater && updater != .none)))
  }

  private mutating func step(_ read: inout ReadState, _ conditions: ReadConditions) -> ReadState.Step {
    if read.phase == .waitingOutOutage {
      // It does not block again, since the caller may hold an index from before a restore.
      read.position = .start
      read.result = nil
      read.hasTimedOut = false
    }
    if let result = read.result {
      guard case .failure = result, updater == .onDemand, isReusable, let answer = aged(conditions),
        read.freshness?.acceptsAfterError(age: answer.cacheAge ?? 0) == true
      else { return .answerFromServer(result) }
      return .answerFromEntry(answer)
    }
    if read.phase == .waitingForServer {
      let givesUp = read.hasTimedOut && read.heldIndex == 0 && conditions.contact.isLost
      return givesUp ? .answerFromServer(.failure(.noServers)) : .keepWaiting
    }
    if read.policy == .ask { return .askServer }
    chooseUpdater(for: read.policy, mayStream: read.mayStream, now: conditions.now)
    guard read.policy == .cache || updater == .stream, !conditions.contact.isLost else { return .askServer }
    if read.policy == .askUnlessStreamed {
      guard var answer = latestUpdate, unconfirmedSince == nil, conditions.leaderSilence == nil else {
        return .askServer
      }
      answer.isStreamed = false
      return .answerFromEntry(answer)
    }
    guard var answer = aged(conditions) else { return read.hasTimedOut ? .askServer : .waitForEntry }
    let isFresh =
      updater == .onDemand
      ? isReusable && read.freshness?.accepts(age: answer.cacheAge ?? 0) != false
      : read.position.isBehind(answer.position)
    guard isFresh || read.isSatisfied else { return .waitForEntry }
    if read.maxStale > .zero, answer.isOlder(than: read.maxStale) { return .askLeader }
    if read.phase != .deciding { answer.cacheAge = nil }
    return .answerFromEntry(answer)
  }

  mutating func chooseUpdater(for policy: ReadState.Policy, mayStream: Bool, now: NIODeadline) {
    guard updater == .none, policy != .askUnlessStreamed || exchange(&wasAskedWhileBusy, with: true) else { return }
    if mayStream, now >= noStreamUntil {
      updater = .stream
    } else if policy == .cache {
      updater = canBlock ? .blockingQuery : .onDemand
    }
  }

  /// The answer of the updater, with the time for which it may have been out of date.
  private func aged(_ conditions: ReadConditions) -> UntypedAnswer? {
    guard var answer = latestUpdate else { return nil }
    let silence = UInt64(clamping: (conditions.leaderSilence?.nanoseconds ?? 0) / 1_000_000)
    let unconfirmed = unconfirmedSince.map { UInt64(clamping: (conditions.now - $0).nanoseconds / 1_000_000) } ?? 0
    answer.cacheAge = max(silence, unconfirmed) / 1000
    answer.lastContactMilliseconds = max(answer.lastContactMilliseconds, silence)
    if conditions.leaderSilence != nil { answer.knownLeader = false }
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

  /// An answer that an updater has not changed was still right at `time`.
  mutating func confirm(at time: Int) {
    if let latestUpdate, unconfirmedSince == nil { record(.success(latestUpdate), at: time, onlyIfNewer: true) }
  }

  // MARK: The updater

  /// - Returns: the position from which the attempt continues; nil if there is nothing to begin.
  mutating func beginAttempt() -> ReadPosition? {
    guard updater != .none, !isUpdating else { return nil }
    isUpdating = true
    attempt += 1
    return updater == .onDemand ? .start : latestUpdate?.position ?? .start
  }

  /// - Parameter isReusable: false for an answer that is only good for the reads that wait for it.
  /// - Returns: what those reads have to hear, and the pause before the next attempt if there is to be one.
  mutating func take(_ event: CacheUpdate, isReusable: Bool, at time: Int, now: NIODeadline) -> (
    news: ReadState.Event, pause: TimeAmount?
  ) {
    assert(isUpdating)
    switch event {
    case .answer(let answer, let isReplacement):
      // After a restore the index may be lower.
      let replaces = isReplacement || updater == .onDemand || answer.index < latestUpdate?.index ?? 0
      let hasClockGoneBack = time < last?.confirmedAt ?? time
      record(.success(answer), at: time, onlyIfNewer: !replaces && !hasClockGoneBack)
      latestUpdate = answer
      self.isReusable = isReusable
      failures = 0
      unconfirmedSince = updater == .onDemand ? now : nil
      isUpdating = updater == .stream
      return (replaces ? .replaced : .changed, updater == .blockingQuery ? .zero : nil)
    case .failed(let error, let pause):
      isUpdating = false
      failures += 1
      unconfirmedSince = unconfirmedSince ?? now
      record(.failure(error), at: time)
      if error.isRefusal { latestUpdate = nil }
      let retry = pause ?? TimeAmount(Self.backoff.delay(after: failures))
      if latestUpdate != nil, isFollowed { return (.changed, retry) }
      // Unlike a stream, a query is held during an election and tries other servers.
      let news: ReadState.Event = updater == .stream && !error.isRefusal ? .streamFailed : .entryFailed(error)
      if !isListed, latestUpdate == nil { updater = .none }
      return (news, isListed ? retry : nil)
    case .unsupported:
      stopUpdater()
      noStreamUntil = now + Self.streamRefusalTime
      updater = isListed ? .blockingQuery : .none
      return (.changed, isListed ? .zero : nil)
    }
  }

  /// The next attempt starts afresh, since `last` may get ahead of the updater meanwhile.
  mutating func stopUpdater(forGood: Bool = false) {
    if forGood { updater = .none }
    attempt += 1
    isUpdating = false
    failures = 0
    latestUpdate = nil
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
