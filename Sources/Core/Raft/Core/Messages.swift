// Messages between servers. Field names are those on the wire.

/// Header of every message.
package struct RaftHeader: Sendable, Equatable {
  package var protocolVersion: Int
  package var id: ServerID
  package var address: ServerAddress
  /// The `HistoryIdentity.text` of the sender; "" if it has none.
  package var cluster: String
  /// Whether the sender understands yields, and readmits followers when it leads.
  package var repairs = false

  package init(protocolVersion: Int = 3, id: ServerID, address: ServerAddress, cluster: String = "") {
    self.cluster = cluster
    self.protocolVersion = protocolVersion
    self.id = id
    self.address = address
  }

  /// What `votedFor` stores for this sender. Servers before protocol 3 send no id and are identified by their address.
  var candidate: ServerID { id.isEmpty ? address : id }
}

/// Appends entries. With only a term set, it is a heartbeat.
package struct AppendEntriesRequest: Sendable, Equatable {
  package var term: Term
  package var previousIndex: LogIndex
  package var previousTerm: Term
  package var entries: [LogEntry]
  package var leaderCommitIndex: LogIndex
  /// Empty if they have not changed.
  package var acknowledged: AcknowledgedIndexes = [:]
  /// Only in heartbeats.
  package var readmission: Readmission?

  package init(
    term: Term, previousIndex: LogIndex = 0, previousTerm: Term = 0, entries: [LogEntry] = [],
    leaderCommitIndex: LogIndex = 0
  ) {
    self.term = term
    self.previousIndex = previousIndex
    self.previousTerm = previousTerm
    self.entries = entries
    self.leaderCommitIndex = leaderCommitIndex
  }

  /// Heartbeats use their own connection and carry no log positions.
  package var isHeartbeat: Bool {
    term != 0 && previousIndex == 0 && previousTerm == 0 && entries.isEmpty && leaderCommitIndex == 0
  }
}

package struct AppendEntriesResponse: Sendable, Equatable {
  package var term: Term
  /// The responder's last log index before it handled the request.
  package var lastLog: LogIndex
  package var success: Bool
  /// `lastLog` tells the leader where to continue, so it need not back off.
  package var noRetryBackoff: Bool
  /// Whether the responder has lost entries or votes, and has not made up for that yet.
  package var isIncomplete = false
  /// See `RaftCore.awaitsReadmission`.
  package var awaitsReadmission = false

  package init(term: Term, lastLog: LogIndex, success: Bool, noRetryBackoff: Bool = false) {
    self.term = term
    self.lastLog = lastLog
    self.success = success
    self.noRetryBackoff = noRetryBackoff
  }
}

package struct RequestVoteRequest: Sendable, Equatable {
  package var term: Term
  package var lastLogIndex: LogIndex
  package var lastLogTerm: Term
  /// The leader asked the candidate to take over, so voters grant the vote although they know a leader.
  package var leadershipTransfer: Bool
  package var acknowledged: AcknowledgedIndexes = [:]

  package init(term: Term, lastLogIndex: LogIndex, lastLogTerm: Term, leadershipTransfer: Bool) {
    self.term = term
    self.lastLogIndex = lastLogIndex
    self.lastLogTerm = lastLogTerm
    self.leadershipTransfer = leadershipTransfer
  }
}

/// Asks whether a vote would be granted, without changing any term (the dissertation, section 9.6).
package struct RequestPreVoteRequest: Sendable, Equatable {
  package var term: Term
  package var lastLogIndex: LogIndex
  package var lastLogTerm: Term
  package var acknowledged: AcknowledgedIndexes = [:]

  package init(term: Term, lastLogIndex: LogIndex, lastLogTerm: Term) {
    self.term = term
    self.lastLogIndex = lastLogIndex
    self.lastLogTerm = lastLogTerm
  }
}

