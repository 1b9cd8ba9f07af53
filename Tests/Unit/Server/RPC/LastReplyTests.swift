import Model
import NIOCore
import NIOPosix
import ProconsulRPCFraming
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport

/// Results that the caller holds, and that a server sends only when they have changed.
@Suite(.exclusive) struct LastReplyTests {
  private let query = HealthServiceNodes(service: "web")

  private func withServer(_ body: (TestServer, RPCClient) async throws -> Void) async throws {
    let server = try await TestServer()
    while !server.node.isLeader { await Task.yield() }
    let client = RPCClient(group: server.group)
    try await register("web", port: 80, at: server)
    try await body(server, client)
    client.shutdown()
    await server.stop()
  }

  private func register(_ name: String, port: Int, at server: TestServer) async throws {
    var service = NodeService()
    service.service = name
    service.port = port
    var request = RegisterRequest()
    request.node = "node"
    request.address = "10.0.0.1"
    request.service = service
    try await server.backend.write(CatalogRegister(request), on: server.loop)
  }

  private func response(
    of server: TestServer, _ client: RPCClient, _ adapt: (inout RPCQueryOptions) -> Void
  ) async throws -> (reply: IndexedCheckServiceNodes, bytes: [UInt8]) {
    var request = query.request
    request.datacenter = "dc1"
    adapt(&request.options)
    let bytes = try await client.call(
      HealthServiceNodes.method, request.messagePack, to: server.address, on: server.loop)
    return (try IndexedCheckServiceNodes(messagePack: bytes), bytes)
  }

  @Test func `A server sends only metadata until the result changes`() async throws {
    try await withServer { server, client in
      let first = try await response(of: server, client) { $0.wantsDigest = true }.reply
      func again() async throws -> IndexedCheckServiceNodes {
        try await response(of: server, client) { options in
          options.wantsDigest = true
          options.heldDigest = first.meta.digest
        }.reply
      }
      let unchanged = try await again()
      #expect(first.value.count == 1 && !first.meta.notModified)
      #expect(unchanged.value.isEmpty && unchanged.meta.notModified && unchanged.meta.index == first.meta.index)
      try await register("web", port: 81, at: server)
      let changed = try await again()
      #expect(changed.value.map { $0.service?.value.port } == [81])
      #expect(!changed.meta.notModified && changed.meta.digest != first.meta.digest)
    }
  }

  @Test func `A caller that asks for no digest gets the same bytes before and after others did`() async throws {
    try await withServer { server, client in
      let before = try await response(of: server, client) { _ in }
      _ = try await response(of: server, client) { $0.wantsDigest = true }
      let after = try await response(of: server, client) { _ in }
      #expect(before.bytes == after.bytes)
      #expect(before.bytes.firstRange(of: "Digest".utf8) == nil)
    }
  }

  @Test(arguments: [false, true])
  func `An agent keeps results unless a server runs Consul, and sees every change`(includesConsul: Bool) async throws {
    try await withServer { server, client in
      let servers = ServerList([server.address])
      servers.includesConsul = includesConsul
      let agent = AgentCache(
        backend: ClusterBackend(datacenter: "dc1", servers: servers, client: client), isRemote: { _ in true })
      for port in 81...83 {
        try await register("web", port: port, at: server)
        let here = try await server.query(query)
        for _ in 1...2 {
          let there = try await agent.query(query, QueryOptions(in: .default), on: server.loop)
          #expect(there.index == here.index && there.value.map(\.service) == here.value.map(\.service))
        }
      }
      #expect(agent.entries.map { $0.lastReply.content == nil } == [includesConsul])
    }
  }

  @Test func `An encoded request is sent again only for the same query with the same options`() async throws {
    try await withServer { server, client in
      try await register("db", port: 5432, at: server)
      let agent = ClusterBackend(datacenter: "dc1", servers: ServerList([server.address]), client: client)
      agent.servers.includesConsul = false
      let lastReply = LastReply()
      var options = QueryOptions(in: .default)
      options.lastReply = lastReply
      for _ in 1...2 { _ = try await agent.query(query, options, on: server.loop) }
      let first = try #require(lastReply.request)
      _ = try await agent.query(query, options, on: server.loop)
      #expect(lastReply.request.map { ObjectIdentifier($0) } == ObjectIdentifier(first))
      options.consistency = .consistent
      _ = try await agent.query(query, options, on: server.loop)
      #expect(lastReply.request.map { ObjectIdentifier($0) } != ObjectIdentifier(first))
      let other = try await agent.query(HealthServiceNodes(service: "db"), options, on: server.loop)
      #expect(other.value.map(\.service.value.port) == [5432])
      withExtendedLifetime(first) {}
    }
  }

  @Test func `A node is stored once for all of its services`() async throws {
    try await withServer { server, client in
      try await register("db", port: 5432, at: server)
      let agent = ClusterBackend(datacenter: "dc1", servers: ServerList([server.address]), client: client)
      let web = try await agent.query(query, QueryOptions(in: .default), on: server.loop)
      let db = try await agent.query(HealthServiceNodes(service: "db"), QueryOptions(in: .default), on: server.loop)
      #expect(try #require(web.value.first).node === db.value.first?.node)
    }
  }

  @Test func `A confirmation of a result that is not cached is an error`() {
    var meta = RPCQueryMeta()
    meta.notModified = true
    let answer = ReplyDecoder().answer(
      to: HealthServiceNodes.self, .messagePack(meta), nil, on: MultiThreadedEventLoopGroup.singleton.next())
    #expect(throws: ServerError.self) { try answer.get() }
  }
}
