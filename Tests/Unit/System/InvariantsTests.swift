import ProconsulSystem
import Testing

@Suite struct InvariantsTests {
  /// In a release, this fails unless the runner of the tests has turned the checks on.
  @Test func testsEvaluateInvariants() {
    var evaluations = 0
    func holds() -> Bool {
      evaluations += 1
      return true
    }
    checkInvariant(holds())
    #expect(evaluations == 1)
  }

  @Test func aBrokenInvariantStopsTheProcessAndSaysWhy() async {
    let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
      checkInvariant(false, "the sum is even")
    }
    let message = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
    #expect(message.contains("the sum is even"))
  }
}
