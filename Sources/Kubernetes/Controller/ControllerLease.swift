import Basics
import ConsulClient
import Logging
import Model

/// A Lease of Kubernetes that one replica holds at a time. Unlike a lock in the servers' store, it outlasts their restarts.
struct ControllerLease: Sendable {
  /// Others take over once they have seen no renewal for this long. Each uses only its own clock.
  private static let duration = Duration.seconds(15)
  /// The holder stops once it has not renewed for this long.
  private static let renewalDeadline = Duration.seconds(10)
  private static let interval = Duration.seconds(2)

  let name: String
  let holder: String
  let api: KubernetesAPI
  let logger: Logger

  private var path: String { "/apis/coordination.k8s.io/v1/namespaces/\(api.namespace)/leases/\(name)" }

  /// Runs `work` whenever this replica holds the lease, and cancels it when the lease is lost.
  func run(_ work: @escaping @Sendable () async -> Void) async {
    await RetryLoop("hold the lease", logger).run(pause: .zero) {
      let acquiredAt = try await acquire()
      logger.info("this replica leads")
      await withTaskGroup(of: Void.self) { tasks in
        tasks.addTask { await work() }
        await keep(since: acquiredAt)
        tasks.cancelAll()
      }
      logger.info("this replica no longer leads")
      if Task.isCancelled { await Task { try? await withTimeout(Self.interval, release) }.value }
    }
  }

  /// - Returns: a time before the lease was written.
  private func acquire() async throws -> ContinuousClock.Instant {
    var seen = (version: "", at: ContinuousClock.now)
    while true {
      let lease = try await read()
      let now = ContinuousClock.now
      if lease.version != seen.version { seen = (lease.version, now) }
      if ["", holder].contains(lease.spec.text("holderIdentity")) || now - seen.at > Self.duration {
        do {
          try await write(holder, over: lease)
          return now
        } catch let error as ClientError where error.isConflict {}
      }
      try await Task.sleep(for: Self.interval)
    }
  }

  /// Returns when the lease is lost, or the task is cancelled.
  private func keep(since: ContinuousClock.Instant) async {
    var renewedAt = since
    while (try? await Task.sleep(for: Self.interval)) != nil {
      let now = ContinuousClock.now
      let left = renewedAt + Self.renewalDeadline - now
      guard left > .zero else { return }
      guard let isHeld = try? await withTimeout(left, { try await replace(by: holder) }) else { continue }
      guard isHeld else { return }
      renewedAt = now
    }
  }

  @Sendable private func release() async throws { _ = try await replace(by: "") }

  /// - Returns: false if another replica holds the lease.
  private func replace(by next: String) async throws -> Bool {
    let lease = try await read()
    guard lease.spec.text("holderIdentity") == holder else { return false }
    try await write(next, over: lease)
    return true
  }

  private func read() async throws -> KubernetesObject {
    guard let lease = try await api.get(path) else {
      throw ObjectProblem("the Lease \(api.namespace)/\(name) does not exist; apply the manifests again")
    }
    return lease
  }

  private func write(_ holder: String, over lease: KubernetesObject) async throws {
    // Kubernetes requires six digits after the point.
    let now = Timestamp(unixSeconds: WallClock.now().unixSeconds).description.dropLast() + ".000000Z"
    let spec: Dynamic = [
      "holderIdentity": .string(holder), "leaseDurationSeconds": .int(Self.duration.components.seconds),
      "renewTime": .string(String(now)),
    ]
    try await api.patch(path, ["spec": spec], ifVersion: lease.version)
  }
}
