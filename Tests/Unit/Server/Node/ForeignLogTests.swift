import Foundation
import Logging
import Model
import NIOCore
import ProconsulStore
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulFederation
@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulTestSupport

/// Logs that servers of other releases wrote.
@Suite(.exclusive) struct ForeignLogTests {
  private static func key(_ name: String, index: LogIndex) -> LogEntry {
    var entry = KVEntry()
    entry.key = name
    return LogEntry(
      index: index, term: 1, kind: .command, data: Command.kvs(KVSRequest(op: .set, entry: entry)).encode())
  }

  /// Applies entries as one batch.
  ///
  /// - Returns: the reason for which the server ends, or nil where it goes on.
  private static func end(applying entries: [LogEntry], to store: StateStore) async -> String? {
    await withCheckedContinuation { continuation in
      // Nothing may run after the end of a process: the thread stays where it is.
      Thread.detachNewThread {
        let applier = CommandApplier(
          store: store, logger: LogLines().logger,
          stop: { reason in
            continuation.resume(returning: reason)
            while true { pause() }
          }, applied: { _ in })
        var results: [any Sendable] = []
        applier.apply(entries[...], results: &results)
        continuation.resume(returning: nil)
      }
    }
  }

  private static let newer =
    "A server of another release wrote it. Nothing is lost: install a release that knows it, "
    + "and start this server again on the same data directory."
  private static let enterprise =
    "It belongs to Consul Enterprise, whose servers cannot be in one cluster with this one."

  @Test(arguments: [(44, newer), (53, newer), (10, enterprise), (64, enterprise)] as [(UInt8, String)])
  func aServerEndsBeforeACommandThatItDoesNotKnow(type: UInt8, advice: String) async {
    let store = StateStore()
    let unknown = LogEntry(index: 2, term: 1, kind: .command, data: [type, 0xC0])
    let reason = await Self.end(
      applying: [Self.key("before", index: 1), unknown, Self.key("after", index: 3)], to: store)
    #expect(reason == "log entry 2 cannot be applied: unknown command type \(type). \(advice)")
    // Nobody has seen a part of the batch.
    #expect(store.current.appliedIndex == 0 && store.current.kvEntry("before").value == nil)
  }

  @Test func whatMayBeIgnoredIs() async {
    let store = StateStore()
    let unknown = LogEntry(index: 2, term: 1, kind: .command, data: [44 | Command.ignoreFlag, 0xC0])
    let reason = await Self.end(
      applying: [Self.key("before", index: 1), unknown, Self.key("after", index: 3)], to: store)
    #expect(reason == nil && store.current.appliedIndex == 3)
    #expect(store.current.kvEntry("before").value != nil && store.current.kvEntry("after").value != nil)
  }

  // MARK: Recorded

  /// What a leader sent to one of its followers, each entry once.
  private static func entries(_ name: String) throws -> [LogEntry] {
    var reader = RaftStreamReader()
    reader.append(ByteBuffer(bytes: try Recordings.connection("raft/\(name)").client.dropFirst()))
    var found: [LogIndex: LogEntry] = [:]
    while let byte = reader.byte(), let type = RaftRequestType(rawValue: byte), let body = try reader.value() {
      if case .appendEntries(let request) = try RaftRequest.decode(type, body).request {
        for entry in request.entries { found[entry.index] = entry }
      }
    }
    return found.values.sorted { $0.index < $1.index }
  }

  @Test(
    .needsRecordings,
    arguments: zip(["vote-1", "vote-2", "reelection-1"], [["dc1", "dc2"], ["dc1"], []]))
  func theLogOfAnotherLeaderIsAppliedWhole(name: String, datacenters: [String]) throws {
    let (store, log) = (StateStore(), LogLines())
    let entries = try Self.entries(name)
    var results: [any Sendable] = []
    CommandApplier(store: store, logger: log.logger, stop: { fatalError($0) }, applied: { _ in })
      .apply(entries[...], results: &results)
    #expect(log.lines.filter { $0.contains("cannot be applied") } == [])
    let commands = entries.filter { $0.kind == .command }
    #expect(!commands.isEmpty && commands.count == results.count)
    for (entry, result) in zip(commands, results) where entry.data.first == 30 || entry.data.first == 31 {
      let outcome = try #require(result as? CommandResult)
      #expect(outcome == .bool(true), "entry \(entry.index)")
    }
    #expect(store.current.federationStates().value.map(\.value.datacenter) == datacenters)
    #expect(store.current.systemMetadata("server-management-token") != nil)
  }
}
