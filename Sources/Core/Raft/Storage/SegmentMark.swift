/// Says where the log ends, in another block than the end itself: a record that reads as zeros would otherwise look as if it
/// had never been written. Each batch overwrites the mark of its segment, and one sync covers both.
///
///   0  u64       the segment's salt, in case its header is damaged
///   8  u32, u32  where the last batch begins and ends
///  16  u64, u64  index and term at which the log ended before that batch
///  32  u64, u64  index and term at which it ends
///  48  u64       number of the segment in which the log continues, or 0
///  56  u32       CRC-32C over the segment's number and bytes 0 ..< 56
///
/// Segments of earlier releases have zeros here, and those releases ignore the mark.
struct SegmentMark: Sendable, Equatable {
  /// A sector of its own, in the gap after the header.
  static let offset = 512
  static let bytes = 60

  var salt: UInt64
  /// A crash may have torn this batch, since a mark can reach the disk first. Everything before it was synced.
  var batch: Range<Int>
  var before: LogPosition
  var after: LogPosition
  var successor: UInt64 = 0

  /// Whether anything was written to the segment.
  var isUsed: Bool { batch.upperBound > LogSegment.recordsStart }
}

extension SegmentMark {
  /// The mark of a segment that is synced up to `end`.
  init(salt: UInt64, syncedTo end: Int, at position: LogPosition, successor: UInt64 = 0) {
    self.init(salt: salt, batch: end..<end, before: position, after: position, successor: successor)
  }

  /// Nil if the segment has no valid mark.
  init?(in segment: UnsafeRawBufferPointer, sequence: UInt64) {
    guard segment.count >= Self.offset + Self.bytes else { return nil }
    let bytes = UnsafeRawBufferPointer(rebasing: segment[Self.offset..<Self.offset + Self.bytes])
    func number(at offset: Int) -> UInt64 { bytes.littleEndian(at: offset, as: UInt64.self) }
    let start = Int(bytes.littleEndian(at: 8, as: UInt32.self))
    let end = Int(bytes.littleEndian(at: 12, as: UInt32.self))
    guard Self.checksum(bytes, sequence: sequence) == bytes.littleEndian(at: 56, as: UInt32.self),
      LogSegment.recordsStart <= start, start <= end
    else { return nil }
    self.init(
      salt: number(at: 0), batch: start..<end, before: LogPosition(index: number(at: 16), term: number(at: 24)),
      after: LogPosition(index: number(at: 32), term: number(at: 40)), successor: number(at: 48))
  }

  static func isPresent(in segment: UnsafeRawBufferPointer) -> Bool {
    segment.dropFirst(offset).prefix(bytes).contains { $0 != 0 }
  }

  /// Durable only after the next sync of the file.
  func write(to file: any DiskFile, sequence: UInt64) throws(DiskError) {
    try withUnsafeTemporaryAllocation(byteCount: 64, alignment: 8) { bytes in
      func store(_ number: UInt64, at offset: Int) {
        bytes.storeBytes(of: number.littleEndian, toByteOffset: offset, as: UInt64.self)
      }
      store(salt, at: 0)
      store(UInt64(batch.upperBound) << 32 | UInt64(batch.lowerBound), at: 8)
      store(before.index, at: 16)
      store(before.term, at: 24)
      store(after.index, at: 32)
      store(after.term, at: 40)
      store(successor, at: 48)
      store(UInt64(Self.checksum(UnsafeRawBufferPointer(bytes), sequence: sequence)), at: 56)
      let mark = UnsafeRawBufferPointer(rebasing: bytes[..<Self.bytes])
      return Result { () throws(DiskError) in try file.write(mark, at: UInt64(Self.offset)) }
    }.get()
  }

  private static func checksum(_ bytes: UnsafeRawBufferPointer, sequence: UInt64) -> UInt32 {
    var sum = CRC32C()
    sum.update(sequence)
    sum.update(UnsafeRawBufferPointer(rebasing: bytes[..<56]))
    return sum.value
  }
}

extension Segment {
  func storeMark(syncedAt position: LogPosition, successor: UInt64 = 0) throws(DiskError) {
    try SegmentMark(salt: salt, syncedTo: writeOffset, at: position, successor: successor)
      .write(to: file, sequence: sequence)
    try file.synchronize()
  }
}
