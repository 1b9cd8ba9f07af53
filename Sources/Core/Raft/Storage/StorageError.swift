/// Why durable state cannot be used. Each case names the file and what an operator needs to know.
package enum StorageError: Error, Sendable, Equatable, CustomStringConvertible {
  case disk(DiskError)
  /// No space left; acknowledged data is unaffected.
  case full(DiskError)
  /// No new log segment could be created: the disk is full or faulty, or file descriptors ran out. Nothing was written or lost,
  /// and the log continues once the cause is fixed.
  case noSegment(DiskError)
  /// Another process uses the directory.
  case inUse(path: String)
  /// Acknowledged content is damaged from `offset` on.
  case corrupt(file: String, offset: UInt64, reason: String)
  /// Written by a newer release.
  case newerFormat(file: String, version: UInt32, supported: UInt32)
  /// Entries between `expected` and `found` are missing.
  case gap(file: String, expected: LogIndex, found: LogIndex)
  /// No server has an intact copy of these entries. The upper bound is the maximum if the end of the log is unknown.
  case lost(entries: ClosedRange<LogIndex>, cause: String?)
  /// The directory holds Consul's state, which is neither read nor overwritten.
  case foreign(path: String)
  /// An earlier write or sync failed. Only a restart can tell what is on disk.
  case failedBefore(String)
  /// The requested entry or snapshot does not exist (any more).
  case missing(path: String)

  init(_ error: DiskError) {
    self = error.isOutOfSpace ? .full(error) : .disk(error)
  }

  /// The error of a stored snapshot's reader.
  init(reading error: any Error) { self = error as? StorageError ?? .failedBefore("\(error)") }

  /// Whether the operation can be retried later as if it had never been attempted.
  var leavesLogIntact: Bool {
    if case .noSegment = self { true } else { false }
  }

  /// Whether stored content is wrong or gone, as opposed to a disk that is full, or a process without permission.
  var isDamage: Bool {
    switch self {
    case .corrupt, .gap: true
    case .disk(let error): error.isDamage
    default: false
    }
  }

  package var description: String {
    switch self {
    case .disk(let error): error.description
    case .full(let error): "no space left on device: \(error)"
    case .noSegment(let error): "cannot create a log segment, nothing was written: \(error)"
    case .inUse(let path): "\(path) is in use by another process"
    case .corrupt(let file, let offset, let reason): "\(file) is corrupt at offset \(offset): \(reason)"
    case .newerFormat(let file, let version, let supported):
      "\(file) has format version \(version); this release reads up to version \(supported)"
    case .gap(let file, let expected, let found):
      "\(file): log entries are missing: expected index \(expected), found \(found)"
    case .lost(let entries, let cause):
      (cause.map { "\($0); " } ?? "") + "no server has an intact copy of \(entries.entriesText)"
    case .foreign(let path):
      "\(path) holds the state of Consul; move the data with a snapshot or by joining its cluster"
    case .failedBefore(let reason): "storage failed earlier (\(reason)); restart to recover"
    case .missing(let path): "\(path) does not exist"
    }
  }
}

/// Runs disk operations and converts their errors to `StorageError`.
func onDisk<T>(_ body: () throws(DiskError) -> T) throws(StorageError) -> T {
  do { return try body() } catch { throw StorageError(error) }
}
