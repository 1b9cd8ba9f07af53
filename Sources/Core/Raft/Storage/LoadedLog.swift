import ProconsulCodec
import ProconsulPlantedBugs

/// Recovers the log from its directory at startup: reads every segment, checks that together they form a log without gaps, and
/// cleans up after a crash. Nothing is changed before `cleanUp`.
///
/// Data that can be read may not be on the disk. After a failed sync, the kernel marks pages clean although they were never
/// written. A restart without a power loss then reads data that the disk does not have: the last batch, or the zeros with which
/// an earlier start wiped a torn one. So unless the log was closed cleanly, everything in doubt is rewritten before it is used:
/// the last batch and all free space after it. The end of the log is then always followed by durable zeros, as `LogRecovery`
/// assumes: anything after the end was written by the last batch or is damage.
struct LoadedLog {
  /// An incomplete last batch. Usually a crash tore it, but a disk may also have lost it after it was acknowledged.
  struct TornBatch {
    /// Where its intact beginning ends.
    var offset: Int
    /// How far the log went with it; nil if no mark tells.
    var end: LogPosition?
    /// If valid records follow: the segment's number, its first block, and its bytes from `offset` on.
    var remains: (sequence: UInt64, start: [UInt8], rest: [UInt8])?
  }

  private(set) var tornBatch: TornBatch?
  private(set) var table = SegmentTable()
  /// Segments that were prepared but never written to.
  private(set) var spares: [Segment] = []

  /// The last complete batch of the log: its segment, offset and bytes.
  private var lastBatch: (position: Int, offset: Int, bytes: [UInt8])?
  private var isClosed = false
  private var marks: [UInt64: SegmentMark] = [:]
  /// The last segment whose mark is neither valid nor absent.
  private var damagedMark: UInt64?

  private struct TornEnd {
    var position: Int
    var start: Int
  }

  init(disk: any Disk, directory: String) throws(StorageError) {
    let sequences = try LogSegment.sequences(in: directory, on: disk)
    try Self.requireUninterrupted(sequences, in: directory)

    var torn: TornEnd?
    for sequence in sequences {
      let path = directory + "/" + LogSegment.name(sequence: sequence)
      let (segment, bytes) = try Self.load(disk, path, sequence: sequence)
      table.segments.append(segment)
      let position = table.segments.count - 1
      var lastBatchOffset: Int?
      let end = try bytes.withBytes { bytes throws(StorageError) in
        let end = try replay(bytes, path: path) { lastBatchOffset = $0 }
        return try compareWithMark(end, bytes, segment, lastSequence: sequences.last ?? 0)
      }
      let isUnused: Bool
      switch end {
      case .corrupt(let offset, let evidence):
        throw .corrupt(
          file: path, offset: UInt64(offset),
          reason: "the record's checksum does not match, and a later batch follows at \(evidence)")
      case .torn(let offset):
        if let torn { throw Self.tornBefore(torn, table.segments) }
        torn = TornEnd(position: position, start: offset)
        isClosed = false
        isUnused = false
        table.segments[position].writeOffset = offset
      case .clean(let offset):
        table.segments[position].writeOffset = offset
        isUnused = offset == LogSegment.recordsStart
        if let torn, !isUnused { throw Self.tornBefore(torn, table.segments) }
      }
      if let batch = lastBatchOffset {
        lastBatch = (position, batch, Array(bytes[batch..<table.segments[position].writeOffset]))
      }
      if !isUnused {
        // Segments that were skipped because a batch did not fit are part of the sequence.
        spares.removeAll()
      } else {
        spares.append(table.segments[position])
      }
    }
    if !table.segments.contains(where: \.isUsed), let first = sequences.first, first > 1 {
      throw Self.missing(first - 1, in: directory)
    }
    table.segments.removeLast(spares.count)
    // What has overwritten the mark may be the last batch.
    if let last = table.segments.last, let damagedMark, damagedMark >= last.sequence, tornBatch == nil {
      tornBatch = TornBatch(offset: last.writeOffset, end: nil)
    }
  }

