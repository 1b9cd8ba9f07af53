import Testing

@testable import ProconsulRaft

/// A removed server learns of its removal from the leader, which then stops replicating to it.
@Suite struct RemovalTests {
  /// The leader `a` has removed `c` with entry 3, which `b` acknowledged.
  private struct Removal {
    var harness = CoreHarness()
    /// What the leader sent with the entry: to `b` and to `c`.
    let first: [OutgoingRequest]
    /// What it did when the entry was committed.
    let decided: [RaftEffect]

    init() {
      harness.lead()
      first = harness.step(Self.event).requests
      _ = harness.makeDurable()
      decided = harness.accept(first[0])
    }

    static let event = RaftEvent.changeConfiguration(.removeServer(id: "c"), expectedIndex: nil, appendedAt: .unset)

    var notice: OutgoingRequest? { decided.requests.first { $0.to.id == "c" } }
    var followers: [ServerID]? { harness.core.leadership?.progress.map { $0.server.id } }
  }

  @Test func aRemovedServerReceivesItsRemovalAndTheCommitIndex() throws {
    var removal = Removal()
    #expect(removal.first.map { $0.to.id } == ["b", "c"])
    #expect(removal.decided.committed == 3)
    let told = removal.decided.appends.filter { $0.to == "c" }
    #expect(told.map { $0.last } == [3] && told.map { $0.commit } == [3])
    // The response to an earlier request does not show that it knows.
    _ = removal.harness.accept(removal.first[1])
    #expect(removal.followers == ["b", "c"])
    let notice = try #require(removal.notice)
    _ = removal.harness.accept(notice)
    #expect(removal.followers == ["b"])
  }

  @Test func aRemovedServerReceivesNoLaterEntries() {
    var harness = CoreHarness()
    harness.lead()
    _ = harness.step(Removal.event)
    #expect(harness.step(.propose([CoreHarness.command()])).appends.map { $0.to } == ["b"])
  }

  @Test func aRemovedServerDoesNotCount() {
    var harness = CoreHarness()
    harness.lead()
    let sent = harness.step(Removal.event).requests
    _ = harness.makeDurable()
    // The leader and the removed server were a majority before.
    let (toB, toC) = (sent.first { $0.to.id == "b" }, sent.first { $0.to.id == "c" })
    guard let toB, let toC else { return #expect(Bool(false)) }
    #expect(harness.accept(toC).committed == nil)
    #expect(harness.accept(toB).committed == 3)
  }

  @Test func aRemovedServersTermDeposesTheLeaderOnlyBeforeTheRemovalIsCommitted() throws {
    let later = RaftResponse.appendEntries(AppendEntriesResponse(term: 9, lastLog: 3, success: false))
    var removal = Removal()
    let notice = try #require(removal.notice)
    // Several responses may be in flight.
    for _ in 0..<2 { _ = removal.harness.step(.response(.success(later), from: "c", notice.context)) }
    #expect(removal.harness.core.isLeader)
    #expect(removal.followers == ["b"])
    var harness = CoreHarness()
    harness.lead()
    let sent = harness.step(Removal.event).requests
    _ = harness.step(.response(.success(later), from: "c", sent[1].context))
    #expect(!harness.core.isLeader && harness.core.term == 9)
  }

  @Test func anUnresponsiveRemovedServerIsDroppedAfterTheElectionTimeout() {
    var removal = Removal()
    let start = removal.harness.now
    for _ in 0..<500 where removal.followers == ["b", "c"] {
      for request in removal.harness.timeOut().requests where request.to.id == "b" {
        _ = removal.harness.accept(request)
      }
    }
    #expect(removal.followers == ["b"])
    #expect(removal.harness.now.since(start) == 1_000_000_000)
  }

  @Test func aLeaderWithoutPeersVerifiesLeadershipImmediately() {
    var harness = CoreHarness(voters: ["a", "b"])
    harness.lead()
    #expect(harness.step(.verifyLeader(id: 7)).verified.isEmpty)
    let event = RaftEvent.changeConfiguration(.removeServer(id: "b"), expectedIndex: nil, appendedAt: .unset)
    #expect(harness.step(event).verified == [7])
  }

  /// It may have lost its disk in between.
  @Test func aServerThatIsAddedAgainStartsWithAnEmptyLog() throws {
    var removal = Removal()
    let notice = try #require(removal.notice)
    removal.harness.wait(.milliseconds(1))
    _ = removal.harness.step(
      .changeConfiguration(.addVoter(id: "c", address: "c:1"), expectedIndex: nil, appendedAt: .unset))
    _ = removal.harness.accept(notice)
    let progress = removal.harness.core.leadership?.progress.first { $0.server.id == "c" }
    #expect(removal.followers == ["b", "c"])
    #expect(progress?.matchIndex == 0 && progress?.removal == nil && progress?.server.suffrage == .voter)
  }

  private static let without = RaftConfiguration(servers: [
    RaftServer(id: "a", address: "a:1"), RaftServer(id: "b", address: "b:1"),
  ])

  private static func removing(commit: LogIndex) -> RaftRequest {
    let entry = LogEntry(index: 2, term: 1, kind: .configuration, data: without.encoded())
    return .appendEntries(
      AppendEntriesRequest(term: 1, previousIndex: 1, previousTerm: 1, entries: [entry], leaderCommitIndex: commit))
  }

  @Test func aNewLeaderNotifiesServersRemovedByItsPredecessor() {
    var harness = CoreHarness()
    _ = harness.request(Self.removing(commit: 1), from: "b")
    _ = harness.makeDurable()
    var effects: [RaftEffect] = []
    for _ in 0..<10 where !harness.core.isLeader {
      effects = effects.requests.isEmpty ? harness.timeOut() : harness.accept(effects.requests[0])
    }
    #expect(harness.core.isLeader && effects.appends.map { $0.to } == ["b"])
    _ = harness.makeDurable()
    let told = harness.accept(effects.requests[0]).appends.filter { $0.to == "c" }
    #expect(told.map { $0.last } == [2] && told.map { $0.commit } == [3])
  }

  @Test func aServerThatKnowsOfItsRemovalNeverBecomesCandidate() {
    var harness = CoreHarness(id: "c")
    _ = harness.request(Self.removing(commit: 2), from: "a")
    _ = harness.makeDurable()
    for _ in 0..<10 { #expect(harness.timeOut().requests.isEmpty) }
    #expect(harness.core.role == .follower)
  }
}
