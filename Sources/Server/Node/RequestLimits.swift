import Basics
import Logging
import Model
import ProconsulTelemetry
import Synchronization

/// Limits of requests per second (`limits.request_limits`).
package struct RequestLimits: Sendable, Equatable {
  package enum Mode: String, Sendable {
    case disabled
    /// Excess requests are counted and logged.
    case permissive
    /// Excess requests are also rejected.
    case enforcing
  }

  package var mode = Mode.disabled
  /// Infinite for no limit.
  package var readRate = Double.infinity
  package var writeRate = Double.infinity

  package init() {}
}

/// Enforces the configured request limits.
package final class RequestLimiter: Sendable {
  package enum Kind: String { case read, write }

  private struct State {
    var limits: RequestLimits
    var reads: TokenBucket
    var writes: TokenBucket
  }

  private let state: Mutex<State?>
  /// Outside the lock: without limits, nothing is locked.
  private let isActive: Atomic<Bool>
  private let logger: Logger

  init(_ limits: RequestLimits, logger: Logger) {
    state = Mutex(Self.state(limits))
    isActive = Atomic(limits.mode != .disabled)
    self.logger = logger
  }

  private static func state(_ limits: RequestLimits) -> State? {
    if limits.mode == .disabled { return nil }
    let now = MonotonicClock.now()
    return State(
      limits: limits, reads: TokenBucket(rate: limits.readRate, now: now),
      writes: TokenBucket(rate: limits.writeRate, now: now))
  }

  /// The current limits.
  var limits: RequestLimits { state.withLock { $0?.limits } ?? RequestLimits() }

  /// For configuration reloads.
  func set(_ limits: RequestLimits) {
    let changed = state.withLock { state in
      if (state?.limits ?? RequestLimits()) == limits { return false }
      state = Self.state(limits)
      return true
    }
    if changed { isActive.store(limits.mode != .disabled, ordering: .releasing) }
  }

  /// Whether a request may be executed.
  package func allows(_ kind: Kind, _ method: String) -> Bool {
    if !isActive.load(ordering: .acquiring) { return true }
    let now = MonotonicClock.now()
    let exceeded: RequestLimits.Mode? = state.withLock { state in
      let isWithin = (kind == .read ? state?.reads.take(now: now) : state?.writes.take(now: now)) ?? true
      return isWithin ? nil : state?.limits.mode
    }
    guard let mode = exceeded else { return true }
    let type = "global/\(kind.rawValue)"
    MetricsRegistry.shared.counter(
      "rpc.rate_limit.exceeded",
      [MetricLabel("limit_type", type), MetricLabel("op", method), MetricLabel("mode", mode.rawValue)]
    ).increment()
    logger.debug(
      "RPC exceeded allowed rate limit",
      metadata: ["rpc": "\(method)", "limit_type": "\(type)", "limit_enforced": "\(mode == .enforcing)"])
    return mode != .enforcing
  }
}