  /// - Returns: how the segment ends, if its mark is taken into account.
  private mutating func compareWithMark(
    _ end: LogRecovery.End, _ bytes: UnsafeRawBufferPointer, _ segment: Segment, lastSequence: UInt64
  ) throws(StorageError) -> LogRecovery.End {
    let offset: Int
    switch end {
    case .corrupt: return end
    case .clean(let reached), .torn(let reached): offset = reached
    }
    guard !PlantedBug.damageAsTornWrite.isActive else { return end }
    guard let mark = SegmentMark(in: bytes, sequence: segment.sequence) else {
      if case .torn = end { noteTear(at: offset, end: nil, bytes, segment) }
      if SegmentMark.isPresent(in: bytes) { damagedMark = segment.sequence }
      return end
    }
    marks[segment.sequence] = mark
    guard mark.successor <= lastSequence else {
      throw .corrupt(
        file: segment.path, offset: UInt64(offset), reason: "segment \(mark.successor) is missing after it")
    }
    guard offset < mark.batch.upperBound else {
      // The mark of this batch may have been written to the wrong place, and be what has damaged it.
      if case .torn = end { noteTear(at: offset, end: nil, bytes, segment) }
      return end
    }
    guard offset >= mark.batch.lowerBound,
      !LogRecord.hasFlippedBit(bytes, at: offset, batchEnd: mark.batch.upperBound, salt: segment.salt)
    else {
      throw .corrupt(
        file: segment.path, offset: UInt64(offset),
        reason: "the record's checksum does not match, although the log went on to entry \(mark.after.index)")
    }
    noteTear(at: offset, end: max(mark.before, mark.after), bytes, segment)
    return .torn(offset)
  }

  private mutating func noteTear(at offset: Int, end: LogPosition?, _ bytes: UnsafeRawBufferPointer, _ segment: Segment)
  {
    tornBatch = TornBatch(offset: offset, end: end)
    let content = LogRecovery.endOfContent(bytes, from: offset)
    var budget = LogRecovery.searchBytesMax
    guard LogRecovery.nextRecord(bytes, from: offset, end: content, salt: segment.salt, budget: &budget) != nil else {
      return
    }
    // The last record may end in zeros.
    let last = marks[segment.sequence].map { min(max($0.batch.upperBound, content), bytes.count) } ?? bytes.count
    tornBatch?.remains = (segment.sequence, Array(bytes[..<LogSegment.recordsStart]), Array(bytes[offset..<last]))
  }

  private static func requireUninterrupted(_ sequences: [UInt64], in directory: String) throws(StorageError) {
    for (sequence, next) in zip(sequences, sequences.dropFirst()) where sequence + 1 != next {
      throw missing(sequence + 1, in: directory)
    }
  }

  private static func missing(_ sequence: UInt64, in directory: String) -> StorageError {
    .corrupt(
      file: directory + "/" + LogSegment.name(sequence: sequence), offset: 0,
      reason: "the segment is missing, but later ones exist")
  }

  private static func tornBefore(_ torn: TornEnd, _ segments: [Segment]) -> StorageError {
    .corrupt(
      file: segments[torn.position].path, offset: UInt64(torn.start),
      reason: "the record's checksum does not match, and a later segment follows")
  }

  private static func load(
    _ disk: any Disk, _ path: String, sequence: UInt64
  ) throws(StorageError) -> (Segment, [UInt8]) {
    let file = try onDisk { () throws(DiskError) in try disk.open(path, .readWrite) }
    let header = try LogSegment.header(of: file, path: path, sequence: sequence)
    let size = header.size
    let bytes = try onDisk { () throws(DiskError) in try file.read(Int(size), at: 0) }
    guard bytes.count == Int(size) else {
      throw .corrupt(file: path, offset: UInt64(bytes.count), reason: "the file is truncated")
    }
    return (Segment(header: header, path: path, file: file), bytes)
  }

