import Basics
import ProconsulPlantedBugs
import ProconsulTelemetry
import Synchronization

/// The write-ahead log on disk: numbered segments, appended to in batches, one write and one sync per batch.
///
/// Conflicting entries are not erased but voided by a `jump` record, in the same write as their replacements. So the log only
/// grows at its end, which makes a torn write distinguishable from damage.
package final class FileLog: LogStorage {
  package struct Options: Sendable {
    /// Size of the first segment: small, for a quick first start.
    package var firstSegmentBytes: Int
    /// Size of all later segments. Larger: fewer files; smaller: space is freed sooner.
    package var segmentBytes: Int
    /// Seed for the salts of checksums.
    package var seed: UInt64
    /// Runs the preparation of the next segment, in production on another thread.
    package var inBackground: @Sendable (@escaping @Sendable () -> Void) -> Void

    package init(
      firstSegmentBytes: Int = 1 << 20, segmentBytes: Int = 16 << 20, seed: UInt64,
      inBackground: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void
    ) {
      self.firstSegmentBytes = firstSegmentBytes
      self.segmentBytes = segmentBytes
      self.seed = seed
      self.inBackground = inBackground
    }
  }

  let disk: any Disk
  private let directory: String
  private let options: Options
  private let preparation: SegmentPreparation
  private let writer: Mutex<Writer>
  let table: Mutex<SegmentTable>

  /// Only used by the thread that writes.
  private struct Writer {
    var random: SeededRandom
    var lastIndex: LogIndex
    var lastTerm: Term
    var nextSequence: UInt64
    var buffer: [UInt8] = []
    var failure: String?
    var lastPosition: LogPosition { LogPosition(index: lastIndex, term: lastTerm) }
    /// Prepared segments that are not in use yet, oldest first.
    var spares: [Segment]
    /// The file of an obsolete segment that could not be removed yet.
    var leftover: String?
    /// When the current segment was begun, or the log opened.
    var segmentStart = MetricClock.now
  }

  /// Opens the log in `directory`, creating it if it does not exist.
  ///
  /// - Throws: `corrupt`, `gap` or `newerFormat` if acknowledged entries are missing or damaged; nothing is changed then.
  package convenience init(disk: any Disk, directory: String, options: Options) throws(StorageError) {
    try self.init(disk: disk, directory: directory, options: options, found: nil)
  }

  /// - Parameter found: the log in `directory`, if it has been read already.
  init(disk: any Disk, directory: String, options: Options, found: LoadedLog?) throws(StorageError) {
    self.disk = disk
    self.directory = directory
    self.options = options
    try onDisk { () throws(DiskError) in try disk.createDirectory(directory) }
    var found = if let found { found } else { try LoadedLog(disk: disk, directory: directory) }
    try found.cleanUp(disk, directory: directory)
    preparation = SegmentPreparation()
    var random = SeededRandom(seed: options.seed)
    var nextSequence = (found.spares.last ?? found.table.segments.last).map { $0.sequence + 1 } ?? 1
    var spares = found.spares
    if found.table.segments.isEmpty && spares.isEmpty {
      let header = LogSegment.Header(
        sequence: nextSequence, size: UInt64(options.firstSegmentBytes), salt: random.next())
      nextSequence += 1
      let file = try onDisk { () throws(DiskError) in
        try LogSegment.create(on: disk, directory: directory, header: header)
      }
      spares.append(
        Segment(header: header, path: directory + "/" + LogSegment.name(sequence: header.sequence), file: file))
    }
    let log = found.table.log
    writer = Mutex(
      Writer(
        random: random, lastIndex: log.lastIndex, lastTerm: log.lastTerm, nextSequence: nextSequence, spares: spares))
    table = Mutex(found.table)
  }

  package func recovered() -> RecoveredLog { table.withLock { $0.log } }

  package var retainedBytes: Int {
    table.withLock { table in table.segments.reduce(0) { $0 + $1.writeOffset } }
  }

  package func write(_ batch: LogBatch) throws(StorageError) {
    let result = writer.withLock { writer in
      Result { () throws(StorageError) in try write(batch, &writer) }
    }
    try result.get()
  }

  private func write(_ batch: LogBatch, _ writer: inout Writer) throws(StorageError) {
    if let failure = writer.failure { throw .failedBefore(failure) }
    if let target = try target(of: batch, &writer) {
      do {
        try append(batch, to: target, &writer)
      } catch {
        writer.failure = error.description
        throw error
      }
    }
    compact(batch, &writer)
  }

  /// Nil if there is nothing to write.
  private func target(of batch: LogBatch, _ writer: inout Writer) throws(StorageError) -> Segment? {
    let size = Self.encodedBytes(batch)
    // The spares may have the same damage. If there is no room, the caller asks again later.
    if batch.beginsSegment, (try? disk.createDirectory(directory)) != nil {
      takePrepared(&writer)
      if let fresh = try? createSegment(for: size ?? 0, &writer) { return fresh }
    }
    guard let size else { return nil }
    return try makeRoom(for: size, of: batch, &writer)
  }

  private func makeRoom(
    for size: Int, of batch: LogBatch, _ writer: inout Writer
  ) throws(StorageError) -> Segment {
    do throws(DiskError) {
      do throws(DiskError) {
        return try segment(for: size, &writer)
      } catch {
        // Compaction may free the missing space. It only affects durable entries, so it need not wait for the rest.
        guard compact(batch, &writer) else { throw error }
        return try segment(for: size, &writer)
      }
    } catch {
      throw .noSegment(error)
    }
  }

  /// Bytes the batch needs in a segment; nil if there is nothing to write.
  private static func encodedBytes(_ batch: LogBatch) -> Int? {
    var size: Int?
    for operation in batch.operations {
      switch operation {
      case .append(let entries):
        for entry in entries { size = (size ?? 0) + LogRecord.bytes(of: entry) }
      case .truncate, .reset: size = (size ?? 0) + LogRecord.headerBytes
      case .compact, .beginSegment: break
      }
    }
    return size
  }

  /// A segment with room for `size` more bytes; starts a new one if the current one is full. Nothing has changed if this
  /// throws.
  private func segment(for size: Int, _ writer: inout Writer) throws(DiskError) -> Segment {
    if let current = table.withLock({ $0.segments.last }), current.hasRoom(size) { return current }
    let needed = LogSegment.recordsStart + LogRecord.headerBytes + size
    takePrepared(&writer)
    if let position = writer.spares.firstIndex(where: { $0.size >= needed }) {
      let found = writer.spares[position]
      pass(position, &writer)
      writer.spares.removeFirst()
      return found
    }
    return try createSegment(for: size, &writer)
  }

  private func createSegment(for size: Int, _ writer: inout Writer) throws(DiskError) -> Segment {
    let needed = LogSegment.recordsStart + LogRecord.headerBytes + size
    let header = LogSegment.Header(
      sequence: writer.nextSequence, size: UInt64(max(options.segmentBytes, LogRecord.aligned(needed))),
      salt: writer.random.next())
    let file = try LogSegment.create(on: disk, directory: directory, header: header)
    writer.nextSequence += 1
    pass(writer.spares.count, &writer)
    return Segment(header: header, path: directory + "/" + LogSegment.name(sequence: header.sequence), file: file)
  }

  /// Skips the first spares because they are too small for a batch. They stay in the log, empty: their numbers are part of the
  /// sequence.
  private func pass(_ count: Int, _ writer: inout Writer) {
    let passed = writer.spares.prefix(count)
    table.withLock { $0.segments.append(contentsOf: passed) }
    writer.spares.removeFirst(count)
  }

  private func takePrepared(_ writer: inout Writer) {
    switch preparation.take() {
    case .success(let segment): writer.spares.append(segment)
    // There may be space again by now: the caller retries with the same number.
    case .failure: writer.nextSequence -= 1
    case nil: break
    }
  }

  private func append(_ batch: LogBatch, to segment: Segment, _ writer: inout Writer) throws(StorageError) {
    let origin = segment.writeOffset
    let isFresh = origin == LogSegment.recordsStart
    var encoder = BatchEncoder(
      buffer: writer.buffer, origin: origin, nonce: UInt32(truncatingIfNeeded: writer.random.next() >> 40),
      salt: segment.salt, lastIndex: writer.lastIndex,
      lastTerm: writer.lastTerm)
    writer.buffer = []
    if isFresh { encoder.addControl(.resume, next: writer.lastIndex + 1, previousTerm: writer.lastTerm) }
    for operation in batch.operations { try encoder.add(operation) }
    let buffer = encoder.buffer
    precondition(origin + buffer.count <= segment.size, "a batch never crosses the end of its segment")
    let start = MetricClock.now
    let mark = SegmentMark(
      salt: segment.salt, batch: origin..<origin + buffer.count, before: writer.lastPosition,
      after: LogPosition(index: encoder.lastIndex, term: encoder.lastTerm))
    let previous = isFresh ? table.withLock { $0.segments.last(where: \.isUsed) } : nil
    try onDisk { () throws(DiskError) in
      // Otherwise the log would look complete without the new segment.
      try previous?.storeMark(syncedAt: mark.before, successor: segment.sequence)
      try segment.file.write(buffer, at: UInt64(origin))
      try mark.write(to: segment.file, sequence: segment.sequence)
      if !PlantedBug.missingSync.isActive { try segment.file.synchronize() }
    }
    RaftMetrics.diskWrite.record(since: start)
    count(batch, through: encoder.lastIndex, beginsSegment: isFresh, &writer)
    writer.lastIndex = encoder.lastIndex
    writer.lastTerm = encoder.lastTerm
    // Reuse the buffer for the next batch, unless it is exceptionally large.
    if buffer.count <= 256 << 10 {
      writer.buffer = encoder.takeEmptyBuffer()
    }
    let end = origin + buffer.count
    let isNew = table.withLock { table -> Bool in
      let isNew = table.segments.last?.sequence != segment.sequence
      if isNew { table.segments.append(segment) }
      for change in encoder.changes { table.apply(change) }
      table.finishBatch(end: end)
      return isNew
    }
    if isNew || end > segment.size / 2 { prepareNext(&writer) }
  }

  private func count(_ batch: LogBatch, through last: LogIndex, beginsSegment: Bool, _ writer: inout Writer) {
    RaftMetrics.appends.increment()
    RaftMetrics.entriesWritten.increment(by: batch.entryCount)
    RaftMetrics.bytesWritten.increment(by: batch.bytes)
    let uncut = writer.lastIndex &+ UInt64(batch.entryCount)
    if uncut > last { RaftMetrics.tailTruncations.increment(by: Int(clamping: uncut - last)) }
    guard beginsSegment else { return }
    RaftMetrics.rotations.increment()
    RaftMetrics.segmentAge.set(Double(MetricClock.now &- writer.segmentStart) / 1e9)
    writer.segmentStart = MetricClock.now
  }

  /// Prepares the next segment while the current one still has room.
  private func prepareNext(_ writer: inout Writer) {
    guard writer.spares.isEmpty,
      let current = table.withLock({ $0.segments.last }), current.writeOffset > current.size / 2,
      preparation.begin()
    else { return }
    let header = LogSegment.Header(
      sequence: writer.nextSequence, size: UInt64(options.segmentBytes), salt: writer.random.next())
    writer.nextSequence += 1
    let path = directory + "/" + LogSegment.name(sequence: header.sequence)
    options.inBackground { [disk, directory, preparation] in
      do throws(DiskError) {
        let file = try LogSegment.create(on: disk, directory: directory, header: header)
        preparation.finish(.success(Segment(header: header, path: path, file: file)))
      } catch {
        preparation.finish(.failure(StorageError(error)))
      }
    }
  }

  /// Removes the oldest segments whose entries are all obsolete, one by one, so that a crash never leaves a gap in the
  /// sequence. Files that cannot be removed are retried next time.
  /// - Returns: whether a file was removed.
  @discardableResult
  private func compact(_ batch: LogBatch, _ writer: inout Writer) -> Bool {
    var hasRemoved = false
    for case .compact(let index) in batch.operations {
      let base = recovered().baseIndex
      defer { RaftMetrics.headTruncations.increment(by: Int(clamping: recovered().baseIndex &- base)) }
      while let path = writer.leftover ?? table.withLock({ $0.takeObsolete(through: index) }) {
        writer.leftover = path
        do throws(DiskError) {
          try disk.remove(path)
          try disk.synchronizeDirectory(directory)
        } catch {
          return hasRemoved
        }
        writer.leftover = nil
        hasRemoved = true
      }
    }
    return hasRemoved
  }

  package func entries(first: LogIndex, last: LogIndex, bytesMax: Int) throws(StorageError) -> [LogEntry] {
    var found: [LogEntry] = []
    var next = first
    var budget = bytesMax
    defer {
      RaftMetrics.entriesRead.increment(by: found.count)
      RaftMetrics.bytesRead.increment(by: bytesMax - budget)
    }
    while next <= last, budget > 0 {
      guard let stretch = table.withLock({ $0.stretch(from: next, through: last) }) else {
        if found.isEmpty { throw .missing(path: "\(directory): log entries \(first) to \(last)") }
        break
      }
      var reader = SegmentReader(stretch)
      while next <= stretch.last, budget > 0 {
        let entry: LogEntry
        do {
          entry = try reader.next(index: next)
        } catch {
          noteDamage(error, inSegment: stretch.sequence)
          throw error
        }
        if entry.cost > budget, !found.isEmpty { return found }
        budget -= entry.cost
        found.append(entry)
        next += 1
      }
    }
    return found
  }

  /// Marks the end of the log, so that the next start knows it is complete.
  package func close() {
    writer.withLock { writer in
      takePrepared(&writer)
      guard writer.failure == nil, let segment = table.withLock({ $0.segments.last }),
        segment.isUsed
      else { return }
      var encoder = BatchEncoder(
        buffer: [], origin: segment.writeOffset, nonce: UInt32(truncatingIfNeeded: writer.random.next() >> 40),
        salt: segment.salt, lastIndex: writer.lastIndex,
        lastTerm: writer.lastTerm)
      encoder.addControl(.closed, next: writer.lastIndex + 1, previousTerm: writer.lastTerm)
      do throws(DiskError) {
        if segment.hasRoom(LogRecord.headerBytes) {
          try segment.file.write(encoder.buffer, at: UInt64(segment.writeOffset))
        }
        try segment.storeMark(syncedAt: writer.lastPosition)
      } catch {
        // The next start then treats the end like after a crash.
      }
      writer.failure = "the log is closed"
    }
  }
}
