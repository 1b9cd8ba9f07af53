/// Allows only one write at a time per service or check: the servers might carry out two concurrent ones in the wrong order. A
/// value; its owner provides the lock.
struct WriteOrder: Sendable {
  /// Entries being written, with the waiting writes for each.
  private var waiting: [String: [@Sendable () -> Void]] = [:]

  /// Locks all of `entries`, or none.
  ///
  /// - Parameter retry: stored if one of them is locked, and returned by `release`.
  /// - Returns: Whether the write may begin.
  mutating func take(_ entries: some Collection<String>, orLater retry: @escaping @Sendable () -> Void) -> Bool {
    if let taken = entries.first(where: { waiting[$0] != nil }) {
      waiting[taken]?.append(retry)
      return false
    }
    for entry in entries { waiting[entry] = [] }
    return true
  }

  /// - Returns: the writes that waited for one of them.
  mutating func release(_ entries: some Collection<String>) -> [@Sendable () -> Void] {
    entries.flatMap { waiting.removeValue(forKey: $0) ?? [] }
  }
}
