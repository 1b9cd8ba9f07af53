import NIOCore
import ProconsulMeshRules
import Synchronization

/// The tokens of a rate limit, shared by all workers. It starts full and refills continuously.
final class TokenBucket: Sendable {
  let limit: LocalRateLimit
  private let state: Mutex<(tokens: Double, filledAt: NIODeadline)>

  init(_ limit: LocalRateLimit) {
    self.limit = limit
    state = Mutex((Double(limit.maxTokens), .distantPast))
  }

  func takeToken(at now: NIODeadline) -> Bool {
    state.withLock { state in
      let elapsed = max((now - state.filledAt).seconds, 0)
      let gained = elapsed * Double(limit.tokensPerFill) / Double(limit.fillInterval)
      state.tokens = min(state.tokens + gained, Double(limit.maxTokens))
      state.filledAt = max(now, state.filledAt)
      guard state.tokens >= 1 else { return false }
      state.tokens -= 1
      return true
    }
  }
}
