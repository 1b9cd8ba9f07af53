import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct ProposalBatchTests {
  private final class Outcomes: Sendable {
    /// Nil for a proposal that was committed.
    let errors = Mutex<[RaftError?]>([])
    var all: [RaftError?] { errors.withLock { $0 } }
  }

  private struct Datacenter {
    var cluster: SimulatedCluster<RecordingMachine>
    let leader: SimulatedServer<RecordingMachine>
    let outcomes = Outcomes()

    init(servers: Int = 3) throws {
      var layout = SimulatedCluster<RecordingMachine>.Layout()
      layout.founders = servers
      layout.spares = 0
      cluster = SimulatedCluster(seed: 1, layout: layout, checker: SafetyChecker()) { _, _, _ in RecordingMachine() }
      try cluster.startAll()
      while cluster.leaders.first?.replica?.core.commitIndex ?? 0 < 2 { try cluster.advance() }
      leader = try #require(cluster.leaders.first)
    }

    var lastIndex: LogIndex { leader.replica?.core.log.lastIndex ?? 0 }

    /// - Returns: how many entries the leader has appended immediately.
    mutating func propose(_ commands: [UInt8]) -> Int {
      let before = lastIndex
      for command in commands {
        leader.propose([[command]], now: cluster.now) { [outcomes] result in
          outcomes.errors.withLock { if case .failure(let error) = result { $0.append(error) } else { $0.append(nil) } }
        }
      }
      cluster.route(leader)
      return Int(lastIndex - before)
    }

    mutating func advance(until isDone: (Self) -> Bool) throws {
      let deadline = cluster.now + 60_000_000_000
      while !isDone(self) {
        try #require(cluster.now < deadline)
        try cluster.advance()
      }
    }
  }

  @Test func proposalsThatArriveDuringACommitAreAppendedTogetherAfterIt() throws {
    var datacenter = try Datacenter()
    #expect(datacenter.propose([1]) == 1)
    #expect(datacenter.propose([2, 3, 4]) == 0)
    let first = datacenter.lastIndex
    try datacenter.advance { $0.lastIndex > first }
    #expect(datacenter.lastIndex == first + 3)
    try datacenter.advance { $0.outcomes.all.count == 4 }
    #expect(datacenter.leader.machine.commands == [[1], [2], [3], [4]])
    #expect(datacenter.propose([5]) == 1)
  }

  @Test func proposalsThatFillAMessageDoNotWait() throws {
    var datacenter = try Datacenter()
    let full = datacenter.leader.settings.appendEntriesMax
    #expect(datacenter.propose(Array(repeating: 1, count: full)) == 1)
    #expect(datacenter.propose([2]) == full)
  }

  @Test func aSingleServerAppendsEveryProposalImmediately() throws {
    var datacenter = try Datacenter(servers: 1)
    #expect(datacenter.propose([1, 2, 3]) == 3)
  }

  @Test func aLeaderThatStepsDownRefusesTheWaitingProposalsSoThatTheyCanBeRetried() throws {
    var datacenter = try Datacenter()
    for server in datacenter.cluster.servers where server !== datacenter.leader { datacenter.cluster.kill(server) }
    #expect(datacenter.propose([1, 2]) == 1)
    try datacenter.advance { $0.outcomes.all.count == 2 }
    #expect(datacenter.outcomes.all == [.leadershipLost, .notLeader(leader: nil)])
    #expect(datacenter.leader.replica?.batchEnd == nil)
  }
}
