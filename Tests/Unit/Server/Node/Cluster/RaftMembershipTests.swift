import Model
import Testing

@testable import ProconsulKernel
@testable import ProconsulOperator
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulStore

private func member(_ name: String, _ address: String, _ tags: [String: String?] = [:]) throws -> ServerMember {
  try #require(ServerMember(.server(name, address, tags: tags)))
}

@Suite("Who takes part in consensus, and where")
struct RaftMembershipTests {
  /// The number of a server is that of its address; the first leads.
  private static let configuration = RaftConfiguration(
    servers: (1...3).map { RaftServer(id: "id-s\($0)", address: "10.0.0.\($0):8300") })

  struct Case: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// Servers that gossip knows, with the last number of their address; `-` before it: failed, `x`: left.
    var pool: [(String, String)]
    var heard: Set<ServerID> = []
    /// Each becomes part of the configuration before the next.
    var changes: [ConfigurationChange]

    init(_ name: String, _ pool: [(String, String)], heard: Set<ServerID> = [], _ changes: [ConfigurationChange]) {
      testDescription = name
      self.pool = pool
      self.heard = heard
      self.changes = changes
    }
  }

  private static func at(_ numbers: [ServerID: Int]) -> ConfigurationChange {
    .updateAddresses(numbers.mapValues { "10.0.0.\($0):8300" })
  }

  static let cases = [
    Case("unchanged addresses change nothing", [("s1", "1"), ("s2", "2"), ("s3", "3")], []),
    Case(
      "a new server joins without a vote", [("s1", "1"), ("s2", "2"), ("s3", "3"), ("s4", "4")],
      [.addNonVoter(id: "id-s4", address: "10.0.0.4:8300")]),
    Case("a server moved", [("s1", "1"), ("s2", "22"), ("s3", "3")], [at(["id-s2": 22])]),
    Case("the leader moved", [("s1", "11"), ("s2", "2"), ("s3", "3")], [at(["id-s1": 11])]),
    Case(
      "all moved", [("s1", "11"), ("s2", "12"), ("s3", "13")], [at(["id-s1": 11, "id-s2": 12, "id-s3": 13])]),
    Case("two exchanged their addresses", [("s1", "2"), ("s2", "1"), ("s3", "3")], [at(["id-s1": 2, "id-s2": 1])]),
    Case(
      "all went on to the next address", [("s1", "2"), ("s2", "3"), ("s3", "1")],
      [at(["id-s1": 2, "id-s2": 3, "id-s3": 1])]),
    Case(
      "a server is at the address of one that is away, and keeps its vote", [("s1", "1"), ("s2", "3"), ("s3", "-3")],
      [at(["id-s2": 3, "id-s3": 2])]),
    Case(
      "the leader is at the address of one that nobody has heard of yet", [("s1", "3"), ("s2", "2")],
      [at(["id-s1": 3, "id-s3": 1])]),
    Case(
      "a new server is at the address that the leader had", [("s1", "11"), ("s2", "2"), ("s3", "3"), ("s4", "1")],
      [at(["id-s1": 11]), .addNonVoter(id: "id-s4", address: "10.0.0.1:8300")]),
    Case(
      "a new server is where a dead one was", [("s1", "1"), ("s2", "2"), ("s3", "-3"), ("s4", "3")],
      [.removeServer(id: "id-s3"), .addNonVoter(id: "id-s4", address: "10.0.0.3:8300")]),
    Case(
      "a new server is where one was that consensus hears from", [("s1", "1"), ("s2", "2"), ("s3", "-3"), ("s4", "3")],
      heard: ["id-s3"], []),
    Case(
      "gossip has not noticed yet who is gone", [("s1", "1"), ("s2", "2"), ("s3", "3"), ("s4", "3")], []),
    Case(
      "a server that leaves is removed", [("s1", "1"), ("s2", "x2"), ("s3", "3")], [.removeServer(id: "id-s2")]),
    Case("the leader does not take itself out", [("s1", "x1"), ("s2", "2"), ("s3", "3")], []),
  ]

  @Test(arguments: cases) func whoIsThereTakesPart(test: Case) throws {
    let servers = try test.pool.map { name, place in
      let status: ClusterMember.Status = place.hasPrefix("-") ? .failed : place.hasPrefix("x") ? .left : .alive
      return try #require(ServerMember(.server(name, "10.0.0.\(place.filter(\.isNumber))", status: status)))
    }
    var configuration = Self.configuration
    func next() -> ConfigurationChange? {
      RaftMembership(ownID: "id-s1", configuration: configuration, heard: test.heard).nextChange(among: servers)
    }
    for expected in test.changes {
      let change = try #require(next())
      #expect(change == expected)
      configuration = try configuration.applying(change)
    }
    #expect(next() == nil)
  }

  @Test func aNewServerWaitsForTheAddressThatItHas() throws {
    let membership = RaftMembership(ownID: "id-s1", configuration: Self.configuration)
    #expect(membership.isBlocked(among: [try member("s4", "10.0.0.3")]))
    #expect(!membership.isBlocked(among: [try member("s4", "10.0.0.4"), try member("s3", "10.0.0.3")]))
  }

  @Test(arguments: [("none", true), ("id-s2", true), ("id-s3", false)])
  func aServerThatLeavesKeepsItsVoteWhileTheQuorumNeedsIt(silent: ServerID, isRemoved: Bool) throws {
    let leaving = try #require(ServerMember(.server("s2", "10.0.0.2", status: .left)))
    let membership = RaftMembership(ownID: "id-s1", configuration: Self.configuration, silent: [silent])
    #expect(membership.nextChange(among: [leaving]) == (isRemoved ? .removeServer(id: "id-s2") : nil))
    #expect(membership.isBlocked(among: [leaving]) != isRemoved)
  }

  @Test func aServerThatCameBackUnderAnotherNameHasNotLeft() throws {
    let before = try #require(ServerMember(.server("pod-a", "10.0.0.2", status: .left, tags: ["id": "id-s2"])))
    let now = try member("pod-b", "10.0.0.2", ["id": "id-s2"])
    let membership = RaftMembership(ownID: "id-s1", configuration: Self.configuration)
    #expect(membership.nextChange(among: [before]) == .removeServer(id: "id-s2"))
    #expect(membership.nextChange(among: [before, now]) == nil)
    #expect(membership.change(afterLeaving: before, among: [now]) == nil)
    #expect(membership.change(afterLeaving: before, among: []) == .removeServer(id: "id-s2"))
  }

  @Test func twoServersThatWouldEachBeginAClusterStayApart() throws {
    let membership = RaftMembership(ownID: "id-s1", configuration: Self.configuration)
    let one = try member("s4", "10.0.0.4", ["bootstrap": "1"])
    let two = try member("s5", "10.0.0.5", ["bootstrap": "1"])
    #expect(membership.nextChange(among: [one, two]) == nil)
    #expect(membership.nextChange(among: [one]) != nil)
  }
}

