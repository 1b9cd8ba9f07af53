import Basics
import NIOCore
import ProconsulMeshRules
import Synchronization

/// The token bucket of a rate limit, shared by all workers. It starts full and refills continuously.
final class RateLimiter: Sendable {
  let limit: LocalRateLimit
  private let bucket: Mutex<TokenBucket>

  init(_ limit: LocalRateLimit) {
    self.limit = limit
    let rate = Double(limit.tokensPerFill) / Double(limit.fillInterval)
    bucket = Mutex(TokenBucket(rate: rate, burst: Double(limit.maxTokens), now: 0))
  }

  func takeToken(at now: NIODeadline) -> Bool {
    limit.maxTokens > 0 && bucket.withLock { $0.take(now: now.uptimeNanoseconds) }
  }
}
