import Testing

@testable import ProconsulRaft

private func run(_ term: Term, _ entries: ClosedRange<LogIndex>, after previous: Term? = nil) -> EntryRun {
  EntryRun(term: term, first: entries.lowerBound, last: entries.upperBound, previousTerm: previous)
}

@Suite struct RepairPlanTests {
  struct Case: CustomTestStringConvertible {
    var testDescription: String
    var offers: [EntryRun]
    var step: EntryRun?
    var target: LogIndex = 0
    var commit: LogIndex = 0
  }

  /// The log has the terms 1, 2, 2, 4.
  static let cases = [
    Case(testDescription: "nothing new", offers: [run(2, 2...3, after: 1), run(4, 4...4, after: 2)]),
    Case(testDescription: "the same term goes on", offers: [run(4, 4...7)], step: run(4, 5...7, after: 4), target: 7),
    Case(
      testDescription: "pieces of several servers join", offers: [run(4, 7...9), run(4, 5...6)],
      step: run(4, 5...6, after: 4), target: 9),
    Case(testDescription: "a gap is not crossed", offers: [run(4, 6...9)]),
    Case(testDescription: "a new term needs to know its predecessor", offers: [run(5, 5...9)]),
    Case(
      testDescription: "one copy that knows it is enough", offers: [run(5, 5...9), run(5, 5...5, after: 4)],
      step: run(5, 5...9, after: 4), target: 9),
    Case(
      testDescription: "entries that a later term has dropped are not fetched",
      offers: [run(4, 5...9), run(5, 7...7, after: 4)], step: run(4, 5...6, after: 4), target: 7),
    Case(
      testDescription: "a longer log of an earlier term is no gain", offers: [run(2, 2...9), run(3, 10...12, after: 2)]),
    Case(
      testDescription: "a later term replaces conflicting entries", offers: [run(2, 4...5), run(6, 6...6, after: 2)],
      step: run(2, 4...5, after: 2), target: 6),
    Case(testDescription: "but never committed ones", offers: [run(2, 4...5), run(6, 6...6, after: 2)], commit: 4),
  ]

  @Test(arguments: cases) func theNextStepLeadsToTheMostUpToDateLog(test: Case) {
    var log = LogView()
    for term: Term in [1, 2, 2, 4] { log.append(term: term) }
    let plan = RepairPlan(log: log, commitIndex: test.commit, offers: test.offers.map { .init(source: "b", run: $0) })
    #expect(plan?.step.run == test.step)
    #expect(plan?.target.index ?? 0 == test.target)
  }

  @Test func aGapEndsWhereIntactEntriesBegin() {
    #expect(RepairPlan.gap(after: 4, upTo: 20, runs: [run(1, 1...4), run(1, 8...20)]) == 5...7)
    #expect(RepairPlan.gap(after: 4, upTo: 20, runs: []) == 5...20)
    #expect(RepairPlan.gap(after: 4, upTo: 4, runs: [run(1, 8...20)]) == nil)
  }
}
