package import Model
import ProconsulRaft

/// One piece of the history file: its length and CRC-32C in four bytes each, big-endian, and this record in MessagePack.
package struct HistoryFrame<Change: LoggedChange>: Record {
  private static var currentVersion: Int { 1 }
  private static var headerSize: Int { 8 }
  /// A frame ends once its values have this many bytes, or it has `changesMax` changes.
  private static var valueBytes: Int { 1 << 20 }
  private static var changesMax: Int { 1024 }

  var version = 0
  /// The file has every change up to this index of the Raft log.
  var through: UInt64 = 0
  /// The position of its `ChangeLog` in the history.
  var log = 0
  var scope = Scope.default
  var prefix = ""
  /// The index after which the log is complete. It lies after all gaps, since release 0.4.0 does not know about gaps.
  var oldestIndex: UInt64 = 0
  /// The index at which the log begins for the keys outside `gaps`. This field and `gaps` are set only in the first
  /// frame of a log that has gaps.
  var beginning: UInt64 = 0
  var gaps: [HistoryGap] = []
  var changes: [Row<Change>] = []
  /// Whether this is the last frame of its namespace.
  var isLast = false

  package init() {}

  package static var schema: Schema<Self> { Change.frameSchema }

  static func describe() -> Schema<Self> {
    Schema("HistoryFrame") {
      $0.field("Version", \.version)
      $0.field("Through", \.through)
      $0.field("Log", \.log)
      $0.scope(\.scope, .omitEmptyOnWire)
      $0.field("Prefix", \.prefix)
      $0.field("OldestIndex", \.oldestIndex)
      $0.field("Beginning", \.beginning, .omitEmptyOnWire)
      $0.field("Gaps", \.gaps, .omitEmptyOnWire)
      $0.field("Changes", \.changes)
      $0.field("Last", \.isLast)
    }
  }

  static func write(
    _ history: History<Change>, of scope: Scope, through index: UInt64, to append: ([UInt8]) throws -> Void
  ) throws {
    for (position, log) in history.logs.enumerated() {
      var frame = HistoryFrame()
      frame.version = currentVersion
      frame.through = index
      frame.log = position
      frame.scope = scope
      frame.prefix = log.rule.prefix
      frame.oldestIndex = log.oldestIndex(of: log.keys)
      frame.beginning = log.gaps.isEmpty ? 0 : log.oldestIndex
      frame.gaps = log.gaps
      var bytes = 0
      for row in log.changes {
        frame.changes.append(row)
        bytes += row.value.size
        guard bytes >= valueBytes || frame.changes.count == changesMax else { continue }
        try append(frame.framed)
        frame.changes = []
        frame.beginning = 0
        frame.gaps = []
        bytes = 0
      }
      frame.isLast = position == history.logs.count - 1
      try append(frame.framed)
    }
  }

  private var framed: [UInt8] {
    let body = messagePack
    let header = UInt64(body.count) << 32 | UInt64(body.withUnsafeBytes { CRC32C.of($0) })
    return withUnsafeBytes(of: header.bigEndian, Array.init) + body
  }

  /// Reads the changes of each namespace up to an index. Returns no changes if the file ends before that index.
  static func read(_ file: any DiskFile, upTo index: UInt64) throws -> [Scope: [ChangeLog<Change>]] {
    let size = try file.size()
    var offset: UInt64 = 0
    var all: [Scope: [ChangeLog<Change>]] = [:]
    repeat {
      guard let (scope, logs) = try readNamespace(file, at: &offset, size: size, upTo: index) else { return [:] }
      all[scope] = logs
    } while offset < size
    return all
  }

  private static func readNamespace(_ file: any DiskFile, at offset: inout UInt64, size: UInt64, upTo index: UInt64)
    throws -> (Scope, [ChangeLog<Change>])?
  {
    var logs: [ChangeLog<Change>] = []
    var newest = (log: 0, index: UInt64(0))
    while true {
      let frame = try HistoryFrame(file, at: &offset, size: size)
      guard frame.through >= index else { return nil }
      if frame.log == logs.count {
        let rule = RetentionRule(prefix: frame.prefix, sizeLimit: .max)
        var log = ChangeLog<Change>(
          rule, oldestIndex: min(frame.gaps.isEmpty ? frame.oldestIndex : frame.beginning, index))
        log.gaps = frame.gaps.map { HistoryGap(name: $0.name, isPrefix: $0.isPrefix, through: min($0.through, index)) }
        logs.append(log)
      }
      guard frame.log == logs.indices.last else {
        throw StateMachineError("a frame is missing before byte \(offset)")
      }
      if frame.log != newest.log { newest = (frame.log, 0) }
      for row in frame.changes where row.value.index <= index {
        guard row.value.index >= newest.index else {
          throw StateMachineError("changes are out of order before byte \(offset)")
        }
        newest.index = row.value.index
        logs[frame.log].append(row)
      }
      if frame.isLast { return (frame.scope, logs) }
    }
  }
}

extension HistoryFrame {
  private init(_ file: any DiskFile, at offset: inout UInt64, size: UInt64) throws {
    let damage = StateMachineError("the file is damaged at byte \(offset)")
    let header = try file.read(Self.headerSize, at: offset).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    let start = offset + UInt64(Self.headerSize)
    offset = start + header >> 32
    guard offset <= size else { throw damage }
    let body = try file.read(Int(header >> 32), at: start)
    self = try body.withUnsafeBytes { bytes in
      guard CRC32C.of(bytes) == UInt32(truncatingIfNeeded: header) else { throw damage }
      var reader = MessagePackReader(bytes)
      return try HistoryFrame(from: &reader)
    }
    guard version == Self.currentVersion else { throw StateMachineError("the file has the unknown version \(version)") }
  }
}
