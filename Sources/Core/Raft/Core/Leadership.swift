/// State of a leader.
struct Leadership: Sendable {
  /// The peers in the latest configuration, in its order, followed by removed servers that still have to learn of their
  /// removal.
  var progress: [Progress]
  /// Index of this term's noop: the first entry that may be committed by counting replicas (the paper, section 5.4.2).
  var termStart: LogIndex
  /// When to check the lease next; nil without other voters.
  var leaseCheckAt: MonotonicInstant?
  /// Number of the current heartbeat round that verifies leadership.
  var round: UInt64 = 0
  /// Requests waiting for the current round.
  var verifying: [UInt64] = []
  /// Requests that missed the current round and wait for the next.
  var verifyNext: [UInt64] = []
  /// The followers that completed the latest round, and when they did.
  var lastVerification: (followers: [ServerID], at: MonotonicInstant)?
  /// The voters that have not been asked in the current round, and when they will be.
  var unasked: (followers: [ServerID], at: MonotonicInstant)?
  var transfer: Transfer?
  /// Log position reserved for an operator's restore.
  var restore: (index: LogIndex, term: Term)?

  struct Transfer: Sendable {
    var target: ServerID
    var deadline: MonotonicInstant
    var timeoutNowSent = false
  }

  /// Whether this server is the only member.
  var isAlone: Bool { progress.allSatisfy { $0.removal != nil } }

  func position(of id: ServerID) -> Int? { progress.firstIndex { $0.server.id == id } }
}

/// State of a candidate.
struct Candidacy: Sendable {
  enum Phase: Sendable { case preVote, vote }

  var phase: Phase
  /// The term of the election; during a pre-vote, the current term plus one.
  var term: Term
  var granted: Set<ServerID> = []
  var yielded: Set<ServerID> = []
  /// Voters that refused their vote or could not be reached.
  var refused: Set<ServerID> = []
  /// The leader asked this server to take over (TimeoutNow).
  var isTransfer: Bool

  mutating func count(_ ballot: Ballot, of voter: ServerID) {
    switch ballot {
    case .granted: granted.insert(voter)
    case .yielded: yielded.insert(voter)
    case .refused: refused.insert(voter)
    }
  }
}
