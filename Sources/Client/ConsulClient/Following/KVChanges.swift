import Basics

/// Every change under a prefix, in order and without gaps: `/v1/kv-changes` as a sequence.
///
///     let (pairs, index) = try await client.kv.snapshot(prefix: "app/")
///     for try await page in client.kv.changes(prefix: "app/", after: index) { … }
///
/// An element is one or more whole transactions; a program that stores its `index` and `history` can resume there. The sequence outlasts
/// restarts and elections. It throws `HistoryGone` if the loop was too slow or a snapshot was restored, and what a retry cannot
/// mend, such as a denial. It ends when its task is cancelled.
public struct KVChanges: AsyncSequence, Sendable {
  let store: KeyValueStore
  let prefix: String
  let start: UInt64
  let history: String?
  let options: QueryOptions
  let onFailure: @Sendable (any Error) -> Void
  var pause: Pause = { try await Task.sleep(for: $0) }

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(changes: self, index: start, history: history) }

  public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
    fileprivate let changes: KVChanges
    /// All changes up to here were returned.
    public fileprivate(set) var index: UInt64
    fileprivate var history: String?

    public mutating func next() async throws -> KVPage<KVChange>? {
      var options = changes.options
      options.waitTime = options.waitTime ?? Watch.queryWait
      var failures = 0
      while !Task.isCancelled {
        do {
          let page = try await changes.store.nextChanges(
            prefix: changes.prefix, after: index, history: history, options)
          index = page.index
          history = page.history ?? history
          failures = 0
          if !page.elements.isEmpty { return page }
        } catch {
          if Task.isCancelled { break }
          guard (error as? ClientError)?.isTemporary == true else { throw error }
          changes.onFailure(error)
          failures += 1
          try? await changes.pause(retryBackoff.delay(after: failures, jitter: 1...2))
        }
      }
      return nil
    }
  }
}

extension KeyValueStore {
  /// Follows the changes under a prefix. `onFailure` learns of the errors that are retried.
  public func changes(
    prefix: String, after index: UInt64, history: String? = nil, _ options: QueryOptions = QueryOptions(),
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) -> KVChanges {
    KVChanges(store: self, prefix: prefix, start: index, history: history, options: options, onFailure: onFailure)
  }
}
