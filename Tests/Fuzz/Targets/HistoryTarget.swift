import Model
import ProconsulSubjectTestSupport

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulStore
@testable import ProconsulSubjects

/// The file with the history of keys: what a start takes from it can be served, and written and read again. An input that
/// begins with an odd byte gets its checksums corrected, so that changes come further than those.
struct HistoryTarget: FuzzTarget {
  let name = "history"
  private static let index: UInt64 = 6
  private static let rules = [RetentionRule(), RetentionRule(prefix: "k/1")]

  private final class BytesFile: DiskFile {
    let bytes: [UInt8]

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    func size() -> UInt64 { UInt64(bytes.count) }
    func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) {}
    func synchronize() {}
    func close() {}

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: UInt64) -> Int {
      let piece = bytes.dropFirst(Int(offset)).prefix(buffer.count)
      buffer.copyBytes(from: piece)
      return piece.count
    }
  }

  var corpus: [[UInt8]] {
    let store = StateStore()
    store.write { $0.tables.keepHistory(of: KeptChange.self, Self.rules) }
    for index in 1...Self.index {
      var entry = KVEntry()
      entry.key = "k/\(index % 2)"
      entry.flags = index
      store.apply(index: index, .kvs(KVSRequest(op: index == 4 ? .delete : .set, entry: entry)))
    }
    let file = Self.file(of: store.current.tables.keyHistory)
    return [[0] + file, [1] + file]
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    guard let kind = input.first else { return .refused("empty") }
    let bytes = Array(input.dropFirst())
    let history: KeyHistory
    do {
      history = try Self.history(in: kind % 2 == 0 ? bytes : Self.withChecksums(bytes))
    } catch {
      return .refused(by: error)
    }
    let changes = history.logs.map(\.changes)
    for indexes in changes.map({ $0.map(\.value.change.index) }) where indexes != indexes.sorted() {
      throw BrokenPromise(what: "the changes are out of order: \(indexes)")
    }
    _ = history.hasExpiring(now: Timestamp(unixSeconds: 1_800_000_000))
    guard (try? Self.history(in: Self.file(of: history)))?.logs.map(\.changes) == changes else {
      throw BrokenPromise(what: "what was read cannot be written and read again")
    }
    return .accepted("\(changes.map { min($0.count, 8) })")
  }

  private static func history(in bytes: [UInt8]) throws -> KeyHistory {
    var tables = StateSnapshot().tables
    tables.keyHistory = KeyHistory(
      try HistoryFrame<KeptChange>.read(BytesFile(bytes), upTo: index)[.default] ?? [], snapshotIndex: index)
    tables.keepHistory(of: KeptChange.self, rules)
    return tables.keyHistory
  }

  private static func file(of history: KeyHistory) -> [UInt8] {
    var bytes: [UInt8] = []
    try? HistoryFrame.write(history, of: .default, through: index) { bytes += $0 }
    return bytes
  }

  private static func withChecksums(_ file: [UInt8]) -> [UInt8] {
    var rest = file[...]
    var corrected: [UInt8] = []
    while rest.count >= 8 {
      let body = rest.dropFirst(8).prefix(rest.prefix(4).reduce(0) { $0 << 8 | Int($1) })
      let header = UInt64(body.count) << 32 | UInt64(body.withUnsafeBytes { CRC32C.of($0) })
      corrected += withUnsafeBytes(of: header.bigEndian, Array.init) + body
      rest = rest.dropFirst(8 + body.count)
    }
    return corrected
  }
}
