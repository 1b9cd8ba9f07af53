import NIOCore
import ProconsulMeshRules
import Synchronization

/// How many of something all workers have together. A limit that is nil or negative is none.
final class Gauge: Sendable {
  private let count = Atomic(0)

  /// False, and nothing is added, if the limit is reached.
  @discardableResult func add(upTo limit: Int? = nil) -> Bool {
    let new = count.add(1, ordering: .relaxed).newValue
    guard let limit, limit >= 0, new > limit else { return true }
    remove()
    return false
  }

  func remove() { count.subtract(1, ordering: .relaxed) }
  func hasReached(_ limit: Int?) -> Bool { limit.map { $0 >= 0 && count.load(ordering: .relaxed) >= $0 } ?? false }
}

/// The circuit breakers of a cluster.
struct Breakers: Sendable {
  let connections = Gauge()
  /// Requests that wait for a connection.
  let pending = Gauge()
  let requests = Gauge()
}

/// The rate limit of all workers together.
final class TokenBucket: Sendable {
  let limit: LocalRateLimit
  private let state: Mutex<(tokens: Double, at: NIODeadline)>

  init(_ limit: LocalRateLimit) {
    self.limit = limit
    state = Mutex((Double(limit.maxTokens), .distantPast))
  }

  func admits(_ now: NIODeadline) -> Bool {
    func happens(_ percent: Int) -> Bool { percent >= 100 || Int.random(in: 0..<100) < percent }
    guard happens(limit.enabled) else { return true }
    let hasToken = state.withLock { state in
      let gained = max((now - state.at).seconds, 0) * Double(limit.tokensPerFill) / Double(limit.fillInterval)
      state = (min(state.tokens + gained, Double(limit.maxTokens)), max(now, state.at))
      guard state.tokens >= 1 else { return false }
      state.tokens -= 1
      return true
    }
    return hasToken || !happens(limit.enforced)
  }
}
