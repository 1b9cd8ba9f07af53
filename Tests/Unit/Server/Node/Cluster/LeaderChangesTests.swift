import Model
import ProconsulRaft
import Testing

@testable import ProconsulKernel
@testable import ProconsulServer

@Suite("What the log says of the leader")
struct LeaderChangesTests {
  private typealias Leader = LeaderChanges.Leader

  /// Leads a core through what happens at some seconds and says what it told: `at: event`.
  private func story(_ events: [(second: UInt64, leader: Leader?)], until end: UInt64) -> [String] {
    var changes = LeaderChanges(now: 0)
    var told: [String] = []
    func log(_ event: LeaderChanges.Event?, at now: UInt64) {
      if let event { told.append("\(now / 1_000_000_000): \(Self.words(event))") }
    }
    func wait(until end: UInt64) {
      while let deadline = changes.deadline, deadline < end { log(changes.tick(now: deadline), at: deadline) }
    }
    for (second, leader) in events {
      let now = second * 1_000_000_000
      wait(until: now)
      log(changes.heard(leader, now: now), at: now)
    }
    wait(until: end * 1_000_000_000)
    return told
  }

  private static func words(_ event: LeaderChanges.Event) -> String {
    switch event {
    case .elected(let leader, let absence):
      "\(leader.name) leads term \(leader.term)" + (absence.map { " after \($0)" } ?? "")
    case .regained(let leader): "\(leader.name) is back"
    case .lost(let leader): "\(leader.name) is lost"
    case .missing(let duration): "nobody for \(duration)"
    }
  }

  private static let first = LeaderChanges.Leader(name: "n1", term: 4)
  private static let second = LeaderChanges.Leader(name: "n2", term: 6)

  @Test func aChangeOfLeadersIsToldAsItHappens() {
    #expect(
      story([(2, Self.first), (60, nil), (62, Self.second)], until: 10_000) == [
        "2: n1 leads term 4", "60: n1 is lost", "62: n2 leads term 6",
      ])
  }

  @Test func whileNobodyLeadsThatIsToldAtGrowingIntervals() {
    #expect(
      story([(1, Self.first), (100, nil), (1500, Self.second)], until: 3000) == [
        "1: n1 leads term 4", "100: n1 is lost", "110: nobody for 10s", "130: nobody for 30s", "170: nobody for 1m10s",
        "250: nobody for 2m30s", "410: nobody for 5m10s", "710: nobody for 10m10s", "1010: nobody for 15m10s",
        "1310: nobody for 20m10s", "1500: n2 leads term 6 after 23m20s",
      ])
  }

  @Test func aServerThatFindsNoLeaderSaysSo() {
    #expect(story([], until: 40) == ["10: nobody for 10s", "30: nobody for 30s"])
  }

  @Test func theSameLeaderIsNewsInAnotherTermOnly() {
    let again = LeaderChanges.Leader(name: "n1", term: 5)
    #expect(
      story([(1, Self.first), (2, Self.first), (3, nil), (4, Self.first), (5, again)], until: 100) == [
        "1: n1 leads term 4", "3: n1 is lost", "4: n1 is back", "5: n1 leads term 5",
      ])
  }

  /// Consensus has told it already, and why.
  @Test func aServerDoesNotMissItself() {
    var own = Self.first
    own.isSelf = true
    #expect(story([(1, own), (3, nil)], until: 15) == ["1: n1 leads term 4", "13: nobody for 10s"])
  }
}

@Suite("Voters that can be reached")
struct QuorumStatusTests {
  private typealias Status = ClusterMember.Status

  /// - Parameter statuses: of n2, n3, …, as gossip knows them; nil for those that it does not.
  private func summary(_ statuses: [ClusterMember.Status?]) -> String {
    let names = (1...statuses.count + 1).map { "n\($0)" }
    let configuration = RaftConfiguration(
      servers: names.map { RaftServer(id: "id-\($0)", address: "\($0):8300") })
    var members: [String: ServerMember] = [:]
    for (name, status) in zip(names.dropFirst(), statuses) {
      if let status { members["id-\(name)"] = ServerMember(.server(name, status: status)) }
    }
    return QuorumStatus(configuration, ownID: "id-n1") { members[$0] }.summary
  }