/// Response to a vote or pre-vote request.
package struct VoteResponse: Sendable, Equatable {
  package var term: Term
  package var ballot: Ballot
  /// Whether the voter has lost entries or votes, so that the candidate should look for entries that it lacks.
  package var isIncomplete = false
  package var acknowledged: AcknowledgedIndexes = [:]

  package init(term: Term, granted: Bool) {
    self.term = term
    ballot = granted ? .granted : .refused
  }

  package var granted: Bool { ballot == .granted }
}

/// Header of a snapshot; `size` bytes of content follow.
package struct InstallSnapshotRequest: Sendable, Equatable {
  /// 1, or 2 if the state has a data format number. Consul and release 0.5 refuse version 2, which protects a server that has
  /// just gone back to them, and that gossip still shows with its former release.
  package var snapshotVersion: Int
  package var term: Term
  package var lastLogIndex: LogIndex
  package var lastLogTerm: Term
  package var configuration: RaftConfiguration
  package var configurationIndex: LogIndex
  /// Bytes of snapshot content.
  package var size: Int64
  /// How many of them, at the start, are not the snapshot. Transports add and remove these; consensus never sees them.
  package var attachmentSize: Int64 = 0

  package init(
    snapshotVersion: Int = 1, term: Term, lastLogIndex: LogIndex, lastLogTerm: Term,
    configuration: RaftConfiguration, configurationIndex: LogIndex, size: Int64
  ) {
    self.snapshotVersion = snapshotVersion
    self.term = term
    self.lastLogIndex = lastLogIndex
    self.lastLogTerm = lastLogTerm
    self.configuration = configuration
    self.configurationIndex = configurationIndex
    self.size = size
  }
}

package struct InstallSnapshotResponse: Sendable, Equatable {
  package var term: Term
  package var success: Bool

  package init(term: Term, success: Bool) {
    self.term = term
    self.success = success
  }
}

package enum RaftRequest: Sendable, Equatable {
  case appendEntries(AppendEntriesRequest)
  case requestVote(RequestVoteRequest)
  case requestPreVote(RequestPreVoteRequest)
  case installSnapshot(InstallSnapshotRequest)
  /// Tells the receiver to start an election immediately.
  case timeoutNow
  /// Asks which entries the receiver can supply.
  case survey
  /// Asks for the first entries of a run.
  case fetch(EntryRun)
}

package enum RaftResponse: Sendable, Equatable {
  case appendEntries(AppendEntriesResponse)
  case requestVote(VoteResponse)
  case requestPreVote(VoteResponse)
  case installSnapshot(InstallSnapshotResponse)
  case timeoutNow
  case survey(LogInventory)
  case fetch([LogEntry])
  /// The request was not looked at. Unlike a rejection, this neither confirms a leader nor tells it a term.
  case error(String)
}

extension RaftResponse {
  /// The response, if it came from the server that was asked. While servers swap addresses, another one may receive the
  /// request; its log position or vote must not be counted twice.
  ///
  /// - Parameter responder: "" if the response does not name its sender.
  package func given(by responder: ServerID, insteadOf asked: ServerID) -> Result<RaftResponse, PeerFailure> {
    if case .error(let text) = self { return .failure(.refused(text)) }
    return responder.isEmpty || responder == asked
      ? .success(self) : .failure(.unreachable("server \(responder) is at the address of \(asked)"))
  }

  /// The response that rejects `request`.
  static func refusal(of request: RaftRequest, term: Term, lastLog: LogIndex) -> RaftResponse {
    switch request {
    case .appendEntries: .appendEntries(AppendEntriesResponse(term: term, lastLog: lastLog, success: false))
    case .requestVote: .requestVote(VoteResponse(term: term, granted: false))
    case .requestPreVote: .requestPreVote(VoteResponse(term: term, granted: false))
    case .installSnapshot: .installSnapshot(InstallSnapshotResponse(term: term, success: false))
    case .timeoutNow: .timeoutNow
    case .survey, .fetch: .error("this server cannot supply entries")
    }
  }
}

/// Why a request got no response.
package enum PeerFailure: Error, Sendable, Equatable {
  /// Not connected, connection lost or timed out.
  case unreachable(String)
  /// The peer does not support this request.
  case unsupported
  /// The peer returned an error.
  case refused(String)
}
