import Testing

@testable import ProconsulRaft

private func at(_ index: LogIndex, term: Term = 2) -> LogPosition { LogPosition(index: index, term: term) }

/// How servers that have lost something vote, and how leaders count them.
@Suite struct LossTests {
  /// The voter's log ends with entry 3 of term 2.
  static let ballots: [(loss: StorageLoss?, candidate: LogPosition, Ballot)] = [
    (nil, at(3), .granted),
    (StorageLoss(certain: at(5), possible: at(7)), at(4), .refused),
    (StorageLoss(certain: at(5), possible: at(7)), at(5), .yielded),
    (StorageLoss(certain: at(5), possible: at(7)), at(7), .granted),
    (StorageLoss(certain: at(5), possible: at(7)), at(4, term: 3), .granted),
    (StorageLoss(certain: at(3), possible: at(3), includesVotes: true), at(9), .yielded),
    (.everything, at(2), .refused),
    (.everything, at(900, term: 3), .yielded),
  ]

  @Test(arguments: ballots)
  func aServerVotesAsIfItStillHadItsLog(loss: StorageLoss?, candidate: LogPosition, expected: Ballot) {
    var harness = CoreHarness(term: 3, logTerms: [1, 2, 2], loss: loss)
    let request = RequestVoteRequest(
      term: 4, lastLogIndex: candidate.index, lastLogTerm: candidate.term, leadershipTransfer: false)
    #expect(harness.request(.requestVote(request), from: "b").voteReply?.ballot == expected)
  }

  @Test(arguments: [(true, 1, Ballot.yielded), (false, 1, .granted), (false, 2, .yielded)] as [(Bool, Term, Ballot)])
  func anEmptyServerVotesOnlyForTheFirstLeaderOfAnotherImplementation(repairs: Bool, lastTerm: Term, expected: Ballot) {
    var harness = CoreHarness(voters: [], term: 0, logTerms: [])
    var from = CoreHarness.header("b")
    from.repairs = repairs
    let request = RequestVoteRequest(term: 3, lastLogIndex: lastTerm, lastLogTerm: lastTerm, leadershipTransfer: false)
    #expect(harness.step(.request(.requestVote(request), from: from, token: 1)).voteReply?.ballot == expected)
    #expect(harness.core.hardState.isIncomplete == (expected == .yielded))
  }

  @Test func aFollowerWithoutItsTermCountsOnlyOnceAnotherHasConfirmedTheLeader() throws {
    var harness = CoreHarness()
    harness.lead()
    let committed = harness.core.commitIndex
    func answer(_ requests: [OutgoingRequest], of id: ServerID) -> [RaftEffect] {
      requests.filter { $0.to.id == id }.flatMap { request in
        var response = AppendEntriesResponse(term: request.term, lastLog: 0, success: true)
        response.isIncomplete = id == "b"
        response.awaitsReadmission = id == "b"
        return harness.step(.response(.success(.appendEntries(response)), from: id, request.context))
      }
    }
    func readmissions(_ requests: [OutgoingRequest]) -> [Readmission] {
      requests.compactMap { if case .heartbeat(let readmission) = $0.body { readmission } else { nil } }
    }
    _ = answer((harness.step(.propose([CoreHarness.command()])) + harness.makeDurable()).requests, of: "b")
    let heartbeats = harness.timeOut().heartbeats
    _ = answer(heartbeats, of: "b")
    #expect(harness.core.commitIndex == committed && readmissions(heartbeats).isEmpty)
    _ = answer(heartbeats, of: "c")
    #expect(readmissions(harness.timeOut().heartbeats).map(\.lastIndex) == [committed + 1])
  }

  @Test func underConsulsLeaderALossEndsAtItsCommitIndex() {
    var harness = CoreHarness(term: 2, loss: .everything)
    func append(after previous: LogIndex) {
      let request = AppendEntriesRequest(
        term: 2, previousIndex: previous, previousTerm: previous == 1 ? 1 : 2,
        entries: CoreHarness.entries(previous + 1, terms: [2, 2]), leaderCommitIndex: 5)
      _ = harness.request(.appendEntries(request), from: "b")
    }
    append(after: 1)
    _ = harness.makeDurable()
    #expect(!harness.core.hasMadeUpForLoss)
    append(after: 3)
    #expect(!harness.core.hasMadeUpForLoss)
    _ = harness.makeDurable()
    #expect(harness.step(.endLoss).persisted == HardState(term: 2, votedFor: HardState.spentVote))
  }

  @Test(arguments: [nil, StorageLoss.everything, StorageLoss(certain: at(5), possible: at(.max))], [nil, "b"])
  func aLossSurvivesARestart(loss: StorageLoss?, vote: ServerID?) throws {
    let state = HardState(term: 7, votedFor: vote, loss: loss)
    #expect(try FileTermStorage.encode(state).withUnsafeBytes { try FileTermStorage.decode($0, path: "") } == state)
  }
}
