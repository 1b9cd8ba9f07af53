import Synchronization

/// Limits the connections per client address, so that one client cannot use them all.
package final class ConnectionLimit: Sendable {
  private let perClient: Mutex<(limit: Int, counts: [String: Int])>

  /// - Parameter limit: 0 for no limit.
  package init(_ limit: Int) { perClient = Mutex((limit, [:])) }

  /// For configuration reloads; existing connections stay open.
  func set(_ limit: Int) { perClient.withLock { $0.limit = limit } }

  var limit: Int { perClient.withLock { $0.limit } }

  /// The addresses with an open connection.
  var clients: Set<String> { Set(perClient.withLock { $0.counts }.keys) }

  /// Counts one more connection, until `release`. False if the limit is reached.
  package func acquire(_ client: String) -> Bool {
    perClient.withLock { state in
      let count = state.counts[client] ?? 0
      guard state.limit <= 0 || count < state.limit else { return false }
      state.counts[client] = count + 1
      return true
    }
  }

  package func release(_ client: String) {
    perClient.withLock { state in
      let remaining = (state.counts[client] ?? 1) - 1
      state.counts[client] = remaining > 0 ? remaining : nil
    }
  }
}
