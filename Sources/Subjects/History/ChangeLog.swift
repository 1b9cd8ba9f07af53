import Basics
import ProconsulSystem
package import Model
import ProconsulBaseSubjects

/// The recent changes below one prefix. It is a value type: every version of the state has its own log.
package struct ChangeLog<Change: LoggedChange>: Sendable {
  /// The maximum number of gaps. Every read scans all gaps.
  private static var gapsMax: Int { 256 }

  package private(set) var rule: RetentionRule
  let keys: KeySelection
  /// Every change after this index is kept, except in `gaps`. Changes up to this index are never shown, although the
  /// first chunk may still hold some.
  package private(set) var oldestIndex: UInt64
  /// In bytes.
  private(set) var size = 0
  var gaps: [HistoryGap] = []
  private var chunks: [ChangeChunk<Change>] = []
  /// The changes after the last chunk.
  private var tail: [Row<Change>] = []
  private var tailSize = 0

  package init(_ rule: RetentionRule, oldestIndex: UInt64) {
    self.rule = rule
    keys = KeySelection(rule.prefix, isPrefix: true)
    self.oldestIndex = oldestIndex
  }

  /// The number of bytes of the latest changes that are guaranteed to be kept, whichever keys they belong to.
  var assuredSize: Int { Change.hasKeysOfUsers ? rule.sizeLimit / (2 * HeaviestKeys.share) : rule.sizeLimit }

  // MARK: Adding and dropping

  /// Whether a change has to be appended. A log that keeps nothing moves its `oldestIndex` past the change instead.
  mutating func admits(_ key: String, at index: UInt64) -> Bool {
    guard index > oldestIndex, keys.contains(key) else { return false }
    if rule.duration > .zero { return true }
    drop(through: index)
    return false
  }

  package mutating func append(_ row: Row<Change>) {
    guard row.value.index > oldestIndex else { return }
    checkInvariant(row.value.index >= tail.last?.value.index ?? 0, "changes are in the order of the log")
    let added = row.value.size
    tail.append(row)
    tailSize += added
    size += added
    // A chunk is dropped whole, so it holds a small part of the limit.
    if tail.count == ChangeChunk<Change>.capacity || tailSize > rule.sizeLimit / 16 {
      chunks.append(ChangeChunk(tail))
      tail = []
      tailSize = 0
    }
    checkInvariant(tail.count < ChangeChunk<Change>.capacity, "a full tail becomes a chunk")
    enforceSizeLimit()
  }

  private mutating func enforceSizeLimit() { shrink(to: rule.sizeLimit) }

  /// Drops changes until the log fits `limit`. The heaviest key or prefix loses its changes first; if none stands out,
  /// the oldest changes are dropped.
  mutating func shrink(to limit: Int) {
    while size > limit, let index = chunks.first?.lastIndex ?? tail.last?.value.index {
      if !dropOldestOfHeaviest() { drop(through: index) }
    }
  }

  /// Frees about half of the bytes that make a key heavy, so that its latest changes remain.
  ///
  /// - Returns: whether anything was dropped.
  private mutating func dropOldestOfHeaviest() -> Bool {
    guard Change.hasKeysOfUsers, let heavy = HeaviestKeys.find(in: samples, below: rule.prefix) else { return false }
    let known = gaps.firstIndex { $0.isPrefix == heavy.isPrefix && $0.name.utf8.elementsEqual(heavy.name.utf8) }
    guard known != nil || gaps.count < Self.gapsMax else { return false }
    var gap = HistoryGap(name: heavy.name, isPrefix: heavy.isPrefix, through: known.map { gaps[$0].through } ?? 0)
    let first = chunks.partitionPoint { $0.lastIndex >= gap.through }
    let wanted = size / (2 * HeaviestKeys.share)
    var freed = 0
    var thinned = Array(chunks[..<first])
    for chunk in chunks[first...] {
      let dropped = freed > wanted ? [] : chunk.changes(of: heavy)
      guard let last = dropped.last else {
        thinned.append(chunk)
        continue
      }
      gap.through = max(gap.through, last.value.index)
      freed += dropped.reduce(0) { $0 + $1.value.size }
      if dropped.count < chunk.changes.count {
        append(chunk.changes.filter { !heavy.contains($0.value.key) }, to: &thinned)
      }
    }
    guard freed > 0 else { return false }
    chunks = thinned
    size -= freed
    checkInvariant(size == chunks.reduce(tailSize) { $0 + $1.size }, "the size is the sum of the chunks and the tail")
    if let known { gaps[known] = gap } else { gaps.append(gap) }
    return true
  }

  /// Merges the remainder of a chunk into the previous chunk, so that small chunks do not pile up.
  private func append(_ rows: [Row<Change>], to chunks: inout [ChangeChunk<Change>]) {
    guard let last = chunks.last, last.changes.count + rows.count <= ChangeChunk<Change>.capacity,
      last.size < rule.sizeLimit / 32
    else { return chunks.append(ChangeChunk(rows)) }
    chunks[chunks.count - 1] = ChangeChunk(last.changes + rows)
  }

  /// The keys of the changes at evenly spaced byte offsets in the chunks.
  private var samples: [String] {
    let step = max((size - tailSize) / HeaviestKeys.sampleCount, 1)
    var keys: [String] = []
    var offset = step / 2
    for chunk in chunks {
      while offset < chunk.size {
        checkInvariant(offset >= 0, "the offset lies within the current chunk")
        keys.append(chunk.change(atByte: offset).value.key)
        offset += step
      }
      offset -= chunk.size
    }
    return keys
  }

  mutating func drop(through index: UInt64) {
    oldestIndex = max(oldestIndex, index)
    if !gaps.isEmpty { gaps.removeAll { $0.through <= index } }
    let dropped = chunks.prefix { $0.lastIndex <= index }
    size -= dropped.reduce(0) { $0 + $1.size }
    chunks.removeFirst(dropped.count)
    checkInvariant(size >= tailSize, "the size includes the tail")
    guard chunks.isEmpty else { return }
    let old = tail.prefix { $0.value.index <= index }
    let freed = old.reduce(0) { $0 + $1.value.size }
    tail.removeFirst(old.count)
    tailSize -= freed
    size -= freed
    precondition(size == tailSize, "without chunks, the tail is the whole log")
  }

  /// The same changes under a rule for the same prefix or a longer one.
  func following(_ rule: RetentionRule) -> ChangeLog {
    var log = ChangeLog(rule, oldestIndex: oldestIndex)
    if log.keys.bytes == keys.bytes {
      log = self
      log.rule = rule
      log.enforceSizeLimit()
    } else {
      log.gaps = gaps.filter { $0.overlaps(log.keys) }
      forEachChange(of: log.keys, after: oldestIndex) {
        log.append($0)
        return true
      }
    }
    return log
  }

  /// Replaces the changes of some keys by others with the same keys and indexes.
  mutating func replace(_ keys: KeySelection, by replacement: (Change) -> Change) {
    func replaced(_ rows: [Row<Change>]) -> [Row<Change>] {
      rows.map { keys.contains($0.value.key) ? Row(replacement($0.value)) : $0 }
    }
    chunks = chunks.map { $0.changes(of: keys).isEmpty ? $0 : ChangeChunk(replaced($0.changes)) }
    tail = replaced(tail)
    tailSize = tail.reduce(0) { $0 + $1.value.size }
    size = chunks.reduce(tailSize) { $0 + $1.size }
  }

  // MARK: Reading

  /// The index after which every change of these keys is kept.
  func oldestIndex(of keys: KeySelection) -> UInt64 {
    gaps.reduce(oldestIndex) { $1.through > $0 && $1.overlaps(keys) ? $1.through : $0 }
  }

  /// The part of the log that has no gap for these keys.
  func complete(for keys: KeySelection) -> ChangeLog {
    var log = self
    log.oldestIndex = oldestIndex(of: keys)
    return log
  }

  /// The index of the last change before the first one that is younger than `age`; `oldestIndex` if there is none.
  func lastIndex(olderThan age: GoDuration, now: Timestamp) -> UInt64 {
    func isOld(_ row: Row<Change>) -> Bool { now.since(row.value.time) >= age }
    let old = chunks.prefix { $0.changes.last.map(isOld) ?? true }
    let rest = old.count < chunks.count ? chunks[old.count].changes : tail
    return max(oldestIndex, rest.prefix(while: isOld).last?.value.index ?? old.last?.lastIndex ?? 0)
  }

  /// All changes, oldest first.
  package var changes: [Row<Change>] {
    (chunks.flatMap(\.changes) + tail).filter { $0.value.index > oldestIndex }
  }

  /// Passes the changes after an index to `body`, oldest first, until it returns false.
  func forEachChange(of keys: KeySelection, after index: UInt64, _ body: (Row<Change>) -> Bool) {
    let index = max(index, oldestIndex)
    for chunk in chunks[chunks.partitionPoint { $0.lastIndex > index }...] {
      for row in chunk.changes(of: keys) where row.value.index > index {
        guard body(row) else { return }
      }
    }
    for row in tail[tail.partitionPoint { $0.value.index > index }...] {
      if keys.contains(row.value.key), !body(row) { return }
    }
  }

  /// Passes the changes before an index to `body`, newest first, until it returns false.
  func forEachChange(of keys: KeySelection, before index: UInt64, _ body: (Row<Change>) -> Bool) {
    func visit(_ rows: [Row<Change>]) -> Bool {
      for row in rows.reversed() where row.value.index < index {
        guard row.value.index > oldestIndex, body(row) else { return false }
      }
      return true
    }
    guard visit(tail.filter { keys.contains($0.value.key) }) else { return }
    let end = min(chunks.partitionPoint { $0.lastIndex >= index } + 1, chunks.count)
    for chunk in chunks[..<end].reversed() {
      guard visit(chunk.changes(of: keys)) else { return }
    }
  }
}
