import Foundation
import Model
import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Servers that run this release, one of which tells the others of an older one.
@Suite(.exclusive) struct MixedReleaseTests {
  private struct Cluster: Sendable {
    let hosts: [String]
    let servers: [TestServer]

    init() async throws {
      hosts = Loopback.addresses(3)
      var started: [TestServer] = []
      for number in 1...3 { started.append(try await TestServer(number, of: hosts)) }
      servers = started
      _ = try await leader()
    }

    func leader() async throws -> TestServer {
      try await eventually { servers.contains { $0.node.isLeader } }
      return try #require(servers.first { $0.node.isLeader })
    }

    /// What gossip would bring when a server has another binary.
    func tell(_ number: Int, runs build: String) {
      var member = TestServer.member(number, hosts[number - 1])
      member.tags["build"] = build
      for server in servers { server.node.members.put(member) }
    }

    func stop() async { for server in servers { await server.stop() } }
  }

  private static var denial: ConfigEntry {
    var entry = ServiceIntentions(name: "db")
    var source = SourceIntention()
    (source.name, source.action) = ("web", Intention.deny)
    entry.sources = [source]
    return ConfigEntry(entry)
  }

  private static func problem(_ entry: ConfigEntry, at server: TestServer) async -> String {
    do {
      _ = try await server.backend.write(ConfigEntryApply(entry), on: server.loop)
      return ""
    } catch {
      return "\(error)"
    }
  }

  @Test func whatAnOlderServerDoesNotKnowIsRefusedUntilItIsReplaced() async throws {
    let cluster = try await Cluster()
    cluster.tell(3, runs: "1.8.7:abcdef01")
    let reason =
      "a config entry of kind service-intentions needs every server to run Consul 1.9.0 or newer; s3 runs Consul 1.8.7"
    for server in cluster.servers {
      let problem = await Self.problem(Self.denial, at: server)
      #expect(problem.hasSuffix(reason), "\(problem)")
    }
    #expect(await Self.problem(ConfigEntry(ServiceDefaults(name: "db")), at: cluster.servers[0]) == "")
    // A duty of the leader waits without a word, and is done as soon as it can be.
    for server in cluster.servers { server.node.setInitialConfigEntries([ConfigEntry(MeshDefaults(name: "mesh"))]) }
    let leader = try await cluster.leader()
    try await leader.put("a", "1")
    for kind in [ConfigEntryKind.mesh, .serviceIntentions] {
      #expect(leader.node.store.current.configEntries([kind]).value.isEmpty)
    }

    cluster.tell(3, runs: Release.build)
    try await eventually {
      cluster.servers.allSatisfy { !$0.node.store.current.configEntries([.mesh]).value.isEmpty }
    }
    #expect(await Self.problem(Self.denial, at: cluster.servers[1]) == "")
    let archive = try await cluster.leader().archive()
    cluster.tell(3, runs: "1.8.7:abcdef01")
    // The archive has the entries in the order of their kinds.
    let first = "a config entry of kind mesh needs every server to run Consul 1.10.0 or newer; s3 runs Consul 1.8.7"
    await #expect(throws: ServerError.rejected(first)) { try await cluster.leader().restore(archive) }
    await cluster.stop()
  }

  @Test func anOlderServerGetsASnapshotThatItCanRestore() async throws {
    let cluster = try await Cluster()
    let leader = try await cluster.leader()
    let older = try #require(cluster.servers.firstIndex { $0.id != leader.id })
    cluster.tell(older + 1, runs: "1.8.7:abcdef01")
    // It gives the service a virtual IP, which came with 1.11.
    #expect(await Self.problem(ConfigEntry(ServiceDefaults(name: "db")), at: leader) == "")
    try await leader.put("a", "1")
    // After a restore all others need a snapshot.
    try await leader.restore(try await leader.archive())
    try await leader.put("after", "yes")
    try await eventually { cluster.servers.allSatisfy { $0.stored("after") == "yes" } }
    for (place, server) in cluster.servers.enumerated() {
      let state = server.node.store.current
      #expect(server.stored("a") == "1" && state.configEntry(.serviceDefaults, "db").value != nil)
      #expect((state.virtualIP(of: "db").value == nil) == (place == older), "\(server.id)")
    }
    await cluster.stop()
  }

  @Test func anOlderServerStaysOutWhereItCouldNotRestoreTheState() async throws {
    let log = LogLines()
    let server = try await TestServer(log: log)
    try await eventually { server.node.isLeader }
    #expect(await Self.problem(Self.denial, at: server) == "")
    func participants() -> [String] { server.node.raft.configuration.servers.servers.map(\.id) }
    var newcomer = TestServer.member(2, Loopback.address())
    newcomer.tags["build"] = "1.8.7:abcdef01"
    server.node.members.put(newcomer)
    try await eventually { log.lines.contains { $0.contains("a server cannot take part in consensus") } }
    #expect(participants() == ["s1"])
    // Nothing waits for it.
    #expect(try await server.backend.write(ConfigEntryDelete(.serviceIntentions, "db"), on: server.loop))
    try await eventually { participants() == ["s1", "s2"] }
    await server.stop()
  }

