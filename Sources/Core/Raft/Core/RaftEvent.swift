/// An event that the core handles.
enum RaftEvent: Sendable {
  /// `nextDeadline` has passed.
  case tick
  /// Bootstrap a new cluster.
  case bootstrap(RaftConfiguration)
  /// Take no part in elections until a leader has brought the log up to date.
  case abstain
  /// This server has become part of another cluster, whose log may be shorter.
  case joinedCluster
  /// See `RaftCore.hasMadeUpForLoss`.
  case endLoss
  /// The entries that can still be read from damaged files have changed.
  case salvaged([EntryRun])
  /// Entries proposed by clients; index and term are not assigned yet.
  case propose([LogEntry])
  case changeConfiguration(ConfigurationChange, expectedIndex: LogIndex?, appendedAt: WallTime)
  /// Verify that this server is still the leader; answered by `verified` with the same id.
  case verifyLeader(id: UInt64)
  /// Transfer leadership; without a target, to the most up-to-date voter that responds.
  case transferLeadership(to: ServerID?)
  /// Replace a follower's state by a new snapshot, although its log is intact.
  case replaceState(of: ServerID)
  /// A request from another server; answered by `reply` with the same token.
  case request(RaftRequest, from: RaftHeader, token: UInt64)
  /// The response to a request of this server.
  case response(Result<RaftResponse, PeerFailure>, from: ServerID, RequestContext)
  /// The connection to this server was lost: a sign of failure well before any timeout.
  case connectionLost(ServerID)
  /// Everything up to this entry is on disk.
  case logDurable(index: LogIndex, term: Term)
  /// The log has no room for entries from here on, for now.
  case logRefused(from: LogIndex)
  /// A snapshot of the local state machine is durable; the log may drop entries through `compactThrough`.
  case snapshotTaken(index: LogIndex, term: Term, compactThrough: LogIndex)
  /// Drop the applied entries through this index, although no snapshot contains them.
  case compactLog(through: LogIndex)
  /// The leader's snapshot was received and replaces the log.
  case snapshotInstalled(InstallSnapshotRequest)
  /// An operator restores a snapshot: reserve a log position above every index in it.
  case beginRestore(above: LogIndex)
  /// The restored snapshot was stored at the reserved position, or storing it failed.
  case finishRestore(success: Bool)
}

/// An effect to execute, in the order returned.
enum RaftEffect: Sendable {
  /// Must be durable before any other effect.
  case persist(HardState)
  /// Write these entries; `logDurable` reports completion.
  case append([LogEntry])
  /// Delete entries from here on: they conflict with the leader's.
  case truncate(from: LogIndex)
  /// Withdraw this server's own entries from here on; none was written or sent.
  case withdraw(from: LogIndex)
  /// Discard the log; the next entry has this index.
  case reset(next: LogIndex)
  /// Entries up to and including this index are no longer needed.
  case compact(through: LogIndex)
  case send(OutgoingRequest)
  case reply(token: UInt64, RaftResponse)
  /// Make the stored snapshot at this position the server's state before any other effect; followed by `reset`.
  case adoptSnapshot(index: LogIndex, term: Term)
  /// Receive the snapshot content after the request; `snapshotInstalled` and a reply follow.
  case receiveSnapshot(InstallSnapshotRequest, token: UInt64)
  /// Entries through this index are committed: apply them.
  case commit(through: LogIndex)
  case becameLeader(term: Term)
  case lostLeadership(term: Term)
  /// The known leader changed (nil: unknown).
  case leaderChanged(RaftServer?)
  case membershipChanged
  case verified(ids: [UInt64])
  case verificationFailed(ids: [UInt64])
  case transferFinished(Result<Void, RaftError>)
  /// A slow follower needs compacted entries, and no snapshot covers them.
  case snapshotNeeded
  /// The log position reserved for an operator's restore.
  case restoreReserved(index: LogIndex, term: Term)
  /// Entries committed here conflict with those of the cluster: discard the log and follow the leader.
  case discardLog
  /// Answer with entries of this run, from the log or from those salvaged.
  case supply(EntryRun, token: UInt64)
  /// These entries came from a repair.
  case fetched(ClosedRange<LogIndex>, from: ServerID)
  /// This server has won its election only because all voters have consented, so entries may have been lost unnoticed.
  case electedByConsent
  /// Other servers know that this one had stored the entries through this index.
  case rolledBack(from: LogIndex)
  /// The event was rejected.
  case refused(RaftError)

  /// Whether the effect is written to disk before the other effects of its step are carried out.
  var needsStorage: Bool {
    switch self {
    case .persist, .adoptSnapshot: true
    default: false
    }
  }
}

/// A request with the context to interpret its response.
struct OutgoingRequest: Sendable {
  enum Body: Sendable {
    case heartbeat(Readmission?)
    /// Entries `first ... last` (none if `last < first`), read from the log when sent.
    case append(previousTerm: Term, first: LogIndex, last: LogIndex, commit: LogIndex, AcknowledgedIndexes)
    case vote(RequestVoteRequest)
    case preVote(RequestPreVoteRequest)
    /// The newest snapshot at the time of sending.
    case snapshot
    case timeoutNow
    case survey
    /// Also to this server itself, for the entries that it has salvaged.
    case fetch(EntryRun)
  }

  var to: RaftServer
  var term: Term
  var body: Body
  var context: RequestContext
}

/// The context of a request, returned with its response.
enum RequestContext: Sendable, Equatable {
  case heartbeat(term: Term, round: UInt64, sentAt: MonotonicInstant)
  case append(term: Term, previous: LogIndex, last: LogIndex, sequence: UInt64, sentAt: MonotonicInstant)
  case vote(term: Term)
  case preVote(term: Term)
  case snapshot(term: Term, index: LogIndex)
  case timeoutNow(term: Term)
  case survey
  case fetch(EntryRun)
}
