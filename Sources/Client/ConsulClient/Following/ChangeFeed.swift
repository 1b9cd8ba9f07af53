import Basics

/// Every change under a prefix of keys.
public typealias KVChanges = ChangeFeed<KVChange>

/// Every change of some keys or of the catalog, in order and without gaps.
///
///     let (pairs, index) = try await client.kv.snapshot(prefix: "app/")
///     for try await page in client.kv.changes(prefix: "app/", after: index) { … }
///
/// An element is one or more whole transactions; an application that stores its `index` and `history` can resume there.
/// The sequence survives restarts and elections. It throws `HistoryGone` if the loop was too slow or a snapshot was
/// restored, and also errors that a retry cannot fix, such as a permission denial. It ends when its task is cancelled.
public struct ChangeFeed<Change: Sendable>: AsyncSequence, Sendable {
  let read: @Sendable (_ index: UInt64, _ history: String?, QueryOptions) async throws -> KVPage<Change>
  let start: UInt64
  let history: String?
  let options: QueryOptions
  let onFailure: @Sendable (any Error) -> Void
  var pause: Pause = { try await Task.sleep(for: $0) }

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(changes: self, index: start, history: history) }

  public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
    fileprivate let changes: ChangeFeed
    /// All changes up to here were returned.
    public fileprivate(set) var index: UInt64
    fileprivate var history: String?

    public mutating func next() async throws -> KVPage<Change>? {
      var options = changes.options
      options.waitTime = options.waitTime ?? Watch.queryWait
      var failures = 0
      while !Task.isCancelled {
        do {
          let page = try await changes.read(index, history, options)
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
    KVChanges(
      read: { try await nextChanges(prefix: prefix, after: $0, history: $1, $2) }, start: index, history: history,
      options: options, onFailure: onFailure)
  }
}

extension Catalog {
  /// Follows the changes to nodes, instances and checks. Errors that are retried are reported to `onFailure`.
  public func changes(
    after index: UInt64, history: String? = nil, _ options: QueryOptions = QueryOptions(),
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) -> ChangeFeed<CatalogChange> {
    ChangeFeed(
      read: { try await nextChanges(after: $0, history: $1, $2) }, start: index, history: history, options: options,
      onFailure: onFailure)
  }
}
