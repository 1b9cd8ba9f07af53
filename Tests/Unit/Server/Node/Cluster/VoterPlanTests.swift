import Model
import Testing

@testable import ProconsulOperator
@testable import ProconsulServer

@Suite struct VoterPlanTests {
  /// Servers as words such as `a1:v:2`: the id, whose letter is the zone; `v` for a voter, `r` for a read replica and `-` for a
  /// dead one; the version. The first one leads.
  private struct Datacenter {
    var servers: [ServerObservation]
    var leader: String
    var configuration = AutopilotConfiguration()
    var expected = 0

    init(_ text: String, zones: Bool = false) {
      servers = text.split(separator: " ").map { word in
        let parts = word.split(separator: ":", omittingEmptySubsequences: false).map(String.init) + ["", ""]
        var server = ServerObservation(id: parts[0], address: parts[0])
        server.isVoter = parts[1].contains("v")
        server.isReadReplica = parts[1].contains("r")
        server.nodeStatus = parts[1].contains("-") ? "failed" : "alive"
        server.lastContact = parts[1].contains("-") ? .seconds(60) : .zero
        server.zone = zones ? String(parts[0].prefix(1)) : ""
        server.upgradeVersion = parts[2]
        return server
      }
      leader = servers[0].id
      if servers.contains(where: { !$0.upgradeVersion.isEmpty }) { configuration.upgradeVersionTag = "build" }
    }

    func plan(after seconds: Int64 = 60) -> VoterPlan {
      let state = AutopilotState().next(
        servers, leader: leader, configuration: configuration, now: Timestamp(unixSeconds: 100))
      let decisions = AutopilotDecisions(
        configuration: configuration, watchingSince: Timestamp(unixSeconds: 0), expectedServers: expected)
      return decisions.plan(state, now: Timestamp(unixSeconds: 100 + seconds))
    }

    var voters: String { servers.filter(\.isVoter).map(\.id).sorted().joined(separator: " ") }

    /// Takes steps until there are none, and returns the statuses of the upgrade on the way.
    @discardableResult
    mutating func settle() -> [UpgradeProgress.Status] {
      var statuses: [UpgradeProgress.Status] = []
      for _ in 0..<20 {
        let plan = plan()
        if let status = plan.state.upgrade?.status, status != statuses.last { statuses.append(status) }
        if plan.steps.isEmpty { return statuses }
        for step in plan.steps { take(step) }
      }
      Issue.record("the plan never ends")
      return statuses
    }

    private mutating func take(_ step: VoterPlan.Step) {
      switch step {
      case .promote(let id):
        for place in servers.indices where servers[place].id == id { servers[place].isVoter = true }
      case .demote(let id):
        for place in servers.indices where servers[place].id == id { servers[place].isVoter = false }
      case .transferLeadership(let id): leader = id
      }
      let voters = servers.filter(\.isVoter)
      #expect(voters.count { $0.nodeStatus == "alive" } > voters.count / 2, "\(step) loses the quorum")
      #expect(voters.contains { $0.id == leader })
    }
  }

  @Test(arguments: [
    ("a:v b c:-", "a b"), ("a:v b:v c:v-", "a b c"), ("a:v b:v c:v d:r", "a b c"), ("a:v b:v c:v d:vr", "a b c"),
    ("a:vr b:v c:v d:v", "b c d"), ("a:vr", "a"), ("a:v b:v- c:vr", "a b c"),
  ])
  func everyHealthyServerVotesUnlessItIsAReadReplica(_ servers: String, voters: String) {
    var datacenter = Datacenter(servers)
    datacenter.settle()
    #expect(datacenter.voters == voters)
  }