@Suite("What autopilot does")
struct AutopilotDecisionTests {
  /// Servers by name: `+` healthy, `-` dead, `?` failed for gossip although consensus hears of it, `~` gone without gossip
  /// having noticed; `v` voter, `n` not; `i` incomplete. The first leads.
  private func state(_ servers: [(String, String)], at seconds: Int64 = 0) -> AutopilotState {
    let observations = servers.map { name, kind in
      var server = ServerObservation(id: name, address: "\(name):1")
      server.nodeStatus = kind.contains("+") || kind.contains("~") ? "alive" : "failed"
      server.isVoter = kind.contains("v")
      server.isIncomplete = kind.contains("i")
      server.lastContact = kind.contains("+") || kind.contains("?") ? .zero : .seconds(60)
      return server
    }
    return AutopilotState().next(
      observations, leader: servers[0].0, configuration: AutopilotConfiguration(), now: Timestamp(unixSeconds: seconds))
  }

  private func decisions(_ change: (inout AutopilotConfiguration) -> Void = { _ in }) -> AutopilotDecisions {
    var configuration = AutopilotConfiguration()
    change(&configuration)
    return AutopilotDecisions(configuration: configuration, watchingSince: Timestamp(unixSeconds: 0))
  }

  @Test func aServerGetsItsVoteWhenItWasHealthyForLongEnough() {
    let state = state([("a", "+v"), ("b", "+n"), ("c", "-n")], at: 100)
    func promoted(at seconds: Int64) -> [VoterPlan.Step] {
      decisions().plan(state, now: Timestamp(unixSeconds: seconds)).steps
    }
    #expect(promoted(at: 109) == [])
    #expect(promoted(at: 110) == [.promote("b")])
  }

