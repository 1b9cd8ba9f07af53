import Foundation
import Model
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// Entries of the log that no server can read: an earlier release logged some, or another program did.
private enum Unusable {
  /// `{Address, Node, Service: {ID, Proxy: {Config: {a: [[[…]]]}}, Service}}`, as a leader logs it.
  static func registration(lists: Int) -> [UInt8] {
    var writer = MessagePackWriter()
    writer.mapHeader(3)
    writer.string("Address")
    writer.string("192.0.2.1")
    writer.string("Node")
    writer.string("n")
    writer.string("Service")
    writer.mapHeader(3)
    writer.string("ID")
    writer.string("web")
    writer.string("Proxy")
    writer.mapHeader(1)
    writer.string("Config")
    writer.mapHeader(1)
    writer.string("a")
    for _ in 1..<lists { writer.arrayHeader(1) }
    writer.arrayHeader(0)
    writer.string("Service")
    writer.string("web")
    return [0] + writer.bytes
  }

  static let commands: [[UInt8]] = [
    registration(lists: 125), registration(lists: 512), [], [0], [2, 0x81], [2, 0xC1], [8, 0xA1, 0x61],
    [22, 0xA1, 0x61],
  ]

  static func entries(after index: LogIndex, term: Term) -> [LogEntry] {
    var entries = commands.enumerated().map { place, data in
      LogEntry(index: index + LogIndex(place) + 1, term: term, kind: .command, data: data)
    }
    let last = index + LogIndex(entries.count) + 1
    entries.append(LogEntry(index: last, term: term, kind: .command, data: [2, 0xC0], extensions: [0xFF]))
    return entries
  }
}

@Suite(.exclusive) struct UnusableEntryTests {
  private static func applier(_ store: StateStore, _ log: LogLines = LogLines()) -> CommandApplier {
    CommandApplier(store: store, logger: log.logger, stop: { fatalError($0) }, applied: { _ in })
  }

  private static func bytes(_ store: StateStore) throws -> [UInt8] {
    var bytes: [UInt8] = []
    try store.current.write { bytes += Array($0) }
    return bytes
  }

  private static func key(_ name: String, index: LogIndex) -> LogEntry {
    var entry = KVEntry()
    entry.key = name
    return LogEntry(
      index: index, term: 1, kind: .command, data: Command.kvs(KVSRequest(op: .set, entry: entry)).encode())
  }

  @Test func everyServerPassesOverThemAlikeAndSaysSo() throws {
    var entries = [Self.key("before", index: 1)] + Unusable.entries(after: 1, term: 1)
    let last = LogIndex(entries.count)
    let refused = entries.count - 1
    let (together, oneByOne) = (StateStore(), StateStore())
    let log = LogLines()
    var results: [any Sendable] = []
    Self.applier(together, log).apply(entries[...], results: &results)
    #expect(results.count == entries.count)
    #expect(results.dropFirst().allSatisfy { if case .failed? = $0 as? CommandResult { true } else { false } })
    #expect(log.lines.count { $0.contains("log entry cannot be applied") } == refused)
    #expect(
      log.lines.first
        == "error log entry cannot be applied and is skipped by all servers index=2 "
        + "reason=command of type 0 does not decode: lists and maps nest deeper than 128 levels type=0")
    #expect(together.current.appliedIndex == last)
    // State as if they were not there, and other batches make no difference.
    let applier = Self.applier(oneByOne)
    for place in entries.indices { applier.apply(entries[place...place], results: &results) }
    #expect(try Self.bytes(together) == Self.bytes(oneByOne))
    entries.removeSubrange(1...)
    let without = StateStore()
    Self.applier(without).apply(entries[...], results: &results)
    #expect(try Self.bytes(together) == Self.bytes(without))
  }

  @Test func aServerStartsFromALogThatHoldsThem() async throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "unusable-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let first = try await LoneServer(in: folder)
    try await first.put("a", "kept")
    first.node.shutdown()

    let storage = try RaftStorage.open(dataDirectory: folder)
    let found = storage.log.recovered()
    let entries = Unusable.entries(after: found.lastIndex, term: found.lastTerm)
    try storage.log.write(LogBatch([.append(entries[...])]))
    storage.close()

    // And once more, as the entries stay in the log.
    for value in ["second", "third"] {
      let log = LogLines()
      let server = try await LoneServer(in: folder, log: log)
      #expect(server.value("a") == "kept")
      #expect(log.lines.count { $0.contains("log entry cannot be applied") } == entries.count)
      try await server.put("b", value)
      #expect(server.value("b") == value)
      #expect(server.node.store.current.service("web", node: "n") == nil)
      server.node.shutdown()
    }
  }

  @Test func aLeaderDoesNotLogWhatItsFollowersCouldNotRead() async throws {
    let server = try await LoneServer()
    defer { server.node.shutdown() }
    var request = RegisterRequest()
    request.node = "n"
    request.address = "192.0.2.1"
    request.service = NodeService()
    request.service?.service = "web"
    var value = Dynamic.null
    for _ in 0..<125 { value = .array([value]) }
    request.service?.proxy.value.config["a"] = value
    await #expect(
      throws: ServerError.rejected("command of type 0 does not decode: lists and maps nest deeper than 96 levels")
    ) { try await server.register(request) }
    request.service?.proxy.value.config["a"] = .array([])
    try await server.register(request)
    #expect(server.node.store.current.service("web", node: "n") != nil)
  }
}
