import Model
import ProconsulKernel
import ProconsulSnapshotArchive

extension SnapshotCommands {
  static var decode: Command {
    Command(
      usage: "Usage: consul snapshot decode [options] FILE",
      about: """
        Prints the records of a snapshot file, one JSON object per line: {"Data": …, "Type": "KVS"}.

            $ consul snapshot decode backup.snap

        The first line is the header of the snapshot. Records outside the default namespace also have a "Namespace"
        field.
        """,
      flags: [AgeFlags.identityFile.any]
    ) { invocation in
      let file = SnapshotFile(try file(invocation), try AgeFlags.keys(invocation).decryptor())
      let console = invocation.console
      do {
        // Verify the file before printing anything.
        let metadata = try file.read { _ in }
        console.out(line("SnapshotHeader", metadata.json))
        _ = try file.records { element in
          try show(element, in: .default, on: console)
        }
      } catch {
        throw SnapshotFile.failure(error)
      }
      return 0
    }
  }

  private static func show(_ element: SnapshotRecordReader.Element, in scope: Scope, on console: Console) throws {
    guard let type = element.type else { return }
    guard type == SnapshotRecord.namespaceContents, scope.isDefault else {
      return console.out(line(SnapshotRecordReader.name(ofType: type), try json(type, element.value), in: scope))
    }
    let contents = try NamespaceContents(messagePack: element.value)
    try contents.forEachRecord { try show($0, in: contents.scope, on: console) }
  }

  private static func line(_ type: String, _ data: String, in scope: Scope = .default) -> String {
    let namespace = scope.isDefault ? "" : #""Namespace":\#(Dynamic.string(scope.namespace).json),"#
    let partition = scope.isDefaultPartition ? "" : #""Partition":\#(Dynamic.string(scope.partition).json),"#
    return #"{"Data":\#(data),\#(namespace)\#(partition)"Type":"\#(type)"}"#
  }

  /// Records of known types are shown in API form, others as stored in the file.
  private static func json(_ type: UInt8, _ bytes: UnsafeRawBufferPointer) throws -> String {
    switch type {
    case 0: return try RegisterRequest(messagePack: bytes).json
    case 2, 5: return try KVEntry(messagePack: bytes).json
    case 3: return try Session(messagePack: bytes).json
    case 7: return try PreparedQuery(messagePack: bytes).json
    case 22: return try SnapshotValue.wrappedEntry(bytes)
    default: return try SnapshotValue.json(bytes)
    }
  }
}

extension NamespaceContents {
  func forEachRecord(_ body: (SnapshotRecordReader.Element) throws -> Void) throws {
    if scope.isDefault { return }
    var reader = SnapshotRecordReader.withoutHeader
    try records.bytes.withUnsafeBytes { try reader.consume($0, body) }
    try reader.finish(body)
  }
}
