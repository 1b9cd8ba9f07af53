import ProconsulSystem
import Model

/// The requirements and the progress of one read through the cache. `CacheEntryState` advances it.
struct ReadState: Sendable {
  enum Policy {
    /// A server answers each read.
    case ask
    /// A server answers, unless a stream is as current as a server would be. Used for the stale reads of a busy agent.
    case askUnlessStreamed
    /// A stream answers if one is available. Used for blocking queries and proxies.
    case stream
    /// The entry answers, and is updated in whichever way its query allows.
    case cache
  }

  enum Phase { case deciding, waitingForEntry, waitingForServer, waitingOutOutage, over }

  enum Event {
    /// The entry, the contact with the servers or the agent's own registrations may have changed.
    case changed
    /// The entry has a result that satisfies the read, whatever its index or age.
    case replaced
    case streamFailed
    case entryFailed(ServerError)
    case serverAnswered(UntypedResult, call: Int)
    case timedOut
  }

  enum Step {
    case keepWaiting, waitForEntry, waitOutOutage, askServer, askLeader
    case answerFromEntry(UntypedAnswer)
    case answerFromServer(UntypedResult)
    case answerLastGood(UntypedResult)
  }

  /// The maximum number of retries for a read whose calls find no server although each survey finds one.
  private static let repeatsMax = 4

  var policy: Policy
  let fallback: ReadFallback
  let mayStream: Bool
  /// The caller's `?index`; 0 if the read does not block.
  let minIndex: UInt64
  /// The position that the result has to pass, in the servers' indexes rather than raised ones.
  var position: ReadPosition
  let maxStale: GoDuration
  let freshness: CacheFreshness?
  var phase = Phase.deciding
  /// Counts the calls to the servers. Only the last one completes the read.
  var call = 0
  var result: UntypedResult?
  /// Whether the entry's result was replaced while the read waited.
  var isSatisfied = false
  var hasTimedOut = false
  var repeats = 0

  mutating func take(_ event: Event) {
    switch (event, phase) {
    case (.replaced, .waitingForEntry): isSatisfied = true
    case (.streamFailed, .waitingForEntry): policy = .ask
    case (.entryFailed(let error), .waitingForEntry): result = .failure(error)
    case (.serverAnswered(let answer, call), .waitingForServer): result = answer
    case (.timedOut, _):
      hasTimedOut = true
      position = .start
    default: break
    }
  }

  /// Translates the caller's index into the servers' index, for a result that is served with a raised index.
  mutating func align(raised: UInt64, original: UInt64) {
    guard position.index > 0, result == nil, raised >= minIndex else { return }
    position.index = raised == minIndex ? original : 0
    if position.index == 0, phase == .waitingForServer { phase = .deciding }
  }

  /// Retries a read that found no server if the survey after the failure found one. There is then no outage, and so no
  /// last good answer to fall back to.
  mutating func dropOutdatedFailure(_ contact: ServerContact) {
    guard case .failure(.noServers)? = result, fallback == .inOutage, !contact.isLost, repeats < Self.repeatsMax else {
      return
    }
    repeats += 1
    result = nil
    phase = .deciding
  }

  /// Whether the read falls back to the last good answer. A stale read also does so if all servers have failed it, even
  /// though one of them responds to surveys.
  func wantsLastGood(_ contact: ServerContact, isOwnDatacenter: Bool) -> Bool {
    if contact.isLost { return fallback != .never }
    guard case .failure(let error)? = result, error == .noLeader || error == .noServers else { return false }
    return fallback == .whenInterrupted && isOwnDatacenter && phase != .waitingOutOutage
  }

  /// Whether a last good answer is fresh enough. As with Consul, `Cache-Control` does not limit an entry that is
  /// refreshed in the background.
  func accepts(lastGood answer: UntypedAnswer, isFollowed: Bool) -> Bool {
    if maxStale > .zero, answer.isOlder(than: maxStale) { return false }
    guard let freshness, let age = answer.lastGoodAge, !isFollowed else { return true }
    return freshness.accepts(age: age) || freshness.acceptsAfterError(age: age)
  }

  /// The next step of a read that has a last good answer. A blocking read waits until the answer changes or the servers
  /// return, and never gets an older index than its caller has seen.
  func step(withLastGood cached: UntypedResult, _ contact: ServerContact) -> Step {
    if fallback == .inOutage, contact != .outage { return .waitOutOutage }
    guard case .success(let answer) = cached, answer.index <= minIndex else { return .answerLastGood(cached) }
    if contact.isLost, !hasTimedOut { return .waitOutOutage }
    return answer.index == minIndex ? .answerLastGood(cached) : .answerFromServer(.failure(.noServers))
  }
}

/// The index that an entry reports once the agent has corrected its result. Watchers ignore a result whose index they
/// have already seen, so each change of content increments the index, until the servers' own index overtakes it.
struct RaisedIndex: Sendable {
  /// Results of the same origin have the same content.
  struct Origin: Equatable {
    var position: ReadPosition
    var isFiltered: Bool
    /// `LocalKnowledge.version`; nil if the result was not corrected.
    var knowledgeVersion: Int?
  }

  /// The raised index; 0 while the entry reports the servers' index.
  var value: UInt64 = 0
  private var reported: (origin: Origin, contentHash: Int)?

  /// - Parameter highest: the highest server index that the entry may have reported.
  mutating func index(of origin: Origin, highest: UInt64, contentHash: () -> Int) -> UInt64 {
    if origin.knowledgeVersion == nil, origin.position.index > value {
      self = RaisedIndex()
      return origin.position.index
    }
    let hash = reported.flatMap { $0.origin == origin ? $0.contentHash : nil } ?? contentHash()
    if hash != reported?.contentHash || origin.position.index > value {
      value = min(max(value, highest, origin.position.index), .max - 1) + 1
    }
    checkInvariant(value >= origin.position.index, "a raised index is never below the servers' index")
    reported = (origin, hash)
    return value
  }
}
