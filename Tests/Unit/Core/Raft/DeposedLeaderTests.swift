import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct DeposedLeaderTests {
  @Test func aProposalFailsIfOneMessageDeposesItsLeaderAndCommitsAnotherEntryInItsPlace() throws {
    var layout = SimulatedCluster<RecordingMachine>.Layout()
    layout.spares = 0
    var cluster = SimulatedCluster(seed: 1, layout: layout, checker: SafetyChecker()) { _, _, _ in RecordingMachine() }
    try cluster.startAll()
    while cluster.leaders.first?.replica?.core.commitIndex ?? 0 < 2 { try cluster.advance() }
    let leader = try #require(cluster.leaders.first)
    let before = try #require(leader.replica?.core)
    let errors = Mutex<[RaftError?]>([])
    leader.propose([[1]], now: cluster.now) { result in
      errors.withLock { if case .failure(let error) = result { $0.append(error) } else { $0.append(nil) } }
    }

    let (index, term) = (before.log.lastIndex + 1, before.term + 1)
    let request = AppendEntriesRequest(
      term: term, previousIndex: index - 1, previousTerm: before.term,
      entries: [LogEntry(index: index, term: term, kind: .command, data: [2])], leaderCommitIndex: index)
    let successor = try #require(cluster.servers.first { $0 !== leader })
    let header = RaftHeader(id: successor.id, address: successor.address)
    leader.handle(.request(.appendEntries(request), from: header, token: 0, content: nil), now: cluster.now)
    while leader.act(now: cluster.now, random: &cluster.random) {}

    #expect(leader.machine.commands == [[2]])
    #expect(errors.withLock { $0 } == [.leadershipLost])
  }
}
