@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation

/// Consensus for the duties of a simulated leader. Their requests are carried out between the steps of the simulation.
final class SimulatedConsensus: RaftControl, @unchecked Sendable {
  // Sendable: a simulation has one thread.

  struct Request {
    var change: ConfigurationChange
    var completion: @Sendable (Result<Applied, RaftError>) -> Void
  }

  let ownID: ServerID
  private let replica: Replica
  private(set) var requests: [Request] = []
  private var inputs: [ReplicaInput] = []

  init(_ replica: Replica, id: ServerID) {
    self.replica = replica
    ownID = id
  }

  var latestConfiguration: RaftConfiguration { replica.core.membership.latest }
  var currentStatus: RaftStatus { replica.status(isShutDown: false) }

  func change(_ change: ConfigurationChange, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void) {
    requests.append(Request(change: change, completion: completion))
  }

  func transferLeadership(to target: ServerID?, completion: @escaping @Sendable (Result<Void, RaftError>) -> Void) {
    inputs.append(.transferLeadership(to: target, completion: completion))
  }

  func identify(as identity: HistoryIdentity, completion: @escaping @Sendable (Result<Applied, RaftError>) -> Void) {
    inputs.append(.propose(Proposal(identity, completion: completion)))
  }

  func takeInputs() -> [ReplicaInput] { exchange(&inputs, with: []) }

  func takeRequests() -> [Request] {
    defer { requests = [] }
    return requests
  }
}

/// Checks the leaders' membership changes.
final class ElectorateJudge: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  private(set) var promoted = 0
  private(set) var removed = 0
  private(set) var demoted = 0
  /// Servers that leave voluntarily.
  var departing: Set<ServerID> = []
  /// Requested changes without a result: they may still be carried out.
  private var removing: [ServerID: Set<ServerID>] = [:]

  /// A server restarts: the outcome of its earlier requests is unknown.
  func returned(_ id: ServerID) {
    departing.remove(id)
    removing[id] = nil
  }

  /// A change was carried out or rejected.
  func settled(_ change: ConfigurationChange, by ownID: ServerID) {
    if let id = Self.loser(of: change) { removing[ownID]?.remove(id) }
  }

  /// The server that has no vote afterwards.
  private static func loser(of change: ConfigurationChange) -> ServerID? {
    switch change {
    case .removeServer(let id), .demoteVoter(let id): id
    default: nil
    }
  }

  /// Why a change is wrong: the reachable servers are a majority now, but would not be afterwards.
  func objection(
    to change: ConfigurationChange, by status: RaftStatus, ownID: ServerID, lease: Duration
  ) -> String? {
    let voters = Set(status.latestConfiguration.servers.filter { $0.suffrage == .voter }.map(\.id))
    guard let id = Self.loser(of: change) else {
      if case .addVoter = change { promoted += 1 }
      return nil
    }
    if case .demoteVoter = change { demoted += 1 } else { removed += 1 }
    guard voters.contains(id) else { return nil }
    let gone = removing[ownID, default: []].intersection(voters).union([id])
    removing[ownID] = gone
    let heard = Self.heard(status, ownID: ownID, lease: lease)
    let rest = voters.subtracting(gone)
    guard voters.intersection(heard).count > voters.count / 2, rest.intersection(heard).count <= rest.count / 2 else {
      return nil
    }
    return "\(ownID) removes \(gone.sorted()) of \(voters.sorted()), but can only reach \(heard.sorted())"
  }

  /// A voter that is needed for the quorum while another one is unreachable.
  func indispensable(_ status: RaftStatus, ownID: ServerID, lease: Duration) -> ServerID? {
    let voters = status.latestConfiguration.servers.filter { $0.suffrage == .voter }.map(\.id)
    let heard = Self.heard(status, ownID: ownID, lease: lease)
    return voters.allSatisfy(heard.contains) ? nil : voters.first { $0 != ownID && heard.contains($0) }
  }

  private static func heard(_ status: RaftStatus, ownID: ServerID, lease: Duration) -> Set<ServerID> {
    Set(status.peers.filter { $0.lastContact <= lease }.map(\.id)).union([ownID])
  }
}
