/// Storage for log entries. Writes come from one thread at a time; reads may come from another.
package protocol LogStorage: AnyObject, Sendable {
  /// The contents of the log when it was opened.
  func recovered() -> RecoveredLog
  /// Executes all operations in order; on return they are durable.
  ///
  /// - Throws: `noSegment` if there is no room for the batch: nothing was written, and the log remains usable. After any other
  ///   error the log is unusable: no part of the batch counts as written, and every later call throws.
  func write(_ batch: LogBatch) throws(StorageError)
  /// Entries `first ... last`, fewer if they exceed `bytesMax` (but at least one).
  func entries(first: LogIndex, last: LogIndex, bytesMax: Int) throws(StorageError) -> [LogEntry]
  /// Bytes that the entries occupy.
  var retainedBytes: Int { get }
  /// Checks the stored bytes from `cursor` on, and deducts them from `budget`. `damage` tells the result.
  ///
  /// - Returns: where to go on; nil at the end.
  func verify(from cursor: LogCursor, budget: inout Int) -> LogCursor?
  /// Checks only that the files exist. `damage` tells the result.
  func verifyPresence()
  /// Nil unless reading has met damage that is still there.
  var damage: LogDamage? { get }
  func close()
}

extension LogStorage {
  /// Replaces the log unless it contains the end of this snapshot. A crash can come between storing a snapshot from the leader
  /// or an operator, and replacing the log.
  func `continue`(after snapshot: LogPosition) throws(StorageError) {
    guard recovered().term(at: snapshot.index) != snapshot.term else { return }
    try write(LogBatch([.reset(next: snapshot.index + 1, previousTerm: snapshot.term)]))
  }
}

/// The operations of one write.
package struct LogBatch: Sendable {
  package enum Operation: Sendable {
    case append(ArraySlice<LogEntry>)
    /// Deletes this entry and all that follow; `previousTerm` is the term of the entry before it.
    case truncate(from: LogIndex, previousTerm: Term)
    /// Deletes everything; the next entry has index `next` and follows one of `previousTerm`.
    case reset(next: LogIndex, previousTerm: Term)
    /// Entries up to and including this one are obsolete. They are durable.
    case compact(through: LogIndex)
    /// Writes this batch and later ones to a new file, if there is room for one.
    case beginSegment

    var isCompaction: Bool {
      if case .compact = self { true } else { false }
    }
  }

  package var operations: [Operation]
  /// Number and bytes of appended entries.
  package private(set) var entryCount = 0
  package private(set) var bytes = 0
  private(set) var beginsSegment = false

  package init(_ operations: [Operation] = []) {
    self.operations = []
    for operation in operations { add(operation) }
  }

  package mutating func add(_ operation: Operation) {
    if case .append(let entries) = operation {
      entryCount += entries.count
      for entry in entries { bytes &+= entry.cost }
    }
    if case .beginSegment = operation { beginsSegment = true }
    operations.append(operation)
  }

  /// Index of the first appended entry.
  var firstAppended: LogIndex? {
    for operation in operations {
      if case .append(let entries) = operation, let first = entries.first { return first.index }
    }
    return nil
  }

  /// Index and term of the last appended entry.
  var lastAppended: (index: LogIndex, term: Term)? {
    for operation in operations.reversed() {
      if case .append(let entries) = operation, let last = entries.last { return (last.index, last.term) }
    }
    return nil
  }
}

/// The contents of a log as the core needs them.
package struct RecoveredLog: Sendable, Equatable {
  /// Index and term of the entry before the first.
  package var baseIndex: LogIndex
  package var baseTerm: Term
  package var lastIndex: LogIndex
  /// First index and term of every run of equal terms, ascending.
  package var terms: [Run]
  /// All configuration entries.
  package var configurations: [ConfigurationEntry]

  package struct Run: Sendable, Equatable {
    package var first: LogIndex
    package var term: Term
  }

  package struct ConfigurationEntry: Sendable, Equatable {
    package var index: LogIndex
    package var data: [UInt8]
  }

  package init(baseIndex: LogIndex = 0, baseTerm: Term = 0) {
    self.baseIndex = baseIndex
    self.baseTerm = baseTerm
    lastIndex = baseIndex
    terms = []
    configurations = []
  }

  package var isEmpty: Bool { lastIndex == baseIndex }
  package var lastTerm: Term { terms.last?.term ?? baseTerm }
  var lastPosition: LogPosition { LogPosition(index: lastIndex, term: lastTerm) }

  mutating func append(index: LogIndex, term: Term, configuration: [UInt8]?) {
    lastIndex = index
    if terms.last?.term != term { terms.append(Run(first: index, term: term)) }
    if let configuration { configurations.append(ConfigurationEntry(index: index, data: configuration)) }
  }

  /// The term of an entry, or of the one before the first; nil for other indexes.
  func term(at index: LogIndex) -> Term? {
    if index == baseIndex { return baseTerm }
    guard index > baseIndex, index <= lastIndex else { return nil }
    return terms.last { $0.first <= index }?.term
  }

  /// Continues at `next`, after an entry of `previousTerm`. If the log has that entry, everything after it is deleted.
  /// Otherwise the whole log conflicts, as after a snapshot that replaced conflicting entries, and starts over.
  /// - Returns: whether the log starts over.
  @discardableResult
  mutating func jump(next: LogIndex, previousTerm: Term) -> Bool {
    guard next > baseIndex + 1, term(at: next - 1) == previousTerm else {
      self = RecoveredLog(baseIndex: next - 1, baseTerm: previousTerm)
      return true
    }
    lastIndex = next - 1
    while let run = terms.last, run.first > lastIndex { terms.removeLast() }
    while let entry = configurations.last, entry.index > lastIndex { configurations.removeLast() }
    return false
  }
}
