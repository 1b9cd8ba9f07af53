/// Reads the records of one segment and determines how it ends. Pure: no I/O.
///
/// A crash can leave the last batch in any state: each of its sectors may be written or not. Everything before it was synced
/// and must be intact. So an invalid record can be a torn write only if no later batch follows; each record names
/// its batch to make that visible. (Leftovers of a torn batch are wiped before another one is written in its place, see
/// `LoadedLog`.)
enum LogRecovery {
  enum End: Equatable {
    /// Only zeros after this offset.
    case clean(Int)
    /// The last batch is incomplete from this offset on.
    case torn(Int)
    /// A durable record is damaged: a later batch begins at `evidence`.
    case corrupt(Int, evidence: Int)
  }

  /// Calls `visit` for every valid record in order.
  static func scan(
    _ bytes: UnsafeRawBufferPointer, salt: UInt64,
    visit: (LogRecord.Parsed) throws(StorageError) -> Void
  ) throws(StorageError) -> End {
    var position = LogSegment.recordsStart
    var previous: LogRecord.Parsed?
    while let record = LogRecord.parse(bytes, at: position, salt: salt), continues(previous, record) {
      try visit(record)
      previous = record
      position = record.next
    }
    position = min(position, bytes.count)
    let dirtyEnd = endOfContent(bytes, from: position)
    if dirtyEnd == position { return .clean(position) }
    if let evidence = laterBatch(bytes, after: position, end: dirtyEnd, salt: salt) {
      return .corrupt(position, evidence: evidence)
    }
    return .torn(position)
  }

  /// Whether a record begins a batch or belongs to that of the previous record.
  private static func continues(_ previous: LogRecord.Parsed?, _ record: LogRecord.Parsed) -> Bool {
    Int(record.batch) == record.offset || (record.batch == previous?.batch && record.nonce == previous?.nonce)
  }

  /// One past the last byte that is not zero, or `start`.
  static func endOfContent(_ bytes: UnsafeRawBufferPointer, from start: Int) -> Int {
    var end = bytes.count
    while end - start >= 8, end % 8 == 0, bytes.loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) == 0 {
      end -= 8
    }
    while end > start, bytes[end - 1] == 0 {
      end -= 1
      while end - start >= 8, end % 8 == 0, bytes.loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) == 0 {
        end -= 8
      }
    }
    return end
  }

  /// Limit on the bytes checksummed in search of valid records. Random bytes that look like records need far less; values
  /// crafted to look like records must not delay the start.
  static let searchBytesMax = 256 << 20

  /// Offset of a valid record whose batch began after `position`.
  private static func laterBatch(_ bytes: UnsafeRawBufferPointer, after position: Int, end: Int, salt: UInt64) -> Int? {
    var offset = position + 1
    var budget = searchBytesMax
    while let record = nextRecord(bytes, from: offset, end: end, salt: salt, budget: &budget) {
      if record.batch > position { return record.offset }
      offset = record.next
    }
    return nil
  }

  /// The first valid record that begins in `start ..< end`.
  static func nextRecord(_ bytes: UnsafeRawBufferPointer, from start: Int, end: Int, salt: UInt64, budget: inout Int)
    -> LogRecord.Parsed?
  {
    var candidate = LogRecord.aligned(start)
    while candidate < end, bytes.count - candidate >= LogRecord.headerBytes, budget > 0 {
      // Cheap test first: the batch must begin before the record.
      let batch = bytes.littleEndian(at: candidate + 8, as: UInt32.self)
      if batch >= LogSegment.recordsStart, batch <= candidate {
        if let record = LogRecord.parse(bytes, at: candidate, salt: salt) { return record }
        let length = Int(bytes.littleEndian(at: candidate, as: UInt32.self))
        if length <= bytes.count - candidate { budget -= length }
      }
      candidate += 8
    }
    return nil
  }
}
