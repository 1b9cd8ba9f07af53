import Synchronization

/// How far a pass over the log has come.
package struct LogCursor: Sendable {
  var sequence: UInt64 = 0
  var offset = 0
}

/// Damage in a log that is open. The server has every entry in memory, applied or not, so it gets rid of the damaged segments by
/// taking a snapshot.
package struct LogDamage: Sendable, Equatable {
  /// What was found last.
  var error: StorageError
  /// The damaged segments can be removed once a snapshot has this entry.
  var through: LogIndex
  /// Whether the log still writes to one of them.
  var isInUse: Bool
}

extension FileLog {
  package var damage: LogDamage? {
    table.withLock { table in
      guard let (sequence, error) = table.damage, table.segments.first?.sequence ?? .max <= sequence else { return nil }
      let damaged = table.segments.prefix { $0.sequence <= sequence }
      return LogDamage(
        error: error, through: damaged.compactMap(\.live?.upperBound).max() ?? 0,
        isInUse: damaged.count == table.segments.count)
    }
  }

  /// Compaction may have removed the segment meanwhile, which `damage` takes into account.
  func noteDamage(_ error: StorageError, inSegment sequence: UInt64) {
    guard error.isDamage else { return }
    table.withLock { if sequence >= $0.damage?.sequence ?? 0 { $0.damage = (sequence, error) } }
  }

  package func verifyPresence() {
    for segment in table.withLock({ $0.segments }) where (try? disk.exists(segment.path)) == false {
      noteDamage(.corrupt(file: segment.path, offset: 0, reason: "the file is gone"), inSegment: segment.sequence)
    }
  }

  package func verify(from cursor: LogCursor, budget: inout Int) -> LogCursor? {
    guard let segment = table.withLock({ $0.segments.first { $0.sequence >= cursor.sequence } }) else { return nil }
    do {
      let start = segment.sequence == cursor.sequence ? cursor.offset : 0
      let reached = try verify(segment, from: start, budget: &budget)
      if reached < segment.writeOffset { return LogCursor(sequence: segment.sequence, offset: reached) }
    } catch {
      noteDamage(error, inSegment: segment.sequence)
    }
    return LogCursor(sequence: segment.sequence + 1)
  }

  /// Opens the file anew, since the open one outlives its deletion.
  private func verify(_ segment: Segment, from start: Int, budget: inout Int) throws(StorageError) -> Int {
    let file = try onDisk { () throws(DiskError) in try disk.open(segment.path, .read) }
    file.dropCache(offset: UInt64(start), count: min(budget, segment.writeOffset - start))
    if start == 0 {
      guard try LogSegment.header(of: file, path: segment.path, sequence: segment.sequence).salt == segment.salt else {
        throw .corrupt(file: segment.path, offset: 32, reason: "the file belongs to another log")
      }
    }
    var reader = SegmentReader(segment, file: file, from: max(start, LogSegment.recordsStart))
    while reader.offset < segment.writeOffset, budget > 0 { budget -= try reader.nextRecord().length }
    return reader.offset
  }
}
