import NIOCore
import ProconsulProxySpec
import ProconsulSystem

/// An endpoint of a cluster, with what one worker has observed of it.
final class Instance {
  /// The time constant of the latency estimate, in seconds.
  private static let decayTime = 5.0
  /// In seconds. Smaller differences are scheduling noise.
  private static let latencyFloor = 0.005

  var endpoint: ProxyEndpoint
  let name: String
  /// Its weight divided by the mean weight.
  var relativeWeight = 1.0
  /// Requests or TCP connections in flight.
  var activeCount = 0
  var consecutiveFailures = 0
  var consecutiveGatewayFailures = 0
  /// The share of recent requests that it has not served, from 0 to 1. Only successes lower it, not time.
  private(set) var failureRate = 0.0
  var ejectionCount = 0
  var ejectedUntil = NIODeadline.distantPast
  /// Created for the first request.
  var pool: ConnectionPool?
  /// Created for the first TCP connection.
  var persistentConnections: PersistentConnectionPool?
  /// Peak EWMA in seconds: it jumps up to a slow response, and decays only with time.
  private var latency = 0.0
  private var observedAt: NIODeadline?

  init(_ endpoint: ProxyEndpoint) {
    self.endpoint = endpoint
    name = endpoint.name
  }

  func drainPools() {
    pool.take()?.drain()
    persistentConnections.take()?.drain()
  }

  var weight: Int { max(endpoint.weight, 1) }
  var load: Double { Double(activeCount) / relativeWeight }

  /// The weight that the last observation still has, from 1 down to 0.
  private func decay(at now: NIODeadline) -> Double {
    guard let observedAt else { return 0 }
    return Platform.exponential(min((observedAt - now).seconds, 0) / Self.decayTime)
  }

  func observe(latency sample: TimeAmount, at now: NIODeadline) {
    let decay = decay(at: now)
    latency = max(sample.seconds, latency * decay + sample.seconds * (1 - decay))
    observedAt = now
  }

  func count(_ outcome: Outcome) {
    consecutiveFailures = outcome.isFailure ? consecutiveFailures + 1 : 0
    consecutiveGatewayFailures = outcome == .gatewayFailure ? consecutiveGatewayFailures + 1 : 0
    failureRate += ((outcome == .success ? 0 : 1) - failureRate) / 5
  }

  /// Roughly how long one more request would take. It decays while the instance is avoided, so that it gets another chance.
  func cost(at now: NIODeadline) -> Double {
    // Until its first response, an instance gets one request at a time.
    if observedAt == nil, activeCount > 0 { return 1000 * load }
    let decay = decay(at: now)
    let penalty = 1 + Double(min(consecutiveFailures, 100)) * decay / 4
    return (latency * decay + Self.latencyFloor) * (load + 1) * penalty
  }
}

extension ProxyEndpoint {
  var name: String {
    if !socketPath.isEmpty { return socketPath }
    return address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
  }
}
