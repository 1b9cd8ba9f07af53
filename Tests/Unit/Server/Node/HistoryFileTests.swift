import Foundation
import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulSubjectAPI
@testable import ProconsulSubjects
@testable import ProconsulTestSupport

@Suite final class HistoryFileTests {
  private let folder = FileManager.default.temporaryDirectory.path + "/history-\(UUID().uuidString)"
  private let log = LogLines()
  private let store = StateStore()
  private let file: AttachmentFile
  private let keeper: any ServerTask
  private let rules = [RetentionRule(), RetentionRule(prefix: "k/1")]
  private let request = InstallSnapshotRequest(
    term: 1, lastLogIndex: 2000, lastLogTerm: 1, configuration: RaftConfiguration(), configurationIndex: 1, size: 3)

  /// 2,000 changes of ten keys.
  init() throws {
    file = AttachmentFile(try #require(KeyHistorySubject.snapshotAttachment), dataDirectory: folder, logger: log.logger)
    try FileManager.default.createDirectory(atPath: folder + "/raft", withIntermediateDirectories: true)
    var settings = Components()
    HistorySettings(rules: rules).add(to: &settings)
    keeper = try #require(
      KeyHistorySubject.serverTasks(ServerTaskContext(store: store, settings: settings, attachment: file)).first)
    for index in UInt64(1)...2000 {
      var entry = KVEntry()
      entry.key = "k/\(index % 10)"
      entry.flags = index
      store.apply(index: index, .kvs(KVSRequest(op: .set, entry: entry)))
    }
    keeper.applied(through: 2000)
    keeper.snapshotWritten()
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private var url: URL { URL(fileURLWithPath: folder + "/raft/kv-history") }

  @Test func aSnapshotGetsTheChangesUpToItsIndex() {
    let expected = store.current.tables.keyHistory.logs.map { $0.changes.filter { $0.value.change.index <= 1500 } }
    #expect(file.load(upTo: 1500).map(\.changes) == expected)
    #expect(expected.map(\.count) == [1500, 150])
  }

  @Test func aFileThatEndsBeforeTheSnapshotWouldLeaveAGapAndIsNotUsed() {
    var tables = StateSnapshot().tables
    tables.keyHistory = KeyHistory(file.load(upTo: 2001), snapshotIndex: 2001)
    tables.keepHistory(of: KeptChange.self, rules)
    let history = tables.keyHistory
    #expect(history.logs.map(\.oldestIndex) == [2001, 2001] && history.size == 0)
  }

  @Test(arguments: [0.0, 0.00001, 0.3, 0.9, 0.99999]) func aDamagedFileIsReportedAndNotUsed(at share: Double) throws {
    var bytes = try Data(contentsOf: url)
    let place = Int(Double(bytes.count) * share)
    try bytes.prefix(place).write(to: url)
    #expect(file.load(upTo: 2000).isEmpty)
    bytes[place] ^= 0x40
    try bytes.write(to: url)
    #expect(file.load(upTo: 2000).isEmpty)
    #expect(log.lines.count { $0.contains("cannot read the history") } == 2)
  }

  @Test(arguments: [(Release.build, true), ("1.21.4:abc", false), ("1.21.4:\(Release.buildMarker)-0.2.0", false)])
  func itGoesWithASnapshotOnlyToServersThatTakeItOff(build: String, isAttached: Bool) throws {
    let members = MemberTable(datacenter: "dc1")
    members.put(.server("s1", tags: ["build": build]))

    let transfer = AttachmentTransfer(file, members: members)
    let sent = transfer.toSend(request, SpoolFile([1, 2, 3]), to: "id-s1", at: "10.0.0.1:8300")
    #expect((sent.request != request) == isAttached)
    try FileManager.default.removeItem(at: url)
    let stored = transfer.toStore(.installSnapshot(sent.request), sent.content)
    var snapshot: [UInt8] = [0, 0, 0, 0]
    #expect(try snapshot.withUnsafeMutableBytes { try stored.content?.read(into: $0) } == 3)
    #expect(stored.request == .installSnapshot(request) && snapshot == [1, 2, 3, 0])
    #expect(file.load(upTo: 2000).first?.changes.count == (isAttached ? 2000 : nil))
  }

  @Test(arguments: [("10.0.0.1:8300", true), ("10.0.0.2:8300", false)])
  func itGoesToAServerThatHasReturnedWithANewID(address: String, isAttached: Bool) {
    let members = MemberTable(datacenter: "dc1")
    members.put(.server("s1", tags: ["build": Release.build]))
    let sent = AttachmentTransfer(file, members: members).toSend(
      request, SpoolFile([1, 2, 3]), to: "former", at: address)
    #expect((sent.request.attachmentSize > 0) == isAttached)
  }

  @Test func aLaggingServerKeepsTheLeadersFileUntilItHasCaughtUp() throws {
    let received = Array(try Data(contentsOf: url)) + [0]
    file.replace(forSnapshotAt: 2500) { append in try append(received) }
    keeper.snapshotWritten()
    #expect(Array(try Data(contentsOf: url)) == received)
    keeper.applied(through: 2500)
    keeper.snapshotWritten()
    #expect(file.load(upTo: 2500).first?.changes.count == 2000)
  }
}

extension AttachmentFile {
  fileprivate func load(upTo index: UInt64) -> [ChangeLog<KeptChange>] {
    read { try HistoryFrame<KeptChange>.read($0, upTo: index) }?[.default] ?? []
  }
}
