import NIOCore
import Testing
@testable import ProconsulKernel

@Suite struct ThrottleTests {
  private static let second: UInt64 = 1_000_000_000
  private static let accessor = "0a000000-0000-4000-8000-00000000000b"
  private let target = Throttle.Target.token(accessor: accessor)

  private static func throttle(accessor: String = "", address: String = "", rate: Int = 2) -> Throttle {
    var throttle = Throttle()
    throttle.accessorID = accessor
    throttle.address = address
    throttle.rate = rate
    return throttle
  }

  private func throttles() -> ThrottleEnforcer {
    let throttles = ThrottleEnforcer()
    throttles.replace(by: [Self.throttle(accessor: Self.accessor)], now: 0)
    return throttles
  }

  @Test(arguments: [
    (accessor.uppercased(), "", "token \(accessor)"), ("", "::ffff:192.0.2.1", "address 192.0.2.1"),
    (accessor, "192.0.2.1", nil), ("", "", nil), ("web", "", nil), ("", "192.0.2.0/24", nil),
  ])
  func aThrottleNamesOneTokenOrOneAddress(accessor: String, address: String, expected: String?) {
    #expect(Self.throttle(accessor: accessor, address: address).target?.description == expected)
  }

  @Test func requestsOverTheRateWaitInTurnAndAreRefusedAfterFiveSeconds() {
    let throttles = throttles()
    let admissions = (0..<14).map { _ in throttles.admit(target, to: "KVS.Get", now: 0) }
    let waits = (1...10).map { ThrottleEnforcer.Admission.after(.milliseconds(500 * $0)) }
    #expect(admissions == [.now, .now] + waits + [.refused, .refused])
    #expect(throttles.admit(target, to: "KVS.Get", now: 6 * Self.second) == .now)
    #expect(throttles.admit(.token(accessor: "other"), to: "KVS.Get", now: 0) == .now)
  }

  @Test(arguments: [
    "Operator.ThrottleApply", "Status.RaftStats", "ACL.TokenRead", "Session.Renew", "/v1/operator/throttles",
  ])
  func whatKeepsTheClusterOperableIsNeverSlowed(operation: String) {
    let throttles = throttles()
    #expect((0..<20).allSatisfy { _ in throttles.admit(target, to: operation, now: 0) == .now })
  }

  @Test func anotherThrottleDoesNotRefillThisOne() {
    let throttles = throttles()
    for _ in 0..<2 { _ = throttles.admit(target, to: "KVS.Get", now: 0) }
    throttles.replace(by: throttles.all + [Self.throttle(address: "192.0.2.1")], now: 0)
    #expect(throttles.admit(target, to: "KVS.Get", now: 0) == .after(.milliseconds(500)))
    throttles.replace(by: [])
    #expect(!throttles.isActive)
  }

  @Test func callersThatTakeTurnsAreSampledAtTheirRates() throws {
    let samples = CallerSamples()
    for number in 0..<UInt64(40_000) where samples.isDue() {
      let isHeavy = number % 4 != 0
      samples.add(
        address: isHeavy ? "10.0.0.1" : "10.0.0.2", token: isHeavy ? "heavy" : "light",
        operation: isHeavy ? "KVS.Get" : "KVS.Apply", now: number * Self.second / 4000)
    }
    let callers = samples.busiest(now: 10 * Self.second) { "accessor of \($0)" }
    #expect(
      callers.map { $0.accessorID + $0.address } == ["accessor of heavy", "accessor of light", "10.0.0.1", "10.0.0.2"])
    #expect(callers.map(\.operation) == ["KVS.Get", "KVS.Apply", "KVS.Get", "KVS.Apply"])
    for (caller, rate) in zip(callers, [3000, 1000, 3000, 1000]) { #expect(abs(caller.perSecond - rate) < rate / 20) }
    #expect(samples.busiest(now: 21 * Self.second) { $0 }.isEmpty)
  }
}
