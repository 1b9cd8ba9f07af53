import ProconsulTestIsolation
import Synchronization
import Testing

private let running = Atomic(0)

/// Fails if another call is in progress. It suspends, so that another one could begin.
private func expectToRunAlone() async throws {
  #expect(running.add(1, ordering: .relaxed).oldValue == 0)
  try await letPass(.milliseconds(5), "another call could begin")
  running.subtract(1, ordering: .relaxed)
}

/// What keeps the tests of one process apart.
@Suite(.exclusive) struct IsolationTests {
  @Test func noAddressIsHandedOutTwice() {
    let addresses = Loopback.addresses(300) + [Loopback.address()]
    #expect(Set(addresses).count == addresses.count)
    #expect(addresses.allSatisfy { (1...254).contains($0.split(separator: ".").last.flatMap { Int($0) } ?? 0) })
  }

  @Test(arguments: 1...3) func casesRunOneAfterTheOther(_: Int) async throws { try await expectToRunAlone() }

  @Suite(.exclusive) struct Nested {
    @Test func aNestedSuiteSharesTheTurn() async throws { try await expectToRunAlone() }
  }
}

@Suite(.exclusive) struct RivalSuiteTests {
  @Test(arguments: 1...3) func suitesTakeTurns(_: Int) async throws { try await expectToRunAlone() }
}
