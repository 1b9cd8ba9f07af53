import Glibc
import NIOCore
import ProconsulProxySpec

/// An address of a cluster, and what a worker has seen of it.
final class Instance {
  /// Seconds in which what was seen loses all but 1/e of its weight.
  private static let memory = 5.0
  /// Seconds. Differences below this are noise of schedulers rather than of instances.
  private static let latencyFloor = 0.005

  var endpoint: ProxyEndpoint
  let name: String
  /// Its weight as a multiple of the mean.
  var share = 1.0
  /// Requests or connections under way.
  var active = 0
  /// In a row.
  var failures = 0
  var ejections = 0
  var ejectedUntil = NIODeadline.distantPast
  /// Its connections, from the first request on.
  var pool: Pool?
  /// Seconds: jumps up to a slow response, and falls only with time (peak EWMA).
  private var latency = 0.0
  private var seenAt: NIODeadline?

  init(_ endpoint: ProxyEndpoint) {
    self.endpoint = endpoint
    name = endpoint.name
  }

  var weight: Int { max(endpoint.weight, 1) }
  var load: Double { Double(active) / share }

  private func freshness(_ now: NIODeadline) -> Double {
    seenAt.map { exp(min(($0 - now).seconds, 0) / Self.memory) } ?? 0
  }

  func observe(_ time: TimeAmount, _ now: NIODeadline) {
    let kept = freshness(now)
    latency = max(time.seconds, latency * kept + time.seconds * (1 - kept))
    seenAt = now
  }

  /// How long one more request would take, roughly. It fades while the instance is avoided, so that it is tried again.
  func cost(_ now: NIODeadline) -> Double {
    // Until its first response an instance gets one request at a time.
    if seenAt == nil, active > 0 { return 1000 * load }
    let kept = freshness(now)
    // Failing is often fast, which must not attract requests.
    return (latency * kept + Self.latencyFloor) * (load + 1) * (1 + Double(min(failures, 100)) * kept / 4)
  }
}

extension ProxyEndpoint {
  var name: String {
    !socketPath.isEmpty ? socketPath : address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
  }
}