  private static let recovery =
    "start them again or, if they are lost for good, see raft/peers.info in the data directory"
  private static let network =
    "they are enough to elect one: check that the servers reach each other at their server port (ports.server)"

  @Test(
    arguments: [
      ([.failed, .failed], "1 of 3 voters reachable; n2 and n3 failed; 2 are needed: \(recovery)"),
      (
        [.failed, .left, nil, .failed],
        "1 of 5 voters reachable; n2 and n5 failed; n3 left; n4:8300 not heard of; 3 are needed: \(recovery)"
      ),
      ([.failed, .failed, .failed], "1 of 4 voters reachable; n2, n3 and n4 failed; 3 are needed: \(recovery)"),
      ([.alive, .failed], "2 of 3 voters reachable; n3 failed; \(network)"),
      ([.alive, .alive], "3 of 3 voters reachable; \(network)"),
    ] as [([ClusterMember.Status?], String)])
  func theFindingsNameWhoIsMissingAndWhatToDo(_ statuses: [ClusterMember.Status?], _ expected: String) {
    #expect(summary(statuses) == expected)
  }

  @Test func votersThatWereRecoveredWithoutThisServerAreNotBlamedOnTheNetwork() throws {
    let configuration = RaftConfiguration(
      servers: ["n1", "n2", "n3"].map { RaftServer(id: $0, address: "\($0):8300") })
    let others = try ["n2", "n3"].map { try #require(ServerMember(.server($0, status: .alive))) }
    let quorum = QuorumStatus(configuration, ownID: "n1", others: others) { id in others.first { $0.name == id } }
    #expect(
      quorum.summary == """
        1 of 3 voters reachable; n2 and n3 in another cluster; 2 are needed: `consul operator diagnose` lists the \
        clusters and the next steps
        """)
  }

  @Test func aVoterThatIsBackWithANewIDIsNamedWithItsFormerOne() throws {
    let emptied = try #require(ServerMember(.server("n2", status: .alive)))
    let configuration = RaftConfiguration(servers: [
      RaftServer(id: "n1", address: "n1:8300"), RaftServer(id: "former", address: emptied.rpcAddress),
    ])
    var quorum = QuorumStatus(configuration, ownID: "n1") { _ in nil }
    quorum.votersWithNewIDs = configuration.votersWithNewIDs(among: [emptied])
    #expect(
      quorum.summary.hasPrefix("a server with a new node ID has no vote: n2 had the ID former. Write its former ID"))
  }

  @Test func aRepairAmongAllVotersIsNotBlamedOnTheNetworkAtOnce() throws {
    let other = try #require(ServerMember(.server("n2", status: .alive)))
    let configuration = RaftConfiguration(servers: ["n1", "n2"].map { RaftServer(id: $0, address: "\($0):8300") })
    var quorum = QuorumStatus(configuration, ownID: "n1") { _ in other }
    quorum.isIncomplete = true
    #expect(
      quorum.summary.hasPrefix("2 of 2 voters reachable; they compare their logs after damage. Wait half a minute."))
  }

  @Test func aServerWithoutAClusterIsToldWhereToLook() {
    let quorum = QuorumStatus(RaftConfiguration(servers: []), ownID: "a") { _ in nil }
    #expect(quorum.summary.contains("retry_join"))
  }

  @Test func serversWithoutAVoteDoNotCount() {
    let configuration = RaftConfiguration(servers: [
      RaftServer(id: "a", address: "a:8300"), RaftServer(id: "b", address: "b:8300", suffrage: .nonVoter),
    ])
    let quorum = QuorumStatus(configuration, ownID: "a") { _ in nil }
    #expect(quorum.count == 1 && quorum.unreachable.isEmpty)
  }
}
