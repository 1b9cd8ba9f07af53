import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct IncompleteLogTests {
  @Test func aServerThatCannotStoreThatItsLogIsCompleteKeepsRunningAndStoresItLater() throws {
    var layout = SimulatedCluster<RecordingMachine>.Layout()
    layout.spares = 0
    var cluster = SimulatedCluster(seed: 1, layout: layout, checker: SafetyChecker()) { _, _, _ in RecordingMachine() }
    try cluster.startAll()
    while !cluster.servers.allSatisfy({ $0.replica?.core.commitIndex ?? 0 >= 2 }) { try cluster.advance() }
    let follower = try #require(cluster.servers.first { $0.replica?.core.isLeader == false })
    let term = try #require(follower.replica?.core.term)
    follower.stop()
    follower.disk.killProcess()
    let terms = FileTermStorage(disk: follower.disk, directory: "/data/raft")
    try terms.store(HardState(term: term, loss: .everything))
    try cluster.revive()
    var faults = SimulatedDisk.Faults()
    faults.shortage = 1000
    follower.disk.setFaults(faults)
    cluster.leaders.first?.propose([[1]], now: cluster.now) { _ in }

    func run(seconds: UInt64) throws {
      let end = cluster.now + seconds * 1_000_000_000
      while cluster.now < end { try cluster.advance() }
    }
    try run(seconds: 2)
    #expect(follower.replica?.core.hardState.isIncomplete == true)
    follower.disk.heal()
    try run(seconds: 3)
    #expect(try terms.load() == HardState(term: term, votedFor: HardState.spentVote))
    #expect(follower.machine.commands == [[1]])
  }
}