  @Test func anOlderServerReceivesASnapshotInsteadOfEntriesThatItCannotApply() async throws {
    let hosts = Loopback.addresses(2)
    let log = LogLines()
    let first = try await TestServer(1, of: [hosts[0]], log: log)
    try await eventually { first.node.isLeader }
    #expect(await Self.problem(Self.denial, at: first) == "")
    // The state does not show it any more, the log does.
    #expect(try await first.backend.write(ConfigEntryDelete(.serviceIntentions, "db"), on: first.loop))
    try await first.put("a", "1")
    let storage = RaftStorage.memory()
    let second = try await TestServer(2, of: hosts, storage: storage, bootstrap: false)
    var newcomer = TestServer.member(2, hosts[1])
    newcomer.tags["build"] = "1.8.7:abcdef01"
    first.node.members.put(newcomer)
    try await eventually { second.stored("a") == "1" }
    #expect(log.lines.contains { $0.contains("an outdated server receives a snapshot instead of log entries") })
    #expect(try storage.snapshots.newestUsable().snapshot != nil)
    await second.stop()
    await first.stop()
  }

  // MARK: The records of a snapshot

  private static func state(_ entries: [ConfigEntry], after first: [Command] = []) throws -> [UInt8] {
    let store = StateStore()
    let commands = first + entries.map { Command.configEntry(ConfigEntryRequest(.upsert, $0)) }
    let log = commands.enumerated().map { place, command in
      LogEntry(index: LogIndex(place + 1), term: 1, kind: .command, data: command.encode())
    }
    var results: [any Sendable] = []
    CommandApplier(store: store, logger: LogLines().logger, stop: { fatalError($0) }, applied: { _ in })
      .apply(log[...], results: &results)
    var bytes: [UInt8] = []
    try store.current.write { bytes += Array($0) }
    return bytes
  }

  private static func types(_ state: [UInt8]) throws -> [UInt8] {
    var types: [UInt8] = []
    var reader = SnapshotRecordReader()
    let note = { (element: SnapshotRecordReader.Element) in if let type = element.type { types.append(type) } }
    try state.withUnsafeBytes { try reader.consume($0, note) }
    try reader.finish(note)
    return types
  }

  private static func adapted(_ state: [UInt8], for build: String) throws -> [UInt8] {
    let server = try #require(ServerMember(.server("s4", tags: ["build": build])))
    let folder = FileManager.default.temporaryDirectory.path
    let adapted = try CompatibilityFilter.adapt(SpoolFile(state), for: server, in: folder)
    var bytes = [UInt8](repeating: 0, count: Int(adapted.size))
    try bytes.withUnsafeMutableBytes { try adapted.content.read(into: $0, at: 0) }
    return bytes
  }

  @Test func onlyWhatLeadersRecreateIsLeftOut() throws {
    let state = try Self.state([ConfigEntry(ServiceDefaults(name: "db"))])
    let types = try Self.types(state)
    #expect(types.contains(32) && types.contains(33) && types.contains(22))
    #expect(try Self.types(Self.adapted(state, for: "1.8.7:x")) == types.filter { $0 != 32 && $0 != 33 })
    #expect(try Self.adapted(state, for: "1.11.0:x") == state)
  }

  @Test func namedPortsAreNotSentToAServerThatWouldDropThem() throws {
    let ports = #""Ports": [{"Name": "http", "Port": 80, "Default": true}]"#
    let json = #"{"Node": "n", "Address": "192.0.2.1", "Service": {"ID": "w", "Service": "w", \#(ports)}}"#
    let state = try Self.state([], after: [.register(RegisterRequest(json: Array(json.utf8)))])
    #expect(throws: OutdatedServers.self) { try Self.adapted(state, for: "1.21.4:x") }
    #expect(try Self.adapted(state, for: "1.22.0:x") == state)
  }

  /// Releases before 1.9 have a table for them.
  @Test func intentionsOfTheOlderEndpointsGetTheirOlderForm() throws {
    var entry = ServiceIntentions(name: "db")
    for (name, action) in [("web", Intention.deny), ("api", Intention.allow)] {
      var source = SourceIntention()
      (source.name, source.action, source.type, source.precedence) = (name, action, "consul", 9)
      source.legacyID = Identifier.random()
      source.legacyMeta["by"] = name
      entry.sources.append(source)
    }
    let state = try Self.state([ConfigEntry(entry)])
    let adapted = try Self.adapted(state, for: "1.8.7:x")
    #expect(try Self.types(adapted).filter { $0 == 12 || $0 == 22 } == [12, 12])
    var found: [Intention] = []
    var reader = SnapshotRecordReader()
    let note = { (element: SnapshotRecordReader.Element) in
      var value = MessagePackReader(element.value)
      if element.type == 12 { found.append(try Intention(from: &value)) }
    }
    try adapted.withUnsafeBytes { try reader.consume($0, note) }
    try reader.finish(note)
    #expect(
      Set(found.map { "\($0.sourceName) \($0.action) \($0.destinationName) \($0.meta["by"] ?? "")" })
        == ["web deny db web", "api allow db api"])
    #expect(try Self.adapted(state, for: "1.9.0:x") == state)
  }

  @Test func nothingIsSentWhereMoreWouldBeMissing() throws {
    let state = try Self.state([Self.denial])
    let error = #expect(throws: OutdatedServers.self) { try Self.adapted(state, for: "1.8.7:x") }
    #expect(
      error?.description
        == "a config entry of kind service-intentions needs every server to run Consul 1.9.0 or newer; s4 runs Consul 1.8.7"
    )
    #expect(try Self.adapted(state, for: "1.9.0:x").count > 0)
  }
}