  @Test(arguments: [
    ("a1:v a2:v b1:v b2:v c1:v c2:v", "a1 b1 c1"), ("a2:v a1:v b1 b2:v c1 c2", "a2 b2 c1"),
    ("a1:v a2 b1:v b2 c1:v- c2", "a1 b1 c2"), ("a1:v a2 b1:v b2 c1:v- c2:-", "a1 a2 b1"),
    ("a1:v a2:v b1:v b2 c1 c2", "a1 b1 c1"), ("a1:v b1:v c1:v-", "a1 b1 c1"), ("a1:v a2 a3 a4", "a1 a2 a3"),
    ("a1:v a2 b1:v b2", "a1 a2 b1"), ("a1:v a2:r b1:v c1:v- c2:r", "a1 b1 c1"),
  ])
  func oneServerOfEachZoneVotesAndStandbysFillTheGaps(_ servers: String, voters: String) {
    for minQuorum: UInt64 in [0, 6] {
      var datacenter = Datacenter(servers, zones: true)
      datacenter.configuration.minQuorum = minQuorum
      datacenter.settle()
      #expect(datacenter.voters == voters)
    }
  }

  @Test func theRolesSayWhyAServerVotes() {
    var datacenter = Datacenter("a1:v a2 b1:v b2 b3:r c1:v-", zones: true)
    datacenter.settle()
    let state = datacenter.plan().state
    #expect(
      state.servers.map(\.role) == [.zoneVoter, .zoneExtraVoter, .zoneVoter, .zoneStandby, .readReplica, .zoneStandby])
    #expect(state.failureTolerance == 1 && state.optimisticFailureTolerance == 2)
  }

  @Test func aVoterKeepsItsPlaceThroughAShortLapse() {
    var datacenter = Datacenter("a1:v b1:v c1:v c2", zones: true)
    datacenter.servers[2].lastContact = .seconds(1)
    #expect(datacenter.plan(after: 5).state.servers[2].role == .zoneVoter)
    #expect(datacenter.plan(after: 10).steps == [.promote("c2")])
  }

  @Test func aServerWhoseZoneIsNotKnownYetGivesNoStandbyAVote() {
    var datacenter = Datacenter("a1:v a2 b1:v b2 c1:v c2", zones: true)
    datacenter.servers[5].zone = ""
    datacenter.servers[5].lastContact = nil
    #expect(datacenter.plan().steps == [])
  }

  @Test func aCompleteSetOfNewerServersTakesOver() {
    var datacenter = Datacenter("a:v:1.9 b:v:1.9 c:v:1.9 d::1.10 e::1.10 f::1.10")
    #expect(datacenter.settle() == [.promoting, .demoting, .leaderTransfer, .demoting, .awaitServerRemoval])
    #expect(datacenter.voters == "d e f")
  }

  @Test(arguments: [
    ("a:v:1 b:v:1 c:v:1 d::2 e::2", "a b c"), ("a:v:1 b:v:1 c:v:1 d::2 e::2 f:-:2", "a b c"),
    // In place, and by replacing one server at a time.
    ("a:v:1 b:v:2 c:v:2", "a b c"), ("a:v:1 b:v:1 d::2", "a b d"), ("a:v:1 d:v:2 e::2", "a d e"),
  ])
  func fewerNewerServersVoteOnlyWhereOlderOnesAreMissing(_ servers: String, voters: String) {
    var datacenter = Datacenter(servers)
    datacenter.expected = 3
    #expect(datacenter.settle() == [.awaitNewVoters])
    #expect(datacenter.voters == voters)
  }

  @Test func anUpgradeKeepsOneVoterInEachZone() {
    var datacenter = Datacenter("a1:v:1 b1:v:1 c1:v:1 a2::2 a3::2 b2::2", zones: true)
    #expect(datacenter.settle() == [.awaitNewVoters])
    #expect(datacenter.voters == "a1 b1 c1")
    datacenter = Datacenter("a1:v:1 b1:v:1 c1:v:1 a2::2 a3::2 b2::2 c2::2", zones: true)
    datacenter.settle()
    #expect(datacenter.voters == "a2 b2 c2")
  }

  @Test func withoutMigrationsANewerServerVotesAtOnce() {
    var datacenter = Datacenter("a:v:1 b:v:1 c:v:1 d::2")
    datacenter.configuration.disableUpgradeMigration = true
    #expect(datacenter.settle() == [.disabled])
    #expect(datacenter.voters == "a b c d")
  }
}
