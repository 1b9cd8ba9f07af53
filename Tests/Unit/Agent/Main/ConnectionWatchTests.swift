import ProconsulServer
import Testing

@testable import ProconsulAgent

struct ConnectionWatchTests {
  private static let members = [
    ClusterMember(name: "old", address: "10.0.0.9", port: 8301, tags: ["role": "node", "build": "1.8.7:abc"])
  ]

  static let cases: [(wasConnected: Bool, size: Int, seconds: Int, expected: [Bool])] = [
    (true, 4, 190, []), (true, 4, 210, [true]), (false, 4, 210, [false]), (true, 20_000, 800, []),
  ]

  @Test(arguments: cases) func `An agent of Consul is missed only after its longest pause`(
    wasConnected: Bool, size: Int, seconds: Int, expected: [Bool]
  ) {
    var watch = ConnectionWatch()
    let first = watch.absent(among: Self.members, connected: wasConnected ? ["10.0.0.9"] : [], size: size, now: .zero)
    let later = watch.absent(among: Self.members, connected: [], size: size, now: .seconds(seconds))
    #expect(first.isEmpty)
    #expect(later.map { $0.hasConnected } == expected)
  }

  @Test func `An agent that joins again gets new patience`() {
    var watch = ConnectionWatch()
    _ = watch.absent(among: Self.members, connected: [], size: 4, now: .zero)
    _ = watch.absent(among: [], connected: [], size: 4, now: .seconds(100))
    let absent = watch.absent(among: Self.members, connected: [], size: 4, now: .seconds(300))
    #expect(absent.isEmpty)
  }
}
