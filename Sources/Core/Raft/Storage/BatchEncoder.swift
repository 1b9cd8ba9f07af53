/// Encodes operations as the bytes of one batch and collects the matching changes of the segment table.
struct BatchEncoder {
  private(set) var buffer: [UInt8]
  private(set) var changes: [SegmentTable.Change] = []
  private(set) var lastIndex: LogIndex
  private(set) var lastTerm: Term
  let origin: Int
  let nonce: UInt32
  let salt: UInt64

  init(buffer: [UInt8], origin: Int, nonce: UInt32, salt: UInt64, lastIndex: LogIndex, lastTerm: Term) {
    self.buffer = buffer
    self.origin = origin
    self.nonce = nonce
    self.salt = salt
    self.lastIndex = lastIndex
    self.lastTerm = lastTerm
  }

  mutating func addControl(_ control: LogRecord.Control, next: LogIndex, previousTerm: Term) {
    LogRecord.append(
      to: &buffer, origin: origin, batch: UInt32(origin), nonce: nonce, salt: salt, kind: control.rawValue, index: next,
      term: previousTerm)
  }

  mutating func add(_ operation: LogBatch.Operation) throws(StorageError) {
    switch operation {
    case .append(let entries):
      for entry in entries {
        precondition(entry.index == lastIndex + 1 && entry.term >= lastTerm, "entries are appended in order")
        changes.append(
          .append(
            index: entry.index, term: entry.term, offset: origin + buffer.count,
            configuration: entry.kind == .configuration ? entry.data : nil))
        LogRecord.append(
          to: &buffer, origin: origin, batch: UInt32(origin), nonce: nonce, salt: salt, kind: entry.kind.rawValue,
          index: entry.index, term: entry.term, appendedAt: entry.appendedAt, extensions: entry.extensions,
          data: entry.data)
        lastIndex = entry.index
        lastTerm = entry.term
      }
    case .truncate(let next, let term), .reset(let next, let term):
      addControl(.jump, next: next, previousTerm: term)
      changes.append(.jump(next: next, previousTerm: term))
      lastIndex = next - 1
      lastTerm = term
    case .compact, .beginSegment: break
    }
  }

  mutating func takeEmptyBuffer() -> [UInt8] {
    var empty = buffer
    buffer = []
    empty.removeAll(keepingCapacity: true)
    return empty
  }
}
