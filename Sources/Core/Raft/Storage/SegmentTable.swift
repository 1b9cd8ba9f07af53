/// Maps entries to segments and offsets.
struct SegmentTable: Sendable {
  /// Oldest first; writes go to the last one.
  var segments: [Segment] = []
  var log = RecoveredLog()
  /// The newest segment in which damage was found since the log was opened.
  var damage: (sequence: UInt64, error: StorageError)?

  enum Change: Sendable {
    case append(index: LogIndex, term: Term, offset: Int, configuration: [UInt8]?)
    case jump(next: LogIndex, previousTerm: Term)
  }

  mutating func apply(_ change: Change) {
    switch change {
    case .append(let index, let term, let offset, let configuration):
      log.append(index: index, term: term, configuration: configuration)
      segments[segments.count - 1].note(index: index, offset: offset)
    case .jump(let next, let previousTerm):
      let restarts = log.jump(next: next, previousTerm: previousTerm)
      for position in segments.indices {
        if restarts { segments[position].clear() } else { segments[position].truncate(from: next) }
      }
    }
  }

  mutating func finishBatch(end: Int) { segments[segments.count - 1].writeOffset = end }

  /// Removes the oldest segment from the table if it has no entries after `index`, and is not the last one in use.
  /// - Returns: the path of its file.
  mutating func takeObsolete(through index: LogIndex) -> String? {
    guard let oldest = segments.first, segments.dropFirst().contains(where: \.isUsed) else { return nil }
    if let live = oldest.live, live.upperBound > index { return nil }
    segments.removeFirst()
    if let live = segments.first(where: { $0.live != nil })?.live, live.lowerBound > log.baseIndex + 1 {
      log.compact(before: live.lowerBound)
    }
    return oldest.path
  }

  struct Stretch {
    var sequence: UInt64
    var file: any DiskFile
    var path: String
    var salt: UInt64
    var offset: Int
    /// Where the written data ends.
    var end: Int
    /// Indexes of the record at `offset` and of the last one that can be read sequentially from there.
    var first: LogIndex
    var last: LogIndex
  }

  /// Where to read `index` and some of the entries after it.
  func stretch(from index: LogIndex, through last: LogIndex) -> Stretch? {
    guard let segment = segments.last(where: { $0.live?.contains(index) == true }), let live = segment.live,
      let position = segment.marks.lastIndex(where: { $0.index <= index })
    else { return nil }
    let mark = segment.marks[position]
    // The next mark may come after voided records: read only up to it.
    let limit = position + 1 < segment.marks.count ? segment.marks[position + 1].index - 1 : live.upperBound
    return Stretch(
      sequence: segment.sequence, file: segment.file, path: segment.path, salt: segment.salt, offset: mark.offset,
      end: segment.writeOffset,
      first: mark.index, last: min(limit, last))
  }
}

extension RecoveredLog {
  /// Drops entries before `first`.
  mutating func compact(before first: LogIndex) {
    guard first > baseIndex + 1, first <= lastIndex + 1 else { return }
    let base = first - 1
    baseTerm = terms.last { $0.first <= base }?.term ?? baseTerm
    baseIndex = base
    while terms.count > 1, terms[1].first <= first { terms.removeFirst() }
    if let run = terms.first, run.first < first { terms[0].first = first }
    if isEmpty { terms.removeAll() }
    configurations.removeAll { $0.index <= base }
  }
}

/// The in-memory index of one log file.
struct Segment: Sendable {
  /// A position to start reading from: the record of entry `index` is at `offset`.
  struct Mark: Sendable {
    var index: LogIndex
    var offset: Int
  }

  let sequence: UInt64
  let size: Int
  let salt: UInt64
  let path: String
  let file: any DiskFile
  var writeOffset = LogSegment.recordsStart
  /// Entries in this file that are part of the log.
  private(set) var live: ClosedRange<LogIndex>?
  private(set) var marks: [Mark] = []
  private var markNext = true

  /// Bytes between marks: the most to skip to find an entry.
  private static let markDistance = 32 << 10

  init(header: LogSegment.Header, path: String, file: any DiskFile) {
    sequence = header.sequence
    size = Int(clamping: header.size)
    salt = header.salt
    self.path = path
    self.file = file
  }

  var isUsed: Bool { writeOffset > LogSegment.recordsStart }

  /// The first batch begins with a `resume` record, also if it replaces a torn one.
  func hasRoom(_ count: Int) -> Bool { count + (isUsed ? 0 : LogRecord.headerBytes) <= size - writeOffset }

  mutating func note(index: LogIndex, offset: Int) {
    live = (live?.lowerBound ?? index)...index
    if let mark = marks.last, !markNext, offset - mark.offset < Self.markDistance { return }
    marks.append(Mark(index: index, offset: offset))
    markNext = false
  }

  mutating func truncate(from index: LogIndex) {
    markNext = true
    guard let range = live, range.upperBound >= index else { return }
    live = range.lowerBound < index ? range.lowerBound...(index - 1) : nil
    while let mark = marks.last, mark.index >= index { marks.removeLast() }
  }

  mutating func clear() {
    markNext = true
    live = nil
    marks = []
  }
}

/// Reads consecutive records of a segment through a small window.
struct SegmentReader {
  private let stretch: SegmentTable.Stretch
  private var window: [UInt8] = []
  private var windowStart: Int
  private(set) var offset: Int

  private static let windowBytes = 64 << 10

  init(_ stretch: SegmentTable.Stretch) {
    self.stretch = stretch
    windowStart = stretch.offset
    offset = stretch.offset
  }

  init(_ segment: Segment, file: any DiskFile, from offset: Int) {
    self.init(
      SegmentTable.Stretch(
        sequence: segment.sequence, file: file, path: segment.path, salt: segment.salt, offset: offset,
        end: segment.writeOffset, first: 0, last: .max))
  }

  /// The entry with this index; indexes must not decrease between calls.
  mutating func next(index: LogIndex) throws(StorageError) -> LogEntry {
    while true {
      let parsed = try nextRecord()
      guard !parsed.isControl, parsed.index >= index else { continue }
      let entry = window.withUnsafeBytes { LogRecord.entry(parsed, in: $0, origin: windowStart) }
      guard let entry, entry.index == index else { throw damaged }
      return entry
    }
  }

  mutating func nextRecord() throws(StorageError) -> LogRecord.Parsed {
    try fill(LogRecord.headerBytes)
    let length = window.withUnsafeBytes { Int($0.littleEndian(at: offset - windowStart, as: UInt32.self)) }
    guard length >= LogRecord.headerBytes, length <= stretch.end - offset else { throw damaged }
    try fill(length)
    let parsed = window.withUnsafeBytes {
      LogRecord.parse($0, at: offset - windowStart, origin: windowStart, salt: stretch.salt)
    }
    guard let parsed else { throw damaged }
    offset = parsed.next
    return parsed
  }

  private var damaged: StorageError {
    .corrupt(file: stretch.path, offset: UInt64(offset), reason: "a record's checksum does not match")
  }

  /// Loads `count` bytes from `offset` on into the window.
  private mutating func fill(_ count: Int) throws(StorageError) {
    guard offset + count > windowStart + window.count else { return }
    let wanted = min(max(count, Self.windowBytes), max(0, stretch.end - offset))
    windowStart = offset
    window = try onDisk { () throws(DiskError) in try stretch.file.read(wanted, at: UInt64(offset)) }
    guard window.count >= count else { throw damaged }
  }
}
