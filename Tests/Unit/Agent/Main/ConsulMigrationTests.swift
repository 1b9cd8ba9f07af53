import ConsulClient
import Foundation
import Model
import ProconsulAgentConfiguration
import ProconsulTestIsolation
import Testing

@testable import ProconsulAgent
@testable import ProconsulHTTPAPI

/// What a server takes over when it replaces a Consul server, and when it refuses to.
@Suite(.exclusive) struct ConsulMigrationTests {
  private let folder = FileManager.default.temporaryDirectory.path + "/former-\(UUID().uuidString)"

  private func configuration(_ text: String, isDevelopment: Bool = false) throws -> RuntimeConfiguration {
    var flags = AgentFlags()
    flags.isDevelopment = isDevelopment
    flags.fragments = ["data_dir = \"\(folder)\" bind_addr = \"127.0.0.1\" node_name = \"s1\"", text]
    return try ConfigurationLoader(flags: flags).load().configuration
  }

  private func write(_ name: String, _ text: String) throws {
    let file = URL(filePath: "\(folder)/\(name)")
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    try text.write(to: file, atomically: true, encoding: .utf8)
  }

  private func exists(_ name: String) -> Bool { FileManager.default.fileExists(atPath: "\(folder)/\(name)") }

  @Test(arguments: [
    "bootstrap = true", "bootstrap_expect = 1", "bootstrap_expect = 1 retry_join = [\"127.0.0.2\"]",
    "bootstrap_expect = 3",
    "bootstrap_expect = 3 retry_join = [\"127.0.0.1\", \"127.0.0.1:8301\"]",
  ])
  func withoutOtherServersTheStateStaysAndTheErrorExplainsTheMigration(text: String) throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("raft/raft.db", "state")
    let migration = ConsulMigration(configuration: try configuration("server = true " + text), dataDirectory: folder)
    let error = #expect(throws: AgentError.self) { try migration.moveStateAside() }
    let message = error?.description ?? ""
    #expect(message.hasPrefix("\(folder)/raft/raft.db contains the state of a Consul server"))
    #expect(message.contains("`consul snapshot save FILE`") && message.contains("`consul snapshot restore FILE`"))
    #expect(exists("raft/raft.db") && !exists("raft.consul"))
  }

  @Test func developmentModeRefusesToReplaceConsul() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("raft/raft.db", "state")
    try write("serf/remote.snapshot", "alive: s2.dc1 127.0.0.2:8302\n")
    let migration = ConsulMigration(configuration: try configuration("", isDevelopment: true), dataDirectory: folder)
    #expect(throws: AgentError.self) { try migration.moveStateAside() }
    #expect(exists("raft/raft.db"))
  }

  @Test(arguments: [
    ("bootstrap_expect = 3 retry_join = [\"127.0.0.1\", \"127.0.0.2\"]", ""),
    // The first server of many datacenters, where others joined later.
    ("bootstrap_expect = 1", "alive: s1.dc1 127.0.0.1:8302\nalive: s2.dc1 127.0.0.2:8302\n"),
  ])
  func withOtherServersTheStateIsMovedAside(text: String, known: String) throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("raft/raft.db", "state")
    try write("serf/remote.snapshot", known)
    try ConsulMigration(configuration: try configuration("server = true " + text), dataDirectory: folder)
      .moveStateAside()
    #expect(exists("raft.consul/raft.db") && !exists("raft/raft.db"))
  }

  @Test(arguments: [
    "alive: s1.dc1 127.0.0.1:8302\n", "alive: s2.dc2 127.0.0.2:8302\n",
    "alive: s2.dc1 127.0.0.2:8302\nnot-alive: s2.dc1\n", "alive: s2.dc1 127.0.0.2:8302\nleave\n",
  ])
  func serversThatLeftOrAreInOtherDatacentersAreIgnored(known: String) throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try write("serf/remote.snapshot", known)
    let configuration = try configuration("server = true bootstrap_expect = 3")
    #expect(!ConsulMigration(configuration: configuration, dataDirectory: folder).hasPeers)
  }

  @Test func nodeIDTokensAndKeysAreMigrated() throws {
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let (id, key) = ("95c8badd-6ed8-19c2-33d1-cd256855c75a", "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=")
    // As Consul 1.8.7 writes them.
    try write("node-id", id)
    try write("serf/local.keyring", "[\"\(key)\"]")
    try write("acl-tokens.json", #"{"replication":"r","agent_master":"m","default":"d","agent":"a"}"#)
    let configuration = try configuration("acl { enable_token_persistence = true }")
    #expect(try NodeIdentity.load(configured: "", dataDirectory: folder) == id)
    #expect(try KeyringStore(configuration, dataDirectory: folder).primaryKey(wan: false) == key)
    let store = AgentTokenStore(configuration, dataDirectory: folder)
    var tokens = configuration.acl.tokens
    try store.load(into: &tokens)
    #expect([tokens.replication, tokens.agentRecovery, tokens.default, tokens.agent] == ["r", "m", "d", "a"])
    // For a downgrade, because Consul 1.8.7 knows the token by its old name.
    try store.keep(.user, "new")
    let text = try String(contentsOfFile: "\(folder)/acl-tokens.json", encoding: .utf8)
    #expect(text.contains(#""agent_master":"m""#) && text.contains(#""default":"new""#))
  }
}

