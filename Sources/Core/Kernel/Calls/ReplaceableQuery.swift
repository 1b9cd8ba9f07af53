import Synchronization

/// A pending read that can be replaced by another, if its answer is too stale.
package final class ReplaceableQuery: PendingQuery {
  private struct State {
    var current: (any PendingQuery)?
    var isReplaced = false
    var isCancelled = false
  }

  private let state = Mutex(State())

  package init() {}

  /// Sets the first read, which may already have been answered and replaced.
  package func begin(with query: (any PendingQuery)?) {
    let isUnwanted = state.withLock { state in
      if !state.isReplaced { state.current = query }
      return state.isCancelled
    }
    if isUnwanted { query?.cancel() }
  }

  package func replace(by query: (any PendingQuery)?) {
    let isUnwanted = state.withLock { state in
      state.isReplaced = true
      state.current = query
      return state.isCancelled
    }
    if isUnwanted { query?.cancel() }
  }

  package func cancel() {
    let current = state.withLock { state in
      state.isCancelled = true
      defer { state.current = nil }
      return state.current
    }
    current?.cancel()
  }
}
