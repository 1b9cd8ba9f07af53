import Basics
import Testing

@testable import ProconsulRaft

struct LeaseTests {
  private let lease = RaftSettings().leaderLeaseTimeout.clampedNanoseconds

  private func leader(_ voters: [ServerID] = ["a", "b", "c"]) -> CoreHarness {
    var harness = CoreHarness(voters: voters)
    harness.lead()
    return harness
  }

  @Test func `The lease counts from when an answered heartbeat was sent`() throws {
    var harness = leader()
    let before = harness.core.leaseEnd
    harness.wait(.milliseconds(300))
    let sentAt = harness.now
    let heartbeat = try #require(harness.step(.tick).heartbeats.first)
    #expect(harness.core.leaseEnd == before)
    harness.wait(.milliseconds(100))
    _ = harness.accept(heartbeat)
    #expect(harness.core.leaseEnd == sentAt + lease)
  }

  @Test func `The lease of the only voter never ends, and followers have none`() {
    #expect(leader(["a"]).core.leaseEnd == .never)
    #expect(CoreHarness().core.leaseEnd == nil)
  }

  @Test func `A leader gives up its lease when it asks another server to take over`() {
    var harness = leader()
    _ = harness.step(.transferLeadership(to: "b"))
    #expect(harness.core.isLeader && harness.core.leaseEnd == nil)
  }

  @Test func `The last contact of a deposed leader is that with its quorum`() {
    var harness = leader()
    let confirmed = harness.core.quorumContact
    harness.wait(.seconds(5))
    #expect(harness.step(.tick).lostLeadership)
    #expect(confirmed != nil && harness.core.keptUpAt == confirmed)
  }

  @Test func `Heartbeats do not make a follower current whose disk hangs`() {
    var harness = CoreHarness()
    let start = harness.now
    let append = AppendEntriesRequest(
      term: 1, previousIndex: 1, previousTerm: 1, entries: CoreHarness.entries(2, terms: [1]), leaderCommitIndex: 1)
    _ = harness.request(.appendEntries(append), from: "b")
    harness.wait(.milliseconds(900))
    _ = harness.request(.appendEntries(AppendEntriesRequest(term: 1)), from: "b")
    let empty = AppendEntriesRequest(term: 1, previousIndex: 2, previousTerm: 1, entries: [], leaderCommitIndex: 2)
    _ = harness.request(.appendEntries(empty), from: "b")
    #expect(harness.core.keptUpAt == start)
    _ = harness.makeDurable()
    #expect(harness.core.keptUpAt == harness.now)
  }
}
