import Model
import ProconsulTestSupport
import Testing

@testable import ProconsulKubernetes

struct VirtualIPLedgerTests {
  private var ledger = VirtualIPLedger()

  init() { ledger.confirm(["10.0.0.1"], of: "web") }

  @Test(
    arguments: [
      (["web": ["10.0.0.1"]], [:]),
      (["web": ["10.0.0.2"]], ["web": ["10.0.0.2"]]),
      (["web": ["10.0.0.1"], "api": ["10.0.0.3"]], ["api": ["10.0.0.3"]]),
      ([:], ["web": []]),
    ] as [([ServiceName: [String]], [ServiceName: [String]])])
  func onlyDifferencesAreWritten(wanted: [ServiceName: [String]], changes: [ServiceName: [String]]) {
    #expect(ledger.changes(toReach: wanted) == changes)
  }

  @Test mutating func aWriteWithoutAnAnswerIsRepeated() {
    ledger.doubt("web")
    #expect(ledger.changes(toReach: ["web": ["10.0.0.1"]]) == ["web": ["10.0.0.1"]])
  }

  @Test mutating func afterAForeignWriteEveryServiceIsWrittenOnce() {
    ledger.doubtAll(including: ["old"])
    #expect(ledger.changes(toReach: ["web": ["10.0.0.1"]]) == ["web": ["10.0.0.1"], "old": []])
    ledger.confirm([], of: "old")
    ledger.confirm(["10.0.0.1"], of: "web")
    #expect(ledger.changes(toReach: ["web": ["10.0.0.1"]]).isEmpty)
  }
}
