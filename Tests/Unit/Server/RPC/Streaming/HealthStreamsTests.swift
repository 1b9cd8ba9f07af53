import Model
import NIOCore
import ProconsulGRPC
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServerTestSupport
@testable import ProconsulStore

/// An agent without a server, with a server's streams.
@Suite(.exclusive) struct HealthStreamsTests {
  /// An agent that asks the servers.
  final class Client: Sendable {
    let client: RPCClient
    let servers: ServerList
    let streams: HealthStreams
    let connections: StreamConnections
    let cache: AgentCache
    let loop: any EventLoop

    init(_ servers: [TestServer], standbyDelay: TimeAmount = .seconds(60)) {
      let group = servers[0].group
      loop = group.any()
      client = RPCClient(group: group)
      self.servers = ServerList(servers.map(\.address))
      let backend = ClusterBackend(datacenter: "dc1", servers: self.servers, client: client)
      connections = backend.streams
      streams = HealthStreams(backend, standbyDelay: standbyDelay...standbyDelay)
      cache = AgentCache(backend: backend, streams: streams)
    }

    /// As a client asks that waits for an index above `index`, or with `?cached`.
    func health(
      _ service: String, after index: UInt64 = 0, _ change: (inout HealthServiceNodes) -> Void = { _ in }
    ) async throws -> Answer<[ServiceInstance]> {
      var query = HealthServiceNodes(service: service)
      change(&query)
      var options = QueryOptions(in: .default)
      options.minIndex = index
      return try await withCheckedThrowingContinuation { [query, options] continuation in
        cache.read(query, options, on: loop) { continuation.resume(with: $0.mapError { $0 as any Error }) }
      }
    }

    func stop() {
      cache.shutdown()
      client.shutdown()
    }
  }

  private func nodes(_ answer: Answer<[ServiceInstance]>) -> [String] {
    answer.value.map(\.node.value.node)
  }

  @Test func readersOfAServiceShareOneStreamAndAllWakeWithAChange() async throws {
    let server = try await TestServer()
    try await server.register(.instance("web", node: "a"))
    let client = Client([server])
    let first = try await client.health("web")
    #expect(nodes(first) == ["a"])
    #expect(first.cacheAge == nil)
    #expect(first.isStreamed)
    #expect(try await server.query(HealthServiceNodes(service: "web")).index == first.index)
    #expect(try await client.health("web").cacheAge == 0)
    let woken = try await withThrowingTaskGroup(of: Answer<[ServiceInstance]>.self) { group in
      for _ in 0..<100 { group.addTask { try await client.health("web", after: first.index) } }
      try await server.register(.instance("web", node: "b"))
      return try await group.reduce(into: []) { $0.append($1) }
    }
    #expect(woken.count == 100)
    #expect(woken.allSatisfy { nodes($0) == ["a", "b"] && $0.isStreamed })
    #expect(client.streams.openCount == 1)
    client.stop()
    await server.stop()
  }

  @Test func whatSelectsInstancesDoesSoInTheAgent() async throws {
    let server = try await TestServer()
    try await server.register(.instance("web", node: "a", tags: ["V1"]))
    var other = RegisterRequest.instance("web", node: "b", status: "warning", tags: ["v2"])
    other.nodeMeta = ["rack": "r1"]
    try await server.register(other)
    let client = Client([server])
    #expect(nodes(try await client.health("WEB")) == ["a", "b"])
    #expect(nodes(try await client.health("web") { $0.tags = ["v1"] }) == ["a"])
    #expect(nodes(try await client.health("web") { $0.health = .passing }) == ["a"])
    #expect(nodes(try await client.health("web") { $0.selection.nodeMeta = ["rack": "r1"] }) == ["b"])
    #expect(client.streams.openCount == 1)
    // What only servers know is asked of them.
    #expect(try await client.health("web") { $0.selection.near = "a" }.isStreamed == false)
    client.stop()
    await server.stop()
  }

  @Test func serversWithoutStreamsAreAskedInTheOtherWay() async throws {
    let server = try await TestServer(streams: false)
    try await server.register(.instance("web", node: "a"))
    let client = Client([server])
    let answer = try await client.health("web")
    #expect(nodes(answer) == ["a"])
    #expect(!answer.isStreamed)
    #expect(client.streams.openCount == 0)
    client.stop()
    await server.stop()
  }

