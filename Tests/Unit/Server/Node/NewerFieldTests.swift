import Model
import NIOCore
import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulServerTestSupport
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Fields of newer releases are refused wherever the record would be stored without them.
@Suite(.exclusive) struct NewerFieldTests {
  private static func packed(_ json: String) throws -> [UInt8] {
    var writer = MessagePackWriter()
    try Dynamic(json: Array(json.utf8)).encode(&writer)
    return writer.bytes
  }

  private static func registration(ports: String = #"[{"Name": "http", "Port": 80}]"#) throws -> [UInt8] {
    try packed(
      #"""
      {"Datacenter": "dc1", "Node": "n", "Address": "192.0.2.1", "Service": {"ID": "w", "Service": "w", "FuturePorts": \#(ports)}}
      """#)
  }

  private static let route = #"{"Name": "r", "Rules": [{"Matches": [{"Headers": [{"Name": "a", "Negate": true}]}]}]}"#
  private static let ports = UnknownField("FuturePorts", of: "structs.NodeService")
  private static let invert = UnknownField("Negate", of: "structs.HTTPHeaderMatch")

  private static func wrapped(_ parts: [UInt8]...) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.binary(Array(parts.joined()))
    return writer.bytes
  }

  private static func routeRequest() throws -> [UInt8] {
    try wrapped(packed(#""http-route""#), packed(#"{"Op": "upsert", "Entry": \#(route)}"#))
  }

  private static func state(_ record: [UInt8]) throws -> [UInt8] { try packed(#"{"LastIndex": 1}"#) + record }

  @Test func aCommandWithThemBelongsToAnotherRelease() throws {
    #expect(throws: CommandError.unknownField(Self.ports)) { try Command(decoding: [0] + Self.registration()) }
    #expect(throws: CommandError.unknownField(Self.ports)) { try Command(decoding: [0x80] + Self.registration()) }
    #expect(throws: CommandError.unknownField(Self.invert)) { try Command(decoding: [22] + Self.routeRequest()) }
    #expect(CommandError.unknownField(Self.ports).isOfAnotherRelease)
    #expect(throws: Never.self) { try Command(decoding: [0] + Self.registration(ports: "null")) }
    #expect(throws: Never.self) { try Command(decoding: [0x86] + Self.packed(#"[{"Node": "n", "New": 1}]"#)) }
  }

  @Test func anArchiveWithThemChangesNothing() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    try await server.put("a", "kept")
    for (record, field) in [(try [0] + Self.registration(), Self.ports), (try [22] + Self.routeRequest(), Self.invert)]
    {
      let archive = try Self.archive(Self.state(record))
      let error = await #expect(throws: ServerError.self) { try await server.restore(archive) }
      #expect(error?.description.contains(field.description) == true)
      #expect(server.value("a") == "kept")
    }
    try await server.restore(Self.archive(Self.state([0] + Self.registration(ports: "null"))))
    #expect(server.node.store.current.service("w", node: "n") != nil)
  }

  private static func archive(_ state: [UInt8]) throws -> [UInt8] {
    let metadata = SnapshotArchiveMetadata(
      index: 1, term: 1, servers: [], configurationIndex: 1, size: Int64(state.count), milliseconds: 0)
    let content = SpoolFile(state)
    let writer = try SnapshotArchiveWriter(metadata, modified: 0) { try content.read(into: $0) }
    var archive: [UInt8] = []
    while let piece = try writer.next() { archive += piece }
    return archive
  }

  @Test func aStoredSnapshotWithThemOpensOnlyIfTheFirstReleaseMayHaveStoredIt() throws {
    let state = try Self.state([0] + Self.registration())
    let log = LogLines()
    #expect(try RestoredState(stored: SpoolFile(state), logger: log.logger).snapshot.service("w", node: "n") != nil)
    #expect(log.lines.count == 1 && log.lines[0].contains("Ports"))
    let history = try [SnapshotRecord.index] + Self.packed(#"{"Key": "kv-history-id", "Value": 7}"#)
    for ending in [RestoredState.ending(sentByConsulIn: 2), DataFormat.newest.snapshotStamp, history] {
      #expect(throws: SnapshotError.unknownField(Self.ports)) {
        try RestoredState(stored: SpoolFile(state + ending), logger: log.logger)
      }
    }
  }

  @Test func aLaterFormatIsRefusedBeforeItsRecordsAreRead() async throws {
    let later = DataFormat(DataFormat.newest.number + 1)
    let refusal = try #require(later.refusal(of: "the snapshot"))
    let state = try Self.state(later.snapshotStamp + [0, 0xC1])
    #expect(throws: SnapshotError.newerFormat(refusal)) {
      try RestoredState(stored: SpoolFile(state), logger: LogLines().logger)
    }
    let server = try await LoneServer(build: Release.build)
    defer { server.node.shutdown() }
    let error = await #expect(throws: ServerError.self) { try await server.restore(Self.archive(state)) }
    #expect(error?.description.contains(refusal) == true && server.value("started") == "yes")
    let stop = #expect(throws: CommandError.self) { try Command(decoding: Command(FormatRaise(to: later)).encode()) }
    #expect(stop?.isOfAnotherRelease == true)
  }

  @Test func aWriteWithThemIsRefused() async throws {
    let server = try await TestServer()
    try await eventually { server.node.isLeader }
    #expect(try await server.problem("Catalog.Register", Self.registration()).contains(Self.ports.description))
    #expect(try await server.problem("ConfigEntry.Apply", Self.routeRequest()).contains(Self.invert.description))
    #expect(server.node.store.current.service("w", node: "n") == nil)
    #expect(try await server.problem("Catalog.Register", Self.registration(ports: "[]")) == "")
    await server.stop()
  }

  @Test func configEntriesWithThemAreNotTakenFromAnAnswer() throws {
    let kind = try Self.packed(#""http-route""#)
    let all = try Self.wrapped([1], kind, Self.packed(Self.route), Self.packed("{}"))
    #expect(throws: MessagePackError.unknownField(Self.invert)) { try IndexedGenericConfigEntries(messagePack: all) }
    let ofKind = try Self.wrapped([1], kind, Self.packed(#"{"Entries": [\#(Self.route)]}"#))
    #expect(throws: MessagePackError.unknownField(Self.invert)) { try IndexedConfigEntries(messagePack: ofKind) }
  }

  // MARK: The release that this one stands in for

  private static let commands: [UInt8: String] = [
    0: "RegisterRequest", 1: "DeregisterRequest", 2: "KVSRequest", 3: "SessionRequest", 5: "TombstoneRequest",
    7: "PreparedQueryRequest", 8: "TxnRequest", 9: "AutopilotSetConfigRequest", 11: "ACLTokenBootstrapRequest",
    12: "IntentionRequest", 13: "CARequest", 17: "ACLTokenBatchSetRequest", 18: "ACLTokenBatchDeleteRequest",
    19: "ACLPolicyBatchSetRequest", 20: "ACLPolicyBatchDeleteRequest", 23: "ACLRoleBatchSetRequest",
    24: "ACLRoleBatchDeleteRequest", 25: "ACLBindingRuleBatchSetRequest", 26: "ACLBindingRuleBatchDeleteRequest",
    27: "ACLAuthMethodBatchSetRequest", 28: "ACLAuthMethodBatchDeleteRequest", 30: "FederationStateRequest",
    31: "SystemMetadataRequest", 43: "state.ServiceVirtualIP",
  ]

  @Test(.needsRecordings)
  func everyFieldOfConsulsCommandsIsKnown() throws {
    let structs = try ConsulStructs()
    for (type, name) in Self.commands {
      #expect(throws: Never.self, "\(name)") { try Command(decoding: [type] + structs.filled(name)) }
    }
    for kind in structs.configEntryKinds {
      #expect(throws: Never.self, "\(kind)") { try Command(decoding: [22] + structs.filledRequest(kind: kind)) }
    }
  }

  @Test(.needsRecordings)
  func everyFieldOfConsulsCallsIsKnown() async throws {
    let structs = try ConsulStructs()
    let server = try await TestServer(holdTimeout: .zero)
    try await eventually { server.node.isLeader }
    for (method, type) in structs.arguments where server.methods.has(method) {
      // The datacenter "x" does not exist, so the call ends after its argument was read.
      let problem = await server.problem(method, structs.filled(type))
      #expect(!problem.contains("unknown field"), "\(method): \(problem)")
    }
    await server.stop()
  }
}

extension TestServer {
  /// The error of a call; "" if there is none.
  fileprivate func problem(_ method: String, _ argument: [UInt8]) async -> String {
    do {
      _ = try await client.call(method, argument, to: address, on: loop)
      return ""
    } catch {
      return "\(error)"
    }
  }
}