  @Test func rightAfterAnElectionNobodyWaits() {
    let state = state([("a", "+v"), ("b", "+n")], at: 5)
    #expect(decisions().plan(state, now: Timestamp(unixSeconds: 6)).steps == [.promote("b")])
  }

  @Test(arguments: [
    (["-v"], 0, 0), (["-v", "+v"], 0, 1), (["-v", "-v"], 0, 0), (["-v", "-v", "+v", "+v"], 0, 2),
    (["-v", "-v", "-v", "+v"], 0, 0), (["-v", "+v"], 3, 0), (["-n", "+v"], 3, 1), (["?v", "+v"], 0, 0),
    (["?v", "-v", "+v", "+v"], 0, 1), (["?v", "-v", "-v", "+v"], 0, 2), (["?v", "?v", "-v", "+v"], 0, 1),
    (["+v", "~v", "~v", "?v"], 0, 0), (["?n", "+v"], 0, 0), (["-v", "+vi"], 0, 0),
  ])
  func deadServersGoAsLongAsThoseThatAreHeardAreAMajority(others: [String], minQuorum: UInt64, expected: Int) {
    let all = [("leader", "+v")] + others.enumerated().map { ("s\($0)", $1) }
    let removals = decisions { $0.minQuorum = minQuorum }.removals(state(all))
    // Of two voters neither can go: the rest would not be a majority of them.
    #expect(removals.count == expected)
  }

  @Test func deadServersStayIfCleanupIsDisabled() {
    #expect(decisions { $0.cleanupDeadServers = false }.removals(state([("a", "+v"), ("b", "-v"), ("c", "+v")])) == [])
  }
}

@Suite("How a cluster begins")
struct BootstrapDecisionTests {
  private func decide(_ members: [ClusterMember], expect: Int = 3) -> BootstrapDecision {
    BootstrapDecision.make(
      members.compactMap { ServerMember($0) }, ownID: "id-s1", expect: expect, datacenter: "dc1")
  }

  private func server(_ name: String, _ number: Int, _ tags: [String: String?] = ["expect": "3"]) -> ClusterMember {
    .server(name, "10.0.0.\(number)", tags: tags)
  }

  @Test func serversWaitForAsManyAsTheyExpect() {
    #expect(decide([server("s1", 1), server("s2", 2)]) == .wait)
    #expect(decide([server("s1", 1), server("s2", 2), .client("c1")]) == .wait)
    let dead = ClusterMember.server("s3", "10.0.0.3", status: .failed, tags: ["expect": "3"])
    #expect(decide([server("s1", 1), server("s2", 2), dead]) == .wait)
  }

  @Test func allOfThemBeginWithTheSameConfiguration() {
    let all = [server("s3", 3), server("s1", 1), server("s2", 2)]
    guard case .bootstrap(let others, let configuration) = decide(all) else { return #expect(Bool(false)) }
    #expect(others.map(\.id) == ["id-s3", "id-s2"])
    #expect(configuration.servers.map(\.id) == ["id-s1", "id-s2", "id-s3"])
    #expect(configuration.servers.map(\.address) == ["10.0.0.1:8300", "10.0.0.2:8300", "10.0.0.3:8300"])
    #expect(configuration.servers.allSatisfy { $0.suffrage == .voter })
  }

  @Test func readReplicasDoNotCountAndDoNotVote() {
    let replica = server("s4", 4, ["expect": nil, "read_replica": "1"])
    #expect(decide([server("s1", 1), server("s2", 2), replica]) == .wait)
    guard case .bootstrap(_, let configuration) = decide([server("s1", 1), server("s2", 2), server("s3", 3), replica])
    else { return #expect(Bool(false)) }
    #expect(configuration.servers.map(\.suffrage) == [.voter, .voter, .voter, .nonVoter])
  }

  @Test func serversThatDisagreeDoNotBegin() {
    let all = [server("s1", 1), server("s2", 2, ["expect": "5"]), server("s3", 3)]
    guard case .conflict(let reason) = decide(all) else { return #expect(Bool(false)) }
    #expect(reason.contains("s2"))
    guard case .conflict = decide([server("s1", 1), server("s2", 2), server("s3", 3, ["bootstrap": "1"])]) else {
      return #expect(Bool(false))
    }
  }

  @Test func serversOfOtherDatacentersDoNotCount() {
    #expect(decide([server("s1", 1), server("s2", 2), server("s3", 3, ["expect": "3", "dc": "dc2"])]) == .wait)
  }
}
