import NIOCore
import Testing
@testable import ProconsulRPC

@Suite struct StaleReadDemandTests {
  @Test(arguments: [
    ([99, 99, 99], [false, false, false]), ([100, 1, 1], [false, true, false]),
    ([500, 500, 0, 1], [false, true, false]),
  ])
  func anAgentIsBusyForTheSecondAfterOneWithAHundredReads(rates: [Int], expected: [Bool]) {
    var demand = StaleReadDemand()
    let found = rates.enumerated().compactMap { second, rate in
      (0..<rate).map { _ in demand.count(now: .uptimeNanoseconds(0) + .seconds(Int64(100 + second))) }.last
    }
    #expect(found == expected)
  }

  @Test func onlyAQueryThatRecursSoonGetsAStream() {
    var demand = StaleReadDemand()
    let start = NIODeadline.uptimeNanoseconds(1)
    _ = demand.count(now: start)
    let first = [1, 2, 1].map { demand.recurs($0) }
    #expect(first == [false, false, true])
    _ = demand.count(now: start + StaleReadDemand.repeatTime)
    let later = demand.recurs(2)
    #expect(!later)
  }
}
