import ProconsulSystem
import Basics
import Model
import NIOCore

/// Decides whether an entry is fresh enough for a read, how it is updated, and what happens without servers. It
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
  /// Whether the operator wants the entry to be updated, even if nobody reads it.
  var isListed = false
  var raisedIndex = RaisedIndex()
  /// The latest result from any source.
  var last: CachedResult?
  /// The updater's latest result. The results of reads do not replace it: the updater may lag behind them, and its
  /// readers must never see the state go backwards.
  private(set) var latestUpdate: UntypedAnswer?
  /// The index of the updater's latest result. It outlasts the updater, so that the next stream starts no earlier.
  private(set) var updateIndex: UInt64 = 0
  private(set) var updater = UpdaterKind.none
  /// Identifies the updater's current attempt. It increases whenever an attempt starts or is abandoned.
  private(set) var attempt = 0
  private(set) var isUpdating = false
  /// The time since which `latestUpdate` may be out of date; nil while a server keeps it current.
  private var unconfirmedSince: NIODeadline?
  /// False if `latestUpdate` is valid only for the reads that were waiting for it.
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
    checkInvariant(read.phase != .over)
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
    // If there is no result at all, the read starts the updater without waiting for the back-off to end.
    let isNeeded = read.phase == .waitingForEntry && (latestUpdate == nil || updater == .onDemand)
    let isNew = !hadUpdater && updater != .none
    return (step, (isNeeded || isNew) && !isUpdating && !conditions.contact.isLost)
  }

  private mutating func step(_ read: inout ReadState, _ conditions: ReadConditions) -> ReadState.Step {
    if read.phase == .waitingOutOutage {
      // The read does not block again, since the caller may hold an index from before a restore.
      read.position = .start
      read.result = nil
      read.hasTimedOut = false
    }
    if let result = read.result {
      // `stale-if-error` may allow the entry's result instead of a failure.
      guard case .failure = result, updater == .onDemand, isReusable, let answer = aged(conditions),
        read.freshness?.acceptsAfterError(age: answer.cacheAge ?? 0) == true
      else { return .answerFromServer(result) }
      return .answerFromEntry(answer)
    }
    if read.phase == .waitingForServer {
      let givesUp = read.hasTimedOut && read.minIndex == 0 && conditions.contact.isLost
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
    let isYoungEnough = read.freshness?.accepts(age: answer.cacheAge ?? 0) ?? true
    let isFresh = updater == .onDemand ? isReusable && isYoungEnough : read.position.isBehind(answer.position)
    guard isFresh || read.isSatisfied else { return .waitForEntry }
    if read.maxStale > .zero, answer.isOlder(than: read.maxStale) { return .askLeader }
    if read.phase != .deciding { answer.cacheAge = nil }  // A read that had to wait is a miss.
    return .answerFromEntry(answer)
  }

  mutating func chooseUpdater(for policy: ReadState.Policy, mayStream: Bool, now: NIODeadline) {
    guard updater == .none else { return }
    // A busy agent opens a stream only for a query that is read a second time.
    if policy == .askUnlessStreamed, !exchange(&wasAskedWhileBusy, with: true) { return }
    if mayStream, now >= noStreamUntil {
      updater = .stream
    } else if policy == .cache {
      updater = canBlock ? .blockingQuery : .onDemand
    }
  }

  /// The updater's result, with the time for which it may have been out of date.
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
    var cached = CachedResult(result, confirmedAt: time)
    switch result {
    case .success(let answer): cached.confirmedAt -= Int(clamping: answer.lastContactMilliseconds / 1000)
    case .failure(.permissionDenied), .failure(.denied): break
    case .failure: return
    }
    if !onlyIfNewer || cached.supersedes(last) { last = cached }
  }

  /// Records that the updater's unchanged result was still current at `time`.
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

  /// - Parameter isReusable: false if the result is valid only for the reads that are waiting for it.
  /// - Returns: the event for those reads, and the pause before the next attempt; nil if there is no next attempt.
  mutating func take(_ event: CacheUpdate, isReusable: Bool, at time: Int, now: NIODeadline) -> (
    event: ReadState.Event, pause: TimeAmount?
  ) {
    checkInvariant(isUpdating)
    checkInvariant(updater != .none, "only an updater has attempts in progress")
    switch event {
    case .answer(let answer, let isReplacement):
      // After a restore the index may be lower.
      let replaces = isReplacement || updater == .onDemand || answer.index < latestUpdate?.index ?? 0
      let hasClockGoneBack = time < last?.confirmedAt ?? time
      record(.success(answer), at: time, onlyIfNewer: !replaces && !hasClockGoneBack)
      latestUpdate = answer
      updateIndex = answer.index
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
      let failure: ReadState.Event = updater == .stream && !error.isRefusal ? .streamFailed : .entryFailed(error)
      if !isListed, latestUpdate == nil { updater = .none }
      return (failure, isListed ? retry : nil)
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
