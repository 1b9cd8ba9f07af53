import NIOCore
import ProconsulMeshRules
import Synchronization

/// What all workers share, whatever the configuration.
final class SharedState: Sendable {
  let keySets: JWKSCache
  let probedPorts: [Int]
  let tap = Tap()
  let startedAt = ContinuousClock.now
  /// The number of parts of the configuration that are closed because they cannot be enforced.
  let closedParts = Atomic(0)
  let auditedCalls = Mutex(AuditedCalls())
  private let workers = Mutex<[WorkerHandle]>([])

  init(keySets: JWKSCache, probedPorts: [Int] = []) {
    self.keySets = keySets
    self.probedPorts = probedPorts
  }

  func note(_ call: AuditedCall) { auditedCalls.withLock { $0.add(call) } }

  func register(_ worker: WorkerHandle) { workers.withLock { $0.append(worker) } }

  /// Adds up the metrics of all workers, visiting one event loop after the other.
  func collectMetrics(on loop: any EventLoop) -> EventLoopFuture<PrometheusSamples> {
    var common = PrometheusSamples()
    let closed = Double(closedParts.load(ordering: .relaxed))
    common.add(family: "consul_proxy_closed_parts gauge", "consul_proxy_closed_parts", closed)
    var total = loop.makeSucceededFuture(common)
    for (index, handle) in workers.withLock({ $0 }).enumerated() {
      total = total.hop(to: handle.loop).map { samples in
        var samples = samples
        handle.worker.addMetrics(to: &samples, isFirst: index == 0)
        return samples
      }
    }
    return total.hop(to: loop)
  }

  func countConnectFailures(on loop: any EventLoop) -> EventLoopFuture<Int> {
    let counts = workers.withLock { $0 }.map { handle in
      handle.run { $0.clusters.values.reduce(0) { $0 + $1.stats.connectFailures } }
    }
    return EventLoopFuture.reduce(0, counts, on: loop) { $0 + $1 }
  }
}
