import Testing

@testable import ProconsulStore

@Suite struct ShrinkageTests {
  @Test func memoryIsReturnedWhenManyRowsHaveGoneSinceTheLastTime() {
    var shrinkage = Shrinkage()
    let many = Shrinkage.worthReturning
    for (rows, isWorthIt) in [
      (0, false), (5 * many, false), (4 * many + 1, false), (4 * many, true), (3 * many + 1, false), (10 * many, false),
      (0, true), (0, false),
    ] {
      #expect(shrinkage.isWorthReturning(rows: rows) == isWorthIt, "\(rows)")
    }
  }
}

@Suite struct TrimPaceTests {
  @Test(arguments: [(0, 10), (5, 10), (20, 40), (150, 300), (60_000, 300)])
  func theLongerItTakesTheLongerThePause(milliseconds: Int, seconds: Int) {
    #expect(TrimPace.pause(afterTaking: .milliseconds(milliseconds)) == .seconds(seconds))
  }
}
