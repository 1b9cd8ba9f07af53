import ProconsulRaft

/// Reads the state of Raft and changes its configuration.
protocol RaftControl: AnyObject, Sendable {
  /// This server.
  var ownID: ServerID { get }
  /// The latest configuration, committed or not.
  var latestConfiguration: RaftConfiguration { get }
  var currentStatus: RaftStatus { get }
  /// Changes are executed one after another.
  func change(_ change: ConfigurationChange, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void)
  /// Gives this identity to the servers that have none.
  func identify(as identity: HistoryIdentity, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void)
  func transferLeadership(to target: ServerID?, completion: @escaping @Sendable (Result<Void, RaftError>) -> Void)
}

extension RaftNode: RaftControl {
  var ownID: ServerID { options.id }
  var latestConfiguration: RaftConfiguration { configuration.servers }

  func change(_ change: ConfigurationChange, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void) {
    self.change(change, expectedIndex: nil, completion: completion)
  }
}
