extension RaftNode {
  private static let entriesPerRead: LogIndex = 256
  private static let bytesPerRead = 1 << 20

  /// Visits the applied entries after an index that the log still has, in no particular order. It reads from the disk, so it
  /// must not run on an event loop.
  ///
  /// - Returns: false if some entries could not be visited, because they have been compacted.
  package func visitEntries(after index: LogIndex, _ visit: (LogEntry) -> Void) throws(StorageError) -> Bool {
    // Compaction moves the start of the log at any time, so the reading begins at the end.
    var end = appliedIndex
    while end > index {
      let start = end - min(end - index, Self.entriesPerRead) + 1
      var next = start
      while next <= end {
        let entries: [LogEntry]
        do throws(StorageError) {
          entries = try storage.log.entries(first: next, last: end, bytesMax: Self.bytesPerRead)
        } catch {
          guard case .missing = error else { throw error }
          return false
        }
        guard let last = entries.last else { return false }
        entries.forEach(visit)
        next = last.index + 1
      }
      end = start - 1
    }
    return true
  }
}