  /// Releases without gRPC close such a connection as soon as its first byte says what it is.
  @Test func serversThatDoNotKnowGRPCAreAskedInTheOtherWay() async throws {
    let server = try await TestServer(speaksGRPC: false)
    try await server.register(.instance("web", node: "a"))
    let client = Client([server])
    let answer = try await client.health("web")
    #expect(nodes(answer) == ["a"])
    #expect(!answer.isStreamed)
    try await server.register(.instance("web", node: "b"))
    #expect(nodes(try await client.health("web", after: answer.index)) == ["a", "b"])
    client.stop()
    await server.stop()
  }

  @Test(arguments: [("s1.dc2/10.0.0.1:8300", GRPCStatus.Code.unimplemented), ("10.0.0.1:8300", .unavailable)])
  func aCloseRightAfterTheHandshakeMeansNoGRPCOnlyBehindAGateway(address: String, code: GRPCStatus.Code) {
    #expect(StreamConnections.status(of: ChannelError.ioOnClosedChannel, dialling: address).code == code)
    #expect(StreamConnections.status(of: ChannelError.eof, dialling: address).code == .unavailable)
  }

  @Test func whenAServerEndsAnotherOneGoesOnWhereItStopped() async throws {
    let hosts = Loopback.addresses(2)
    let first = try await TestServer(1, of: [hosts[0]])
    let second = try await TestServer(1, of: [hosts[1]])
    // Two clusters of one server each that hold the same.
    for server in [first, second] { try await server.register(.instance("web", node: "a")) }
    let client = Client([first, second])
    let answer = try await client.health("web")
    let (used, left) = client.servers.first == first.address ? (first, second) : (second, first)
    await used.stop()
    // What has an index that is not above the known one is no news.
    for number in 0..<30 { try await left.put("key", "\(number)") }
    try await left.register(.instance("web", node: "b"))
    var index = answer.index
    var found = nodes(answer)
    while found != ["a", "b"] {
      let next = try await client.health("web", after: index)
      (index, found) = (next.index, nodes(next))
    }
    #expect(client.servers.first == left.address)
    client.stop()
    await left.stop()
  }

  @Test(.timeLimit(.minutes(1))) func anAgentWithAStreamOpensASpareConnectionAndMovesThere() async throws {
    var servers: [TestServer] = []
    for _ in 1...4 { servers.append(try await TestServer()) }
    let client = Client(servers, standbyDelay: .milliseconds(200))
    client.servers.includesConsul = false
    _ = try await client.health("web")
    let used = try #require(client.servers.first)
    try await eventually("there is a spare connection") { client.streams.standby(besides: used) != nil }
    let connected = client.servers.addresses.filter(client.connections.isOpen)

    for server in servers where server.address == used { await server.stop() }
    try await eventually("the agent has moved") { client.servers.first != used }
    #expect(connected.contains(try #require(client.servers.first)))
    client.stop()
    for server in servers where server.address != used { await server.stop() }
  }

  @Test func withoutAnyServerTheFirstReaderIsToldWhy() async throws {
    let server = try await TestServer()
    let client = Client([server])
    client.servers.update([])
    await #expect(throws: ServerError.noServers) { try await client.health("web") }
    client.servers.update([server.address])
    try await server.register(.instance("web", node: "a"))
    #expect(nodes(try await client.health("web")) == ["a"])
    client.stop()
    await server.stop()
  }

  @Test func theFirstReaderIsHeldUntilThereIsALeader() async throws {
    let hosts = Loopback.addresses(2)
    let first = try await TestServer(1, of: hosts, holdTimeout: .seconds(60))
    let client = Client([first])
    async let answer = client.health("web")
    // The subscription is refused before the election can begin.
    while client.cache.entries.isEmpty { await Task.yield() }
    try await letPass(.milliseconds(200), "the time without a leader")
    let second = try await TestServer(2, of: hosts)
    #expect(nodes(try await answer) == [])
    client.stop()
    await first.stop()
    await second.stop()
  }

  @Test func aServiceThatNobodyAsksForIsNotFollowedAnyMore() async throws {
    let server = try await TestServer()
    let client = Client([server])
    #expect(try await client.health("web").isStreamed)
    let entry = try #require(client.cache.entries.first)
    #expect(entry.standing == .expiring(after: .minutes(20)))
    entry.end()
    #expect(client.streams.openCount == 0)
    #expect(try await client.health("web").cacheAge == nil)
    client.stop()
    await server.stop()
  }
}
