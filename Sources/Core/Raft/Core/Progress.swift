import Basics

/// What a leader knows about one follower (the paper, figure 2: nextIndex and matchIndex).
struct Progress: Sendable, Equatable {
  enum Mode: Sendable, Equatable {
    /// One request at a time until the logs match.
    case probe
    /// The logs match: requests are pipelined.
    case pipeline
    /// A snapshot is being installed; no entries are sent meanwhile.
    case snapshot
  }

  /// Replication to a server that the latest configuration removed. A server that does not learn of its removal keeps starting
  /// elections.
  struct Removal: Sendable, Equatable {
    /// The configuration entry that removes it: the last entry it receives.
    var through: LogIndex
    /// When to stop sending it the commit index; nil until the removal is committed.
    var deadline: MonotonicInstant?
  }

  /// A pending replacement of a follower's state. A follower installs a snapshot only if the snapshot is ahead of its
  /// log, so it gets no entries until the leader has such a snapshot.
  struct Replacement: Sendable, Equatable {
    /// The last entry that the follower may have.
    var lastSent: LogIndex
    var begunAt: MonotonicInstant
  }

  var server: RaftServer
  /// Responses to earlier requests are ignored: the server may have been removed and added again with an empty log.
  let begunAt: MonotonicInstant
  var removal: Removal?
  var replacement: Replacement?
  var mode: Mode = .probe
  var matchIndex: LogIndex = 0
  var nextIndex: LogIndex
  /// Append requests in flight.
  var inFlight = 0
  /// Incremented when requests in flight no longer count for flow control.
  var sequence: UInt64 = 0
  var failures = 0
  var retryAt: MonotonicInstant?
  /// When the newest answered request was sent: the last time the peer is known to have been alive.
  var lastContact: MonotonicInstant
  var heartbeatAt: MonotonicInstant
  var heartbeatsInFlight = 0
  var heartbeatFailures = 0
  /// When to send the commit index if no entries are sent.
  var idleAppendAt: MonotonicInstant
  /// Latest verification round that the peer acknowledged.
  var ackedRound: UInt64 = 0
  /// See `AppendEntriesResponse.isIncomplete`.
  var isIncomplete = false
  /// When the follower first said that it awaits readmission.
  var awaitsReadmissionSince: MonotonicInstant?
  /// The value of `awaitsReadmissionSince` for which a readmission has been sent.
  var readmittedSince: MonotonicInstant?
  /// What the follower was told last, and when it may be told again.
  var reported: AcknowledgedIndexes = [:]
  var reportAt: MonotonicInstant

  init(server: RaftServer, nextIndex: LogIndex, now: MonotonicInstant) {
    self.server = server
    self.nextIndex = nextIndex
    begunAt = now
    lastContact = now
    heartbeatAt = now
    idleAppendAt = now
    reportAt = now
  }

  /// Whether the server's responses count towards a quorum.
  var isCounted: Bool { server.suffrage == .voter && awaitsReadmissionSince == nil }

  /// Whether the removal of the server is committed.
  var isRemovalCommitted: Bool { removal?.deadline != nil }

  /// Whether the server responded within this time, and has not failed a heartbeat since.
  func answers(within nanoseconds: UInt64, now: MonotonicInstant) -> Bool {
    heartbeatFailures == 0 && now.since(lastContact) <= nanoseconds
  }

  /// Delay after the n-th consecutive failure: 10 ms × 2^(n−2), at most 2^10 times that.
  static func backoff(failures: Int) -> UInt64 {
    Backoff(from: .milliseconds(10), upTo: .milliseconds(10_240)).nanoseconds(after: failures - 1)
  }

  /// Ignores the requests in flight and probes from `next`.
  mutating func restart(at next: LogIndex) {
    mode = .probe
    nextIndex = max(next, 1)
    inFlight = 0
    sequence += 1
  }

  mutating func noteContact(sentAt: MonotonicInstant) {
    lastContact = max(lastContact, sentAt)
  }
}
