import Basics

/// The current answer to a read, and then each one that differs: blocking queries as a sequence.
///
///     for try await pair in client.watch({ try await client.kv.get("web/color", $0) }) { … }
///
/// The next query starts when the loop asks for it, so a slow loop skips states and never lags. It outlasts restarts, elections,
/// restored snapshots and overload. It throws what a retry cannot fix, such as a denial, and ends when its task is cancelled.
public struct Updates<Value: Sendable & Equatable>: AsyncSequence, Sendable {
  /// A read that passes the options on.
  public typealias Read = @Sendable (QueryOptions) async throws -> Answer<Value>

  let options: QueryOptions
  let read: Read
  let onFailure: @Sendable (any Error) -> Void
  var retriesEverything = false
  var pause: Pause = { try await Task.sleep(for: $0) }

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(updates: self) }

  public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
    fileprivate let updates: Updates
    fileprivate var last: Value?
    /// Nil when the next query must not block.
    fileprivate var seen: QueryMetadata?

    public mutating func next() async throws -> Value? {
      var failures = 0
      while !Task.isCancelled {
        do {
          if let value = try await change() { return value }
          failures = 0
        } catch {
          if Task.isCancelled { break }
          guard updates.retriesEverything || (error as? ClientError)?.isTemporary == true else { throw error }
          updates.onFailure(error)
          // The agent that comes back may have another state.
          seen = nil
          failures += 1
          try? await updates.pause(retryBackoff.delay(after: failures, jitter: 1...2))
        }
      }
      return nil
    }

    /// Nil if the query returned the same value.
    private mutating func change() async throws -> Value? {
      var options = updates.options
      if let seen {
        options.waitIndex = seen.index
        options.waitHash = seen.contentHash
        options.waitTime = options.waitTime ?? Watch.queryWait
      }
      let answer = try await updates.read(options)
      let hasAdvanced =
        seen.map { ($0.index, $0.contentHash) != (answer.metadata.index, answer.metadata.contentHash) } ?? true
      // The lower index of a restored state is adopted, too.
      seen = answer.metadata
      // A read that does not block must not spin.
      if !hasAdvanced { try await updates.pause(.seconds(1)) }
      guard last != answer.value else { return nil }
      last = answer.value
      return answer.value
    }
  }
}

extension ConsulClient {
  /// Follows any read that supports blocking queries. `onFailure` learns of the errors that are retried.
  public func watch<Value>(
    options: QueryOptions = QueryOptions(), _ read: @escaping Updates<Value>.Read,
    onFailure: @escaping @Sendable (any Error) -> Void = { _ in }
  ) -> Updates<Value> {
    Updates(options: options, read: read, onFailure: onFailure)
  }
}

let retryBackoff = Backoff(from: .milliseconds(250), upTo: .seconds(8))
