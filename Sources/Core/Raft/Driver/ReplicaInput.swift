/// An entry proposed by a client.
struct Proposal: Sendable {
  var kind: LogEntry.Kind
  var data: [UInt8]
  var extensions: [UInt8]
  var completion: ProposalCompletion
}

/// An input to a replica, from outside or from its own jobs.
enum ReplicaInput: Sendable {
  // Clients
  case bootstrap(RaftConfiguration, completion: @Sendable (Result<Void, RaftError>) -> Void)
  case propose(Proposal)
  case change(ConfigurationChange, expectedIndex: LogIndex?, completion: ProposalCompletion)
  case verifyLeader(completion: @Sendable (Result<Void, RaftError>) -> Void)
  case transferLeadership(to: ServerID?, completion: @Sendable (Result<Void, RaftError>) -> Void)
  case snapshot(completion: @Sendable (Result<any SnapshotReader, RaftError>) -> Void)
  case restore(OperatorRestore)
  case snapshotPolicy(SnapshotPolicy)
  case replaceState(of: ServerID)
  case finishRepairs(completion: @Sendable () -> Void)

  // Other servers
  case request(RaftRequest, from: RaftHeader, token: UInt64, content: (any SnapshotContent)?)
  case response(Result<RaftResponse, PeerFailure>, from: ServerID, RequestContext)
  case connectionLost(ServerID)

  // Own jobs
  case logWritten(LogBatch, Result<Void, StorageError>)
  /// The state machine caught up, as requested with `isAwaited`.
  case applied
  case commitStored(hasSucceeded: Bool)
  case scrubbed(Scrubber, [Scrubber.Finding])
  case snapshotDamaged(String, StorageError)
  case salvaged([EntryRun])
  case snapshotCaptured(Result<any StateSnapshotWriter, RaftError>, LogIndex, Term)
  case snapshotWritten(Result<SnapshotMetadata, RaftError>)
  case snapshotReceived(token: UInt64, InstallSnapshotRequest, Result<any SnapshotSink, RaftError>)
  case snapshotInstalled(token: UInt64, Result<Void, RaftError>)
  /// The result of the restore that began in this term.
  case restoreReceived(Result<any SnapshotSink, RaftError>, Term)
  case restoreApplied(Result<Void, RaftError>)
}

/// A message to another server.
enum ReplicaOutput: Sendable {
  case request(RaftRequest, to: RaftServer, RequestContext)
  case snapshot(InstallSnapshotRequest, any SnapshotReader, to: RaftServer, RequestContext)
  case reply(token: UInt64, RaftResponse)
}
