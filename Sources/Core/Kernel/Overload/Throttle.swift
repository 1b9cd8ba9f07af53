import Basics
import NIOCore
import Model
import ProconsulTelemetry
import Synchronization

/// A request rate limit that an operator has set for one token or one address.
package struct Throttle: Record {
  package enum Target: Hashable, Sendable, CustomStringConvertible {
    case token(accessor: String)
    case address(IPAddress)

    package var description: String {
      switch self {
      case .token(let accessor): "token \(accessor)"
      case .address(let address): "address \(address)"
      }
    }
  }

  package static let countMax = 1024

  /// Exactly one of `accessorID` and `address` is set.
  package var accessorID = ""
  package var address = ""
  /// Requests per second, at each server.
  package var rate = 0

  package init() {}

  package static let schema = Schema<Throttle>("Throttle") {
    $0.field("AccessorID", \.accessorID, .omitEmpty)
    $0.field("Address", \.address, .omitEmpty)
    $0.field("Rate", \.rate)
  }

  /// The throttled caller; nil unless the record names exactly one valid accessor ID or IP address.
  package var target: Target? {
    if accessorID.isEmpty { return IPAddress(address).map { .address($0) } }
    guard address.isEmpty, UUIDSyntax.problem(of: accessorID) == nil else { return nil }
    return .token(accessor: accessorID.folded)
  }
}

/// Enforces throttles on one server. Requests over the rate are delayed, because a client that is rejected often
/// retries immediately.
package final class ThrottleEnforcer: Sendable {
  package enum Admission: Equatable {
    case now
    case after(TimeAmount)
    case refused
  }

  private struct Enforced {
    let throttle: Throttle
    var bucket: TokenBucket
  }

  /// The longest delay of a request, in nanoseconds. It is well below the agents' timeout for a server.
  private static let waitMax: UInt64 = 5_000_000_000
  /// The RPC methods that are never throttled. Otherwise an operator could not lift a throttle, agents would abandon
  /// their server or apply their ACL down policy, and locks would be lost.
  private static let exemptMethods = [
    "Operator.", "Status.", "ACL.TokenRead", "ACL.PolicyResolve", "ACL.RoleResolve", "Session.Renew",
  ]
  private static let exemptRoutes = ["/v1/operator/", "/v1/status/", "/v1/session/renew/"]
  private static let delayed = MetricsRegistry.shared.counter("throttle.delayed")
  private static let refused = MetricsRegistry.shared.counter("throttle.refused")

  private let enforced = Mutex<[Throttle.Target: Enforced]>([:])
  private let hasAny = Atomic(false)

  package init() {}

  /// Whether any throttle exists. Reading this takes no lock.
  package var isActive: Bool { hasAny.load(ordering: .relaxed) }

  package var all: [Throttle] {
    enforced.withLock { $0.sorted { $0.key.description < $1.key.description }.map(\.value.throttle) }
  }

  /// Replaces all throttles. Unchanged throttles keep their token buckets.
  package func replace(by throttles: [Throttle], now: UInt64 = MonotonicClock.now()) {
    enforced.withLock { enforced in
      let before = exchange(&enforced, with: [:])
      for throttle in throttles {
        guard let target = throttle.target, throttle.rate > 0 else { continue }
        let known = before[target]?.throttle == throttle ? before[target] : nil
        enforced[target] =
          known ?? Enforced(throttle: throttle, bucket: TokenBucket(rate: Double(throttle.rate), now: now))
      }
      hasAny.store(!enforced.isEmpty, ordering: .relaxed)
    }
  }

  /// - Parameter operation: an RPC method, or a route of the HTTP API.
  package func admit(_ target: Throttle.Target, to operation: String, now: UInt64 = MonotonicClock.now()) -> Admission {
    enforced.withLock { enforced in
      guard let place = enforced.index(forKey: target), !Self.isExempt(operation) else { return .now }
      guard let wait = enforced.values[place].bucket.reserve(now: now, waitMax: Self.waitMax) else {
        Self.refused.increment()
        return .refused
      }
      if wait == 0 { return .now }
      Self.delayed.increment()
      return .after(.nanoseconds(Int64(wait)))
    }
  }

  /// - Parameter address: "" for a Unix socket.
  package func admit(address: String, to operation: String) -> Admission {
    guard isActive, let address = IPAddress(address) else { return .now }
    return admit(.address(address), to: operation)
  }

  private static func isExempt(_ operation: String) -> Bool {
    (operation.hasPrefix("/") ? exemptRoutes : exemptMethods).contains { operation.hasPrefix($0) }
  }
}
