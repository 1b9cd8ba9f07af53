import Testing

@testable import ProconsulRaft

struct FollowerLagTests {
  /// - Parameter terms: of the entries after `previous`.
  private func append(
    _ harness: inout CoreHarness, term: Term = 1, after previous: LogIndex, terms: [Term] = [], commit: LogIndex
  ) {
    let request = AppendEntriesRequest(
      term: term, previousIndex: previous, previousTerm: 1, entries: CoreHarness.entries(previous + 1, terms: terms),
      leaderCommitIndex: commit)
    _ = harness.request(.appendEntries(request), from: "b")
    _ = harness.makeDurable()
  }

  @Test func `A follower that knows the leader but lacks its log has not caught up`() {
    var harness = CoreHarness()
    _ = harness.request(.appendEntries(AppendEntriesRequest(term: 1)), from: "b")
    append(&harness, after: 500, commit: 500)
    append(&harness, after: 1, terms: [1, 1], commit: 500)
    #expect(harness.core.leader?.id == "b")
    #expect(harness.core.lag.firstCaughtUpIndex == nil && harness.core.keptUpAt == nil)
  }

  @Test func `A new leader's commit index counts only once an entry of its term is committed`() {
    var harness = CoreHarness(logTerms: [1, 1, 1])
    append(&harness, term: 2, after: 3, commit: 1)
    #expect(harness.core.lag.firstCaughtUpIndex == nil)
    append(&harness, term: 2, after: 3, terms: [2], commit: 4)
    #expect(harness.core.lag.firstCaughtUpIndex == 4 && harness.core.keptUpAt == harness.now)
  }

  @Test func `A follower that always trails a busy leader is as current as the commit index that it has reached`() {
    var harness = CoreHarness()
    let start = harness.now
    append(&harness, after: 1, terms: [1], commit: 4)
    harness.wait(.seconds(5))
    append(&harness, after: 2, terms: [1, 1], commit: 9)
    #expect(harness.core.lag.firstCaughtUpIndex == 4 && harness.core.keptUpAt == start)
  }

  @Test func `Heartbeats do not make a follower current that has fallen behind`() {
    var harness = CoreHarness()
    let start = harness.now
    append(&harness, after: 1, commit: 1)
    harness.wait(.milliseconds(900))
    _ = harness.request(.appendEntries(AppendEntriesRequest(term: 1)), from: "b")
    #expect(harness.core.keptUpAt == start)
  }
}
