import Testing

@testable import ProconsulRaft

@Suite struct HistoryIdentityTests {
  private static let first = "6b3c00000000001"
  private static let second = "6b3c00000000002"
  private static let heartbeat = RaftRequest.appendEntries(AppendEntriesRequest(term: 9))

  private static func configuration(_ ids: ServerID...) -> RaftConfiguration {
    RaftConfiguration(servers: ids.map { RaftServer(id: $0, address: $0 + ":1") })
  }

  private static func verdict(
    of harness: CoreHarness, own: String?, on request: RaftRequest = heartbeat, from id: ServerID, in cluster: String
  ) -> ClusterVerdict {
    harness.core.verdict(
      on: request, from: RaftHeader(id: id, address: id + ":1", cluster: cluster),
      own: own.flatMap { HistoryIdentity($0) }, now: harness.now)
  }

  @Test(arguments: ["", "6b3c", "6b3c0000000000g", "\(first) \(second) 1", "\(first) x 1 1", "\(first) \(second) -1 1"])
  func malformedTextIsNoIdentity(_ text: String) { #expect(HistoryIdentity(text) == nil) }

  @Test func onlyServersOfTheSameClusterOrOfNoneAreAccepted() {
    let harness = CoreHarness()
    #expect(Self.verdict(of: harness, own: Self.first, from: "b", in: Self.first) == .accept)
    #expect(Self.verdict(of: harness, own: Self.first, from: "b", in: "") == .accept)
    #expect(Self.verdict(of: harness, own: Self.first, from: "b", in: Self.second) == .refuse)
    #expect(Self.verdict(of: harness, own: Self.first, from: "b", in: "nonsense") == .refuse)
  }

  @Test func aServerWithoutAnIdentityTakesThatOfItsOwnLeaderOnly() throws {
    let joins = ClusterVerdict.join(try #require(HistoryIdentity(Self.first)))
    let vote = RaftRequest.requestPreVote(RequestPreVoteRequest(term: 9, lastLogIndex: 1, lastLogTerm: 1))
    #expect(Self.verdict(of: CoreHarness(), own: nil, from: "b", in: Self.first) == joins)
    #expect(Self.verdict(of: CoreHarness(voters: [], logTerms: []), own: nil, from: "x", in: Self.first) == joins)
    #expect(Self.verdict(of: CoreHarness(), own: nil, from: "x", in: Self.first) == .accept)
    #expect(Self.verdict(of: CoreHarness(), own: nil, on: vote, from: "b", in: Self.first) == .accept)
  }

  /// The server has committed entry 2, and its log ends with entry 3 of term 2.
  @Test(arguments: [
    (3, 2, false, true), (2, 3, false, true), (2, 2, false, false), (9, 1, false, false), (3, 2, true, false),
  ])
  func aServerFollowsARecoveryWhoseLogIsAtLeastAsUpToDate(index: Int, term: Int, hasLeader: Bool, follows: Bool) {
    var harness = CoreHarness(term: 2, logTerms: [1, 2, 2])
    let commit = AppendEntriesRequest(term: 2, previousIndex: 3, previousTerm: 2, leaderCommitIndex: 2)
    _ = harness.request(.appendEntries(commit), from: "b")
    if !hasLeader { harness.wait(.seconds(60)) }
    let verdict = Self.verdict(
      of: harness, own: Self.first, from: "c", in: "\(Self.second) \(Self.first) \(index) \(term)")
    #expect((verdict != .refuse) == follows)
  }

  @Test func serversThatRecoverTogetherAgreeAndAllOthersDiffer() throws {
    let former = try #require(HistoryIdentity(Self.first))
    let one = former.recovered(with: Self.configuration("a", "b"), lastIndex: 10, term: 2, random: 1)
    let other = former.recovered(with: Self.configuration("b", "a"), lastIndex: 12, term: 3, random: 2)
    #expect(one.id == other.id && one.id != former.id && HistoryIdentity(one.text) == one)
    // A corrected file, before and after the cluster has run.
    let corrected = Self.configuration("a", "c")
    let expected = former.recovered(with: corrected, lastIndex: 9, term: 2, random: 3).id
    #expect(one.recovered(with: corrected, lastIndex: 10, term: 5, random: 4).id == expected)
    #expect(one.recovered(with: corrected, lastIndex: 11, term: 5, random: 4).predecessor?.id == one.id)
    let alone = [1, 2].map { former.recovered(with: Self.configuration("a"), lastIndex: 10, term: 2, random: $0).id }
    #expect(Set(alone + [one.id, expected]).count == 4)
  }
}