  /// Adds the records of the newest segment of the table.
  private mutating func replay(
    _ bytes: UnsafeRawBufferPointer, path: String, noteBatch: (Int) -> Void
  ) throws(StorageError) -> LogRecovery.End {
    let segment = table.segments[table.segments.count - 1]
    var isFirst = true
    return try LogRecovery.scan(bytes, salt: segment.salt) { record throws(StorageError) in
      if isFirst != (record.kind == LogRecord.Control.resume.rawValue) {
        throw .corrupt(file: path, offset: UInt64(record.offset), reason: "the segment's first record is missing")
      }
      isFirst = false
      isClosed = record.kind == LogRecord.Control.closed.rawValue
      noteBatch(Int(record.batch))
      try add(record, bytes, path: path)
    }
  }

  private mutating func add(
    _ record: LogRecord.Parsed, _ bytes: UnsafeRawBufferPointer, path: String
  ) throws(StorageError) {
    guard record.index > 0, record.index < LogIndex.max / 2 else {
      throw .corrupt(file: path, offset: UInt64(record.offset), reason: "invalid index \(record.index)")
    }
    switch LogRecord.Control(rawValue: record.kind) {
    case .resume:
      if table.segments.dropLast().allSatisfy({ $0.writeOffset == LogSegment.recordsStart }) {
        table.log = RecoveredLog(baseIndex: record.index - 1, baseTerm: record.term)
      } else if record.index != table.log.lastIndex + 1 {
        throw .gap(file: path, expected: table.log.lastIndex + 1, found: record.index)
      } else if record.term != table.log.lastTerm {
        throw .corrupt(
          file: path, offset: UInt64(record.offset),
          reason: "the previous entry has term \(table.log.lastTerm) instead of \(record.term)")
      }
    case .jump:
      table.apply(.jump(next: record.index, previousTerm: record.term))
    case .closed:
      break
    case nil:
      guard record.index == table.log.lastIndex + 1 else {
        throw .gap(file: path, expected: table.log.lastIndex + 1, found: record.index)
      }
      guard record.term >= table.log.lastTerm, let entry = LogRecord.entry(record, in: bytes) else {
        throw .corrupt(
          file: path, offset: UInt64(record.offset),
          reason: "unexpected entry of kind \(record.kind) and term \(record.term)")
      }
      table.apply(
        .append(
          index: entry.index, term: entry.term, offset: record.offset,
          configuration: entry.kind == .configuration ? entry.data : nil))
    }
  }

  /// Makes the entries durable that were read.
  func rewriteLastBatch() throws(DiskError) {
    // The batch before the first one of a segment is not in doubt: nothing is written after a failed sync.
    guard let lastBatch, lastBatch.position == table.segments.count - 1 else { return }
    let file = table.segments[lastBatch.position].file
    try file.write(lastBatch.bytes, at: UInt64(lastBatch.offset))
    try file.synchronize()
  }

  mutating func cleanUp(_ disk: any Disk, directory: String) throws(StorageError) {
    try onDisk { () throws(DiskError) in
      if let last = table.segments.last {
        try rewriteLastBatch()
        if !isClosed { try last.file.writeZeros(from: UInt64(last.writeOffset), to: UInt64(last.size)) }
        try last.file.synchronize()
        // Only now is all of it on the disk. A successor may be about to be removed.
        let position = table.log.lastPosition
        if marks[last.sequence] != SegmentMark(salt: last.salt, syncedTo: last.writeOffset, at: position) {
          try last.storeMark(syncedAt: position)
        }
      }
      if !isClosed {
        // Always keep one file: a stored term without a segment would mean that the log was lost.
        let keptCount = table.segments.isEmpty ? 1 : 0
        // Newest first: a crash must not leave a gap in the sequence.
        while spares.count > keptCount { try disk.remove(spares.removeLast().path) }
        for spare in spares {
          try spare.file.writeZeros(from: UInt64(spare.writeOffset), to: UInt64(spare.size))
          try spare.file.synchronize()
        }
      }
      try disk.remove(directory + "/" + LogSegment.temporaryName)
      try disk.synchronizeDirectory(directory)
    }
  }
}