/// Real servers that find Consul's Raft state in their data directory.
@Suite(.exclusive) struct SwappedServerTests {
  private let hosts = Loopback.addresses(3)
  private let folder: AgentFolder

  init() throws { folder = try AgentFolder() }

  private func start(_ number: Int) throws -> AgentProcess {
    try folder.start(
      "s\(number)", hosts[number - 1],
      ["server": true, "bootstrap_expect": 3, "retry_join": hosts])
  }

  /// Replaces a server's state with that of Consul.
  private func writeConsulState(_ number: Int) throws {
    let raft = "\(folder.path)/s\(number)/raft"
    try? FileManager.default.removeItem(atPath: raft)
    try FileManager.default.createDirectory(atPath: raft, withIntermediateDirectories: true)
    try folder.write("s\(number)/raft/raft.db", "state of Consul")
  }

  private func value(_ client: ConsulClient, _ key: String) async throws -> String {
    var request = APIRequest("GET", "/v1/kv/\(key)")
    request.add("raw")
    request.add("stale")
    return String(decoding: try await client.perform(request).body, as: UTF8.self)
  }

  @Test(.timeLimit(.minutes(3))) func migratedServerKeepsItsIDAndReplicatesTheState() async throws {
    var processes: [AgentProcess] = []
    for number in 1...3 { processes.append(try start(number)) }
    let first = try AgentFolder.client(hosts[0])
    let third = try AgentFolder.client(hosts[2])
    defer {
      Task {
        await first.shutdown()
        await third.shutdown()
      }
    }
    _ = try await folder.until { try await first.perform(APIRequest("PUT", "/v1/kv/a", body: Array("before".utf8))) }
    let id = try String(contentsOfFile: "\(folder.path)/s3/node-id", encoding: .utf8)
    folder.stop(processes[2])
    try writeConsulState(3)
    _ = try start(3)
    _ = try await folder.until { try await value(third, "a") == "before" ? true : nil }
    _ = try await folder.until { try await first.perform(APIRequest("PUT", "/v1/kv/b", body: Array("after".utf8))) }
    _ = try await folder.until { try await value(third, "b") == "after" ? true : nil }
    #expect(try String(contentsOfFile: "\(folder.path)/s3/node-id", encoding: .utf8) == id)
    let aside = try String(contentsOfFile: "\(folder.path)/s3/raft.consul/raft.db", encoding: .utf8)
    #expect(aside == "state of Consul")
  }

  @Test(.timeLimit(.minutes(3))) func serversWithConsulStateDoNotBootstrapAnEmptyDatacenter() async throws {
    for number in 1...3 {
      try writeConsulState(number)
      _ = try start(number)
    }
    for number in 1...3 {
      _ = try await folder.until { () -> Bool? in
        let log = try String(contentsOfFile: "\(folder.path)/s\(number).log", encoding: .utf8)
        return log.contains("already belongs to a cluster, waiting") ? true : nil
      }
    }
    let client = try AgentFolder.client(hosts[0])
    defer { Task { await client.shutdown() } }
    let leader = try await folder.until {
      try await client.perform(APIRequest("GET", "/v1/status/leader")).json().string
    }
    #expect(leader.isEmpty)
  }
}
