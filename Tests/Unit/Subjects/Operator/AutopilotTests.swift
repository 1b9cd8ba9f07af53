import Model
import Testing

@testable import ProconsulKernel
@testable import ProconsulOperator
@testable import ProconsulStore

private func server(
  _ id: String, index: UInt64 = 100, term: UInt64 = 2, status: String = "alive", contact: Int64? = 10,
  voter: Bool = true
) -> ServerObservation {
  var server = ServerObservation(id: id, address: "127.0.0.1:8300")
  server.nodeStatus = status
  server.lastIndex = index
  server.lastTerm = term
  server.lastContact = contact.map { GoDuration(nanoseconds: $0 * 1_000_000) }
  server.isVoter = voter
  return server
}

private func state(
  _ servers: [ServerObservation], after before: AutopilotState = AutopilotState(), at seconds: Int64 = 0
) -> AutopilotState {
  before.next(
    servers, leader: "a", configuration: AutopilotConfiguration(), now: Timestamp(unixSeconds: 1000 + seconds))
}

@Test(arguments: [
  (server("b"), true), (server("b", contact: 200), true), (server("b", contact: 201), false),
  (server("b", contact: nil), false), (server("b", term: 1), false), (server("b", status: "failed"), false),
  (server("b", index: 0), true),
])
func followersAreHealthyWhileTheyKeepUp(follower: ServerObservation, isHealthy: Bool) {
  let state = state([server("a", contact: 0), follower])
  #expect(state.servers[1].isHealthy == isHealthy)
  #expect(state.isHealthy == isHealthy)
}

@Test func serversThatTrailTooFarAreNotHealthy() {
  let state = state([server("a", index: 1000), server("b", index: 750), server("c", index: 749)])
  #expect(state.servers.map(\.isHealthy) == [true, true, false])
}

@Test func nobodyIsHealthyWithoutALeader() {
  let state = AutopilotState().next(
    [server("a")], leader: "", configuration: AutopilotConfiguration(), now: Timestamp(unixSeconds: 1))
  #expect(!state.isHealthy)
  #expect(!AutopilotState().isHealthy)
}

@Test(arguments: [(1, 1, 0), (2, 2, 0), (3, 3, 1), (3, 2, 0), (5, 5, 2), (5, 4, 1), (5, 2, 0)])
func toleranceIsWhatAMajorityCanSpare(voters: Int, healthy: Int, tolerance: Int) {
  let servers = (0..<voters).map { server($0 == 0 ? "a" : "s\($0)", status: $0 < healthy ? "alive" : "failed") }
  #expect(state(servers).failureTolerance == tolerance)
}

@Test func nonVotersDoNotCount() {
  let state = state([server("a"), server("b", voter: false)])
  #expect(state.voters == ["a"])
  #expect(state.failureTolerance == 0)
  #expect(state.servers.map(\.status) == ["leader", "non-voter"])
}

@Test func stabilityIsCountedFromTheLastChange() {
  let first = state([server("a"), server("b")])
  let second = state([server("a"), server("b")], after: first, at: 5)
  #expect(second.servers.map(\.stableSince.unixSeconds) == [1000, 1000])
  let third = state([server("a"), server("b", status: "failed")], after: second, at: 7)
  #expect(third.servers.map(\.stableSince.unixSeconds) == [1000, 1007])
}

/// The last indexes of the leader and a follower every two seconds, and for each round whether the follower is healthy.
private let courses: [String: (leader: [UInt64], follower: [UInt64], health: String)] = [
  "a quiet datacenter": ([9, 9, 9, 9, 9], [9, 9, 9, 9, 9], "+++++"),
  "a small lag that never shrinks": ([9, 10, 10, 10, 10, 10], [9, 9, 9, 9, 9, 9], "++++--"),
  "a write now and then": ([20, 21, 22, 23, 24, 25, 26], [9, 9, 9, 9, 10, 11, 25], "+++---+"),
  "a busy leader": ([100, 5000, 9000, 14_000, 19_000], [100, 4000, 8900, 12_000, 18_000], "+++++"),
  "a lag that grows": ([100, 5000, 9000, 14_000, 19_000], [100, 200, 300, 400, 500], "+++--"),
  "a large snapshot": ([9000, 9100, 9200, 9300, 9400, 9500, 9600], [0, 0, 0, 0, 0, 9000, 9590], "------+"),
  "not close yet": ([5000, 9000, 14_000], [4000, 8000, 13_900], "--+"),
]

@Test(arguments: courses.keys.sorted()) func aFollowerIsHealthyOnlyWhileItsLogKeepsUp(_ name: String) throws {
  let course = try #require(courses[name])
  var current = AutopilotState()
  var health = ""
  for (round, (leader, follower)) in zip(course.leader, course.follower).enumerated() {
    let servers = [server("a", index: leader), server("b", index: follower), server("c", index: leader)]
    current = state(servers, after: current, at: Int64(round) * 2)
    health += current.servers[1].isHealthy ? "+" : "-"
    #expect(current.failureTolerance == (current.servers[1].isBehind ? 0 : 1))
  }
  #expect(health == course.health)
}

@Test func anIncompleteServerDoesNotCount() {
  var incomplete = server("c")
  incomplete.isIncomplete = true
  let state = state([server("a"), server("b"), incomplete])
  #expect(state.servers.map(\.isHealthy) == [true, true, false])
  #expect(state.failureTolerance == 0)
}
