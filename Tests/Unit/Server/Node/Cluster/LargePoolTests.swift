import Synchronization
import Testing

@testable import ProconsulServer

@Suite("The member table of a large pool")
struct LargePoolTests {
  @Test func onlyChangesOfServersReachThoseWhoObserveServers() {
    let table = MemberTable(datacenter: "dc1")
    let calls = Atomic(0)
    table.observeServers { calls.add(1, ordering: .relaxed) }
    table.put(.server("s1"))
    for number in 0..<5000 { table.put(.client("c\(number)")) }
    for number in 0..<500 { table.put(.client("c\(number)", status: .failed)) }
    for number in 0..<100 { table.forget(.client("c\(number)")) }
    #expect(calls.load(ordering: .relaxed) == 1)
    #expect(table.count == 4901)
    #expect(["consul", "node"].map(table.aliveCount) == [1, 4500])

    table.put(.server("s1", status: .failed))
    #expect(table.servers.map(\.status) == [.failed])
    // The machine returns as a client, and a client as a server.
    table.put(.client("s1"))
    table.put(.server("c200"))
    #expect(table.servers.map(\.name) == ["c200"])
    table.forget(.client("c200"))
    #expect(table.servers.isEmpty)
    #expect(calls.load(ordering: .relaxed) == 5)
    #expect(table.count == 4900)
    #expect(["consul", "node"].map(table.aliveCount) == [0, 4501])
  }

  @Test func aNodeIDFollowsItsMember() {
    let table = MemberTable(datacenter: "dc1")
    table.put(.client("a", id: "1", status: .failed))
    table.put(.client("b", id: "1"))
    #expect(table.name(ofNode: "1") == "b")
    table.put(.client("b", id: "2"))
    #expect(table.name(ofNode: "1") == "a")
    #expect(table.name(ofNode: "2") == "b")
    // The event need not have the tags that the table has.
    table.forget(.client("a", id: "3"))
    #expect(table.name(ofNode: "1") == nil)
  }
}
