/// What can still be read of a segment, however damaged it is.
struct ScannedSegment: Sendable {
  let sequence: UInt64
  let path: String
  let file: (any DiskFile)?
  private(set) var salt: UInt64 = 0
  private(set) var mark: SegmentMark?
  /// The valid records, in the order of their offsets.
  private(set) var records: [LogRecord.Parsed] = []
  /// For the first entries of terms: the term of the entry before.
  private(set) var previousTerms: [LogPosition: Term] = [:]
  /// Whether the file has its header and its size, and only zeros after its last valid record.
  private(set) var endsCleanly = false
  /// Whether a crash can explain what is wrong with the batch that the mark names.
  private(set) var isLastBatchTorn = false

  init(disk: any Disk, path: String, sequence: UInt64) throws(StorageError) {
    self.sequence = sequence
    self.path = path
    var content: (bytes: [UInt8], isWhole: Bool) = ([], false)
    var opened: (any DiskFile)?
    do throws(DiskError) {
      let file = try disk.open(path, .read)
      opened = file
      content = try file.readAroundDamage(Int(min(try file.size(), UInt64(UInt32.max))), at: 0)
    } catch {
      guard error.isDamage else { throw StorageError(error) }
    }
    file = opened
    content.bytes.withUnsafeBytes { scan($0, isWhole: content.isWhole) }
  }

  private mutating func scan(_ bytes: UnsafeRawBufferPointer, isWhole: Bool) {
    guard bytes.count >= LogSegment.headerBytes else { return }
    let header = try? LogSegment.Header(decoding: bytes, file: path)
    // Under another number, the file may be from another log.
    if let header, header.sequence != sequence, SegmentMark(in: bytes, sequence: sequence) == nil { return }
    mark = SegmentMark(in: bytes, sequence: sequence)
    salt = mark?.salt ?? bytes.littleEndian(at: 32, as: UInt64.self)
    let end = LogRecovery.endOfContent(bytes, from: min(LogSegment.recordsStart, bytes.count))
    var offset = LogSegment.recordsStart
    var budget = LogRecovery.searchBytesMax
    while let record = LogRecovery.nextRecord(bytes, from: offset, end: end, salt: salt, budget: &budget) {
      noteLink(to: record, bytes)
      records.append(record)
      offset = record.next
    }
    let hasDamagedMark = mark == nil && SegmentMark.isPresent(in: bytes)
    endsCleanly = isWhole && header?.size == UInt64(bytes.count) && offset >= end && !hasDamagedMark
    guard let mark else { return }
    var intact = mark.batch.lowerBound
    for record in records where record.offset == intact { intact = record.next }
    isLastBatchTorn =
      intact < mark.batch.upperBound && bytes.count >= mark.batch.upperBound
      && !LogRecord.hasFlippedBit(bytes, at: intact, batchEnd: mark.batch.upperBound, salt: salt)
  }

  /// Where the log ends without the records behind a gap in the last batch, which a crash may have left.
  var syncedEnd: LogPosition {
    guard let batch = records.last?.batch else { return .start }
    var next = Int(batch)
    var end = LogPosition.start
    for record in records where record.batch < batch || record.offset == next {
      end = record.logEnd
      if record.batch == batch { next = record.next }
    }
    return end
  }

  private mutating func noteLink(to record: LogRecord.Parsed, _ bytes: UnsafeRawBufferPointer) {
    guard !record.isControl else { return }
    if let before = records.last, before.next == record.offset, before.logEnd.index + 1 == record.index {
      if before.term != record.term { previousTerms[record.logEnd] = before.term }
    } else if record.kind == LogEntry.Kind.noop.rawValue {
      previousTerms[record.logEnd] = LogRecord.entry(record, in: bytes)?.previousTerm
    }
  }
}

extension StorageLoss {
  /// How far the log in these segments went.
  init(of segments: [ScannedSegment]) {
    let last = segments.last { !$0.records.isEmpty || $0.mark?.isUsed == true }
    let reached = last?.records.last?.logEnd ?? .start
    guard let last else {
      self.init(certain: .start, possible: .unknown)
      return
    }
    let later = segments.filter { $0.sequence > last.sequence }
    let written = last.records.last { $0.kind != LogRecord.Control.closed.rawValue }
    guard let mark = last.mark, written?.next ?? 0 <= mark.batch.upperBound else {
      // Without a mark, the end is certain only if everything from there on is as it should be.
      let isClean =
        last.endsCleanly && later.allSatisfy(\.endsCleanly)
        && last.sequence + UInt64(later.count) == segments.last?.sequence
      self.init(certain: last.syncedEnd, possible: isClean ? reached : .unknown)
      return
    }
    let isContinued = mark.successor != 0 && later.first { $0.sequence == mark.successor }?.mark?.isUsed != false
    self.init(
      certain: last.isLastBatchTorn ? min(mark.before, mark.after) : mark.after,
      possible: isContinued ? .unknown : max(mark.before, mark.after))
  }
}

extension DiskFile {
  /// Like `read`, but with zeros for the blocks that the disk cannot read.
  func readAroundDamage(_ count: Int, at offset: Int) throws(DiskError) -> (bytes: [UInt8], isWhole: Bool) {
    do throws(DiskError) {
      return (try read(count, at: UInt64(offset)), true)
    } catch {
      guard error.isDamage else { throw error }
    }
    let blockBytes = 4096
    var bytes: [UInt8] = []
    while bytes.count < count {
      let start = offset + bytes.count
      let wanted = min(blockBytes - start % blockBytes, count - bytes.count)
      let block = (try? read(wanted, at: UInt64(start))) ?? []
      bytes += block + repeatElement(0, count: wanted - block.count)
    }
    return (bytes, false)
  }
}
