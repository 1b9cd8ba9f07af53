import Basics
import NIOCore
import Testing
@testable import ProconsulRPC

@Suite struct FirstProbesTests {
  /// For each of 1,000 clients, the round in which it probes a server to which it has no connection.
  private func rounds(clientsPerServer: Int, interval: TimeAmount) -> [Int] {
    var random = SeededRandom(seed: 1)
    return (0..<1000).map { _ in
      var probes = FirstProbes()
      let first = (0..<100).first { round in
        probes.postponed(
          among: ["a"], clientsPerServer: clientsPerServer, interval: interval,
          now: .uptimeNanoseconds(0) + interval * round,
          using: &random
        ).isEmpty
      }
      return first ?? 100
    }
  }

  @Test func theClientsOfASmallClusterProbeAtOnce() {
    #expect(rounds(clientsPerServer: 20, interval: .milliseconds(500)).allSatisfy { $0 == 0 })
  }

  @Test func thoseOfALargeOneSpreadEvenlyOverTwentySeconds() {
    let counts = Dictionary(grouping: rounds(clientsPerServer: 2500, interval: .seconds(4))) { $0 }.mapValues(\.count)
    #expect(counts.keys.sorted() == [0, 1, 2, 3, 4])
    #expect(counts.values.allSatisfy { (150...250).contains($0) })
  }
}
