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
