import Foundation
import Logging
import ProconsulTestIsolation
import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulSystem

/// Three nodes with real threads, connected in memory.
///
/// No timeout expires within a test, unless it asks for short ones. So a machine that stalls cannot depose a leader.
@Suite(.exclusive) struct RaftClusterTests {
  final class Cluster: Sendable {
    let network = MemoryNetwork()
    let machines: [ServerID: RecordingMachine]
    let nodes: Mutex<[ServerID: RaftNode]> = Mutex([:])
    private let members: RaftConfiguration
    private let settings: RaftSettings

    init(
      _ ids: [ServerID], spare: [ServerID] = [], timeout: Duration = .seconds(3600),
      storage: (ServerID) throws -> RaftStorage
    ) throws {
      settings = RaftSettings(heartbeatTimeout: timeout, electionTimeout: timeout, leaderLeaseTimeout: timeout * 0.75)
      members = RaftConfiguration(servers: ids.map { RaftServer(id: $0, address: $0 + ":1") })
      machines = Dictionary(uniqueKeysWithValues: (ids + spare).map { ($0, RecordingMachine()) })
      for id in ids + spare { try start(id, storage: storage(id), bootstrap: ids.contains(id)) }
    }

    func start(_ id: ServerID, storage: RaftStorage, bootstrap: Bool) throws {
      guard let machine = machines[id] else { return }
      var logger = Logger(label: id)
      logger.logLevel = .critical
      let options = RaftOptions(
        id: id, address: id + ":1", settings: settings, bootstrap: bootstrap ? members : nil, logger: logger)
      let node = try RaftNode(
        options: options, storage: storage, machine: machine, transport: network.transport(of: id))
      nodes.withLock { $0[id] = node }
    }

    /// Makes a server the leader. No other one may have a longer log.
    func elect(_ id: ServerID) -> RaftNode {
      network.startElection(at: id)
      return awaitLeader()
    }

    /// The leader, once a quorum confirms one.
    func awaitLeader() -> RaftNode {
      blockForValue {
        for node in nodes.withLock({ Array($0.values) }) {
          let verified: Void? = try? node.wait { node.verifyLeader(completion: $0) }
          if verified != nil { return node }
        }
        return nil
      }
    }

    func stop(_ id: ServerID) {
      nodes.withLock { $0.removeValue(forKey: id) }?.shutdown()
    }

    func stopAll() {
      for node in nodes.withLock({ $0.values.map { $0 } }) { node.shutdown() }
    }

    /// Waits until every running server has applied this index; followers learn it within the commit timeout.
    func awaitApplied(_ index: LogIndex) {
      blockUntil { nodes.withLock { $0.values.allSatisfy { $0.appliedIndex >= index } } }
    }
  }

  @Test func commandsReachEveryServer() throws {
    let cluster = try Cluster(["a", "b", "c"]) { _ in .memory() }
    defer { cluster.stopAll() }
    let leader = cluster.elect("a")
    var last: LogIndex = 0
    for number in 0..<200 { last = try leader.propose("\(number)").get().index }
    cluster.awaitApplied(last)
    let expected = (0..<200).map { Array("\($0)".utf8) }
    for machine in cluster.machines.values { #expect(machine.commands == expected) }
  }

  @Test func emptyServersWithTheSameConfigurationFormACluster() throws {
    let cluster = try Cluster([], spare: ["a", "b", "c"]) { _ in .memory() }
    defer { cluster.stopAll() }
    let all = RaftConfiguration(servers: ["a", "b", "c"].map { RaftServer(id: $0, address: $0 + ":1") })
    // The third server gets the configuration from the leader.
    for node in cluster.nodes.withLock({ nodes in ["a", "b"].compactMap { nodes[$0] } }) {
      let _: Void = try node.wait { node.bootstrap(all, completion: $0) }
    }
    let leader = cluster.elect("a")
    let applied = try leader.propose("x").get()
    cluster.awaitApplied(applied.index)
    for machine in cluster.machines.values { #expect(machine.commands == [Array("x".utf8)]) }
    #expect(leader.configuration.servers == all)
  }

  @Test func commandsOnDiskReachEveryServer() throws {
    let directory = TemporaryDirectory()
    let cluster = try Cluster(["a", "b", "c"]) { try RaftStorage.open(dataDirectory: directory.path + "/" + $0) }
    defer { cluster.stopAll() }
    let leader = cluster.elect("a")
    let remaining = Monitor(1000)
    for number in 0..<1000 {
      leader.propose(Array("\(number)".utf8)) { result in
        if case .failure(let error) = result { preconditionFailure("\(error)") }
        remaining.withLockAndNotify { $0 -= 1 }
      }
    }
    remaining.waitUntil { $0 == 0 ? () : nil }
    cluster.awaitApplied(leader.appliedIndex)
    for machine in cluster.machines.values { #expect(machine.commands.count == 1000) }
  }

  @Test func aNewLeaderTakesOverWithoutDataLoss() throws {
    let cluster = try Cluster(["a", "b", "c"]) { _ in .memory() }
    defer { cluster.stopAll() }
    cluster.awaitApplied(try cluster.elect("a").propose("before").get().index)
    cluster.stop("a")
    let applied = try cluster.elect("b").propose("after").get()
    cluster.awaitApplied(applied.index)
    for (server, machine) in cluster.machines where server != "a" {
      #expect(machine.commands == [Array("before".utf8), Array("after".utf8)])
    }
  }

  @Test func aServerAddedLateReceivesASnapshot() throws {
    let cluster = try Cluster(["a"], spare: ["b"]) { _ in .memory() }
    defer { cluster.stopAll() }
    let leader = cluster.awaitLeader()
    for number in 0..<50 { _ = try leader.propose("\(number)").get() }
    let reader = try leader.wait { leader.snapshot(completion: $0) }
    #expect(reader.metadata.index == 52)
    let added = try leader.wait { leader.change(.addVoter(id: "b", address: "b:1"), completion: $0) }
    #expect(added.index == 53)
    let applied = try leader.propose("last").get()
    cluster.awaitApplied(applied.index)
    #expect(cluster.machines["b"]?.commands.count == 51)
  }

  @Test func leadershipIsTransferredOnRequest() throws {
    let cluster = try Cluster(["a", "b", "c"]) { _ in .memory() }
    defer { cluster.stopAll() }
    let leader = cluster.elect("a")
    let _: Void = try leader.wait { leader.transferLeadership(to: "b", completion: $0) }
    #expect(cluster.awaitLeader().options.id == "b")
  }

  @Test func anIsolatedLeaderCannotVerifyItsLeadership() throws {
    let cluster = try Cluster(["a", "b", "c"], timeout: .milliseconds(200)) { _ in .memory() }
    defer { cluster.stopAll() }
    let leader = cluster.awaitLeader()
    cluster.network.isolate([leader.options.id])
    #expect(throws: RaftError.self) {
      let _: Void = try leader.wait { leader.verifyLeader(completion: $0) }
    }
    #expect(throws: RaftError.self) { try leader.propose("lost").get() }
    #expect(cluster.awaitLeader() !== leader)
  }
}
