import Model
import Testing

@testable import ProconsulLocalAgent

struct ExternalCheckResultsTests {
  /// The check is passing in the catalog, and its service is deregistered after two minutes.
  ///
  /// - Parameter results: the second, status and output of each.
  @Test(
    arguments: [
      ([(0, .passing, "ok")], "-"),
      ([(0, .warning, "ok")], "write"),
      ([(0, .passing, "a"), (59, .passing, "b"), (60, .passing, "c")], "write - write"),
      ([(0, .critical, ""), (119, .critical, ""), (120, .critical, "")], "write - deregister"),
      ([(0, .critical, ""), (100, .passing, "ok"), (130, .critical, "")], "write write write"),
    ] as [([(UInt64, CheckStatus, String)], String)])
  func resultsAreWrittenWhenTheyAreNews(results: [(UInt64, CheckStatus, String)], actions: String) {
    var stored = HealthCheck()
    stored.serviceID = "db"
    stored.status = "passing"
    stored.output = "ok"
    stored.definition.value.deregisterCriticalServiceAfter = .minutes(2)
    var recorder = ExternalCheck.Results(ExternalCheck(stored: stored, work: .ping(host: "db")))
    let taken = results.map { second, status, output in
      switch recorder.record(status, output: output, now: second * 1_000_000_000) {
      case .write(let check):
        recorder.check.stored = check
        return "write"
      case .deregisterService: return "deregister"
      case nil: return "-"
      }
    }
    #expect(taken.joined(separator: " ") == actions)
  }
}
