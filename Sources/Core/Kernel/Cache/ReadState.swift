import Model

/// What one read asks of the cache, and how far it has got. `CacheEntryState` advances it.
struct ReadState: Sendable {
  enum Policy {
    /// A server answers each read.
    case ask
    /// The same, unless a stream is as current as a server would be. It is for the stale reads of a busy agent.
    case askUnlessStreamed
    /// A stream answers, if there can be one. It is for blocking queries and proxies.
    case stream
    /// The entry answers, and is kept current in whichever way its question allows.
    case cache
  }

  enum Phase { case deciding, waitingForEntry, waitingForServer, waitingOutOutage, over }

  enum Event {
    /// The entry, the contact with the servers or the agent's own registrations may be different.
    case changed
    /// The entry has an answer that satisfies the read, whatever its index or age.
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

  /// Bounds the work of a read whose calls keep finding no server although each survey finds one.
  private static let repeatsMax = 4

  var policy: Policy
  let fallback: ReadFallback
  let mayStream: Bool
  /// The index that the caller holds; 0 if the read does not block.
  let heldIndex: UInt64
  /// What the read waits to get past, in the servers' own indexes.
  var position: ReadPosition
  let maxStale: GoDuration
  let freshness: CacheFreshness?
  var phase = Phase.deciding
  /// Counts the calls to the servers. Only the last one completes the read.
  var call = 0
  var result: UntypedResult?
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

  /// Relates the caller's index to the servers' index, for an answer that is shown with a raised one.
  mutating func align(shown: UInt64, original: UInt64) {
    guard position.index > 0, result == nil, shown >= heldIndex else { return }
    position.index = shown == heldIndex ? original : 0
    if position.index == 0, phase == .waitingForServer { phase = .deciding }
  }

  /// A call that finds no server is followed by a survey. If a server is back by then, there is no outage and so no last good
  /// answer, and the read asks again instead of failing.
  mutating func dropOutdatedFailure(_ contact: ServerContact) {
    guard case .failure(.noServers)? = result, fallback == .inOutage, !contact.isLost, repeats < Self.repeatsMax else {
      return
    }
    repeats += 1
    result = nil
    phase = .deciding
  }

  /// A stale read also takes it when it has tried all servers in vain, although one of them responds to surveys.
  func wantsLastGood(_ contact: ServerContact, isOwnDatacenter: Bool) -> Bool {
    if contact.isLost { return fallback != .never }
    guard case .failure(let error)? = result, error == .noLeader || error == .noServers else { return false }
    return fallback == .whenInterrupted && isOwnDatacenter && phase != .waitingOutOutage
  }

  /// Whether a last good answer is fresh enough. As with Consul, `Cache-Control` does not limit an entry that is followed.
  func accepts(lastGood answer: UntypedAnswer, isFollowed: Bool) -> Bool {
    if maxStale > .zero, answer.isOlder(than: maxStale) { return false }
    guard let freshness, let age = answer.lastGoodAge, !isFollowed else { return true }
    return freshness.accepts(age: age) || freshness.acceptsAfterError(age: age)
  }

  /// A blocking read waits until the answer changes or the servers return, and never gets less than its caller has seen.
  func step(withLastGood kept: UntypedResult, _ contact: ServerContact) -> Step {
    if fallback == .inOutage, contact != .outage { return .waitOutOutage }
    guard case .success(let answer) = kept, answer.index <= heldIndex else { return .answerLastGood(kept) }
    if contact.isLost, !hasTimedOut { return .waitOutOutage }
    return answer.index == heldIndex ? .answerLastGood(kept) : .answerFromServer(.failure(.noServers))
  }
}

/// The index that an entry shows once the agent has corrected its answer. Watchers ignore an answer whose index they have seen, so
/// each other content gets the next index, until the servers' own index has passed the raised one.
struct RaisedIndex: Sendable {
  /// Answers of the same origin have the same content.
  struct Origin: Equatable {
    var position: ReadPosition
    var isFiltered: Bool
    /// `FirstHand.version`; nil if the answer was not corrected.
    var facts: Int?
  }

  /// 0 while the servers' index is shown.
  var value: UInt64 = 0
  private var shown: (origin: Origin, contentHash: Int)?

  /// - Parameter highest: the highest index of the servers that the entry may have shown.
  mutating func index(of origin: Origin, highest: UInt64, contentHash: () -> Int) -> UInt64 {
    if origin.facts == nil, origin.position.index > value {
      self = RaisedIndex()
      return origin.position.index
    }
    let hash = shown.flatMap { $0.origin == origin ? $0.contentHash : nil } ?? contentHash()
    if hash != shown?.contentHash || origin.position.index > value {
      value = min(max(value, highest, origin.position.index), .max - 1) + 1
    }
    shown = (origin, hash)
    return value
  }
}
