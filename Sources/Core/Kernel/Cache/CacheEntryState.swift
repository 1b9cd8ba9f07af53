import Basics
import Model
import NIOCore

/// Decides whether an entry is fresh enough for a read, how it is kept current, and what happens without servers. It
/// performs no I/O.
struct CacheEntryState: Sendable {
  /// How the entry is refreshed, apart from the results of its reads.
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
  /// The updater's latest answer. The results of reads do not replace it: the updater may lag behind them, and its
  /// readers must never see the state go backwards.
  private(set) var latestUpdate: UntypedAnswer?
  private(set) var updater = UpdaterKind.none
  /// Identifies the updater's current attempt. It increases whenever an attempt starts or is abandoned.
  private(set) var attempt = 0
  private(set) var isUpdating = false
  /// The time since which `latestUpdate` may be out of date; nil while a server keeps it current.
  private var unconfirmedSince: NIODeadline?
  private var isReusable = true
  private var failures = 0
  private var noStreamUntil = NIODeadline.distantPast
  private var wasAskedWhileBusy = false

  init(canBlock: Bool) { self.canBlock = canBlock }

  var isFollowed: Bool { updater == .blockingQuery || updater == .stream }

  // MARK: Reads

  /// - Parameter lastGood: the last good answer, if there is one and the read accepts it.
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
    // If there is no answer at all, the read starts the updater without waiting for the back-off to end.
    let isNeeded = read.phase == .waitingForEntry && (latestUpdate == nil || updater == .onDemand)
    return (step, !isUpdating && !conditions.contact.isLost && (isNeeded || (!hadUpdater && updater != .none)))
  }

  private mutating func step(_ read: inout ReadState, _ conditions: ReadConditions) -> ReadState.Step {
    if read.phase == .waitingOutOutage {
      // The read does not block again, since the caller may hold an index from before a restore.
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

  /// Records a server's response. Failures other than denials are ignored, since they say nothing about the result.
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

  /// Records that the updater's unchanged answer was still current at `time`.
  mutating func confirm(at time: Int) {
    if let latestUpdate, unconfirmedSince == nil { record(.success(latestUpdate), at: time, onlyIfNewer: true) }
  }

  // MARK: The updater

  /// - Returns: the position from which the attempt continues; nil if no attempt needs to start.
  mutating func beginAttempt() -> ReadPosition? {
    guard updater != .none, !isUpdating else { return nil }
    isUpdating = true
    attempt += 1
    return updater == .onDemand ? .start : latestUpdate?.position ?? .start
  }

  /// - Parameter isReusable: false if the answer is valid only for the reads that are waiting for it.
  /// - Returns: the event for those reads, and the pause before the next attempt; nil if there is no next attempt.
  mutating func take(_ event: CacheUpdate, isReusable: Bool, at time: Int, now: NIODeadline) -> (
    news: ReadState.Event, pause: TimeAmount?
  ) {
    assert(isUpdating)
    assert(updater != .none, "only an updater has attempts in progress")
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
      // Waiting reads fall back to a query, which, unlike a stream, waits out an election and tries other servers.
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

  /// Stops the updater. The next attempt starts from scratch, since `last` may overtake the updater in the meantime.
  mutating func stopUpdater(forGood: Bool = false) {
    if forGood { updater = .none }
    attempt += 1
    isUpdating = false
    failures = 0
    latestUpdate = nil
  }
}
