import Model
import Testing

@testable import ProconsulChecks

@Suite struct CheckJournalTests {
  typealias Run = (second: UInt64, result: ProbeResult, status: CheckStatus?)

  private func lines(from initial: CheckStatus, _ runs: [Run]) -> [String] {
    var journal = CheckJournal(initial: initial)
    return runs.compactMap { run in
      journal.record(run.result, as: run.status, now: run.second * 1_000_000_000).map {
        "\(run.second) \($0.isWarning ? "warning" : "info") \($0.message): \($0.reason ?? "")"
      }
    }
  }

  @Test func aCheckThatFailsFromTheStartIsLoggedOnceWithItsCause() {
    let runs: [Run] = (0..<100).map { ($0 * 10, .critical("connection refused"), .critical) }
    #expect(lines(from: .critical, runs) == ["0 warning Check is now critical: connection refused"])
  }

  @Test func eachChangeOfTheStatusIsLogged() {
    let runs: [Run] = [
      (0, .passing("ok"), .passing), (1, .exited(1, output: "disk 91 %\n\tfull\n"), .warning),
      (2, .exited(2, output: ""), .critical), (3, .passing("ok"), .passing), (4, .passing("fine"), .passing),
    ]
    #expect(
      lines(from: .passing, runs) == [
        "1 warning Check is now warning: exit code 1: disk 91 % full", "2 warning Check is now critical: exit code 2",
        "3 info Check is now passing: ",
      ])
  }

  @Test func aNewCauseIsLoggedAtMostOnceAMinute() {
    let runs: [Run] = (0..<13).map { ($0 * 10, .critical("cause \($0)"), .critical) }
    #expect(
      lines(from: .passing, runs) == [
        "0 warning Check is now critical: cause 0", "60 warning Check is still critical: cause 6",
        "120 warning Check is still critical: cause 12",
      ])
  }

  @Test func failuresBelowTheThresholdAreLoggedAtMostOnceAMinute() {
    let runs: [Run] = [
      (0, .critical("timeout"), nil), (10, .passing("ok"), .passing), (20, .critical("timeout"), nil),
      (30, .critical("timeout"), .critical),
    ]
    #expect(
      lines(from: .passing, runs) == [
        "0 warning Check failed, but not often enough to change its status: timeout",
        "30 warning Check is now critical: timeout",
      ])
  }

  @Test func aLongOutputIsShortened() {
    var journal = CheckJournal(initial: .passing)
    let line = journal.record(.critical(String(repeating: "x", count: 4096)), as: .critical, now: 0)
    #expect(line?.reason == String(repeating: "x", count: 300) + "…")
  }
}
