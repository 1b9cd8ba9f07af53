import Model
import NIOCore
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// Answers that another server or a client agent gets, and that take longer than an event loop may be held up.
@Suite(.exclusive) struct LongReplyTests {
  private func isLong<Query: ReadQuery>(_ query: Query.Type, _ reply: Query.Reply) -> Bool { query.isLong(reply) }

  @Test(arguments: [(0, false), (1000, false), (1001, true), (100_000, true)])
  func listsAreLongByTheirElements(count: Int, expected: Bool) {
    let names = Array(repeating: "key", count: count)
    #expect(isLong(KVKeys.self, Listing(names)) == expected)
    #expect(isLong(CatalogServiceList.self, names.map { ServiceName($0) }) == expected)
    let links = Array(repeating: GatewayService(), count: count)
    #expect(isLong(ServiceDump.self, ServiceDump.Reply(instances: [], gateways: links)) == expected)
    #expect(isLong(KVGet.self, nil) == false)
  }

  @Test func aLongListArrivesWhole() async throws {
    let server = try await TestServer()
    while !server.node.isLeader { await Task.yield() }
    let value = String(repeating: "x", count: 300)
    let keys = (0..<1500).map { "key/\($0)" }
    for key in keys { try await server.put(key, value) }
    let client = RPCClient(group: server.group)
    let remote = ClusterBackend(datacenter: "dc1", servers: ServerList([server.address]), client: client)
    let here = try await server.query(KVList(prefix: "key/"))
    let there = try await remote.query(KVList(prefix: "key/"), QueryOptions(in: .default), on: server.loop)
    #expect(there.index == here.index && Array(there.value) == Array(here.value))
    #expect(Set(there.value.map(\.value.key)) == Set(keys))
    client.shutdown()
    await server.stop()
  }
}
