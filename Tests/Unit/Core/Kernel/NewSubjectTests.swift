import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore
import Synchronization
import Testing

// A subject that the kernel has never heard of: the example of docs/internals/how-to-add.md.

private struct Note: Record {
  var name = ""
  var text = ""

  static let schema = Schema<Note>("Note") {
    $0.field("Name", \.name)
    $0.field("Text", \.text)
  }
}

private let notes = TableKey<Row<Note>>(primary: { .of($0.value.name) })
private let noteTopic = WatchTopic { old, new, name, _ in old[notes][.of(name)] !== new[notes][.of(name)] }

private struct MissingName: Error, CustomStringConvertible {
  let description = "a note needs a name"
}

extension Note: RecordCommand {
  static let commandType = CommandType(60, feature: LogFeature(name: "a note", consul: nil))

  func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    if name.isEmpty { throw MissingName() }
    transaction.store(self)
    return .done
  }

  func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] { [RequiredPermission(.operatorWrite)] }
}

extension StateTransaction {
  fileprivate mutating func store(_ note: Note) {
    tables[notes].put(Row(note), owner: owner)
    bumpIndex("notes")
    notifyWatchers(of: .part(noteTopic, name: note.name))
  }
}

private let section = SnapshotSection(60, of: Note.self, feature: Note.commandType.feature, indexes: ["notes"]) {
  tables, writer in
  try writer.add(rows: tables[notes].rows.values)
} restore: { note, transaction in
  transaction.store(note)
}

@Suite struct NewSubjectTests {
  private let store = StateStore()
  private let command = Command(Note(name: "a", text: "first"))

  private func text(_ name: String, in state: StateSnapshot) -> String? { state.tables[notes][.of(name)]?.value.text }

  private func bytes(of state: StateSnapshot, _ format: SnapshotFormat) throws -> [UInt8] {
    var bytes: [UInt8] = []
    try state.write(format) { bytes += $0 }
    return bytes
  }

  private func restore(_ bytes: [UInt8], _ format: SnapshotFormat) throws -> RestoredState {
    var decoder = SnapshotDecoder(format)
    for byte in bytes { try [byte].withUnsafeBytes { try decoder.consume($0) } }
    return try decoder.finish()
  }

  @Test func itsCommandIsDecodedOnlyWhereItIsRegistered() throws {
    let table = CommandTable([Note.self])
    let logged = try LoggableCommand(command, format: .newest, in: table).bytes
    #expect(try table.decode(logged) == command)
    #expect(throws: CommandError.unknownCommand(type: 60)) { try CommandTable([]).decode(logged) }
  }

  @Test(arguments: [("1.21.4:abcdef01", false), ("1.21.4:proconsul-0.4.3", false), ("1.21.4:proconsul-0.5.0", true)])
  func itsCommandWaitsForServersThatKnowIt(build: String, isKnown: Bool) throws {
    let software = try #require(ServerSoftware(build: build))
    #expect(command.features.allSatisfy { $0.isKnown(to: software) } == isKnown)
  }

  @Test func itsErrorReachesTheWriter() {
    #expect(store.apply(index: 1, Command(Note())) == .failed("a note needs a name"))
  }

  @Test func earlierVersionsOfItsTableDoNotChange() {
    let empty = store.current
    store.apply(index: 1, command)
    let first = store.current
    store.apply(index: 2, Command(Note(name: "a", text: "second")))
    #expect([empty, first, store.current].map { text("a", in: $0) } == [nil, "first", "second"])
  }

  @Test func aFailedAttemptLeavesItsTableAsItWas() {
    store.write { transaction in
      transaction.store(Note(name: "a", text: "first"))
      try? transaction.attempt { transaction in
        transaction.store(Note(name: "a", text: "second"))
        throw MissingName()
      }
    }
    #expect(text("a", in: store.current) == "first")
  }

  @Test func onlyWatchesOfTheChangedRowWake() {
    let woken = Mutex<[String]>([])
    let before = store.current
    for name in ["a", "b"] {
      _ = store.register([.part(noteTopic, name: name)], seen: before) { _ in woken.withLock { $0.append(name) } }
    }
    store.apply(index: 1, command)
    #expect(woken.withLock { $0 } == ["a"])
    #expect(store.register([.part(noteTopic, name: "a")], seen: before) { _ in } == nil)
  }

  @Test func itsRecordsPassThroughAServerThatDoesNotKnowThem() throws {
    store.apply(index: 7, command)
    let format = SnapshotFormat([section])
    let written = try bytes(of: store.current, format)
    #expect(try restore(written, format).lastIndex == 7)

    let other = SnapshotFormat([])
    let passedOn = try bytes(of: restore(written, other).snapshot, other)
    #expect(try text("a", in: restore(passedOn, format).snapshot) == "first")
  }
}
