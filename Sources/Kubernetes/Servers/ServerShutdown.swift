import Basics
import ConsulClient
import Logging
import Model

/// Runs before the kubelet stops the server, and carries out the steps of `ScaleDown`.
struct ServerShutdown: Sendable {
  /// How long the Services may still lead to a terminating pod.
  private static let drainTime = Duration.seconds(2)
  /// Shorter than the pod's grace period, which the chart sets.
  private static let limit = Duration.seconds(110)

  let node: String
  let set: ServerSet
  let client: ConsulClient
  let logger: Logger

  func prepare() async {
    let drained = ContinuousClock.now + Self.drainTime
    let isNeeded = await isScalingDown()
    try? await Task.sleep(until: drained)
    guard isNeeded else { return }
    do {
      try await withTimeout(Self.limit, scaleDown)
    } catch {
      logger.error(
        "stopping before the surplus servers have left; if the leader is lost, restore the former number of replicas")
    }
  }

  /// An ordinary restart must not wait for a leader, so this asks only the local server.
  private func isScalingDown() async -> Bool {
    let size = try? await withTimeout(.seconds(10)) {
      await RetryLoop("read the number of servers", logger).untilSuccess(set.size) ?? nil
    }
    guard let size else { return false }
    let plan = ScaleDown(node: node, size: size)
    if plan.isSurplus(node) { return await peers()?.isEmpty != true }
    let servers = try? await withTimeout(Self.drainTime) {
      let request = APIRequest("GET", "/v1/operator/raft/configuration", QueryOptions(), ["stale": "true"])
      return try await client.perform(request).json().items("Servers")
    }
    return servers?.contains { plan.isSurplus($0.text("Node")) } == true
  }

  /// The peers that the local server knows: none before a cluster has formed, and nil if it does not answer.
  private func peers() async -> [Dynamic]? {
    try? await client.perform(APIRequest("GET", "/v1/status/peers", QueryOptions(), ["stale": "true"])).json().array
  }

  @Sendable private func scaleDown() async {
    var isDone = false
    var isLeaving = false
    await RetryLoop("let the surplus servers leave", logger).run(pause: .milliseconds(250), while: { !isDone }) {
      // A server may exit without having answered the request to leave.
      if isLeaving, await peers() == nil { return isDone = true }
      switch try await nextStep() {
      case .stop: isDone = true
      case .wait: break
      case .waitForHealth: throw ObjectProblem("too few of the servers that stay are healthy voters")
      case .transferLeadership(let id):
        logger.info("transferring leadership to a server that stays", metadata: ["server": "\(id)"])
        _ = try await client.operator.transferLeadership(to: id)
      case .remove(let id, let lost):
        logger.info("removing a surplus server that is not healthy", metadata: ["server": "\(lost)"])
        try await client.operator.removePeer(id: id)
        try await client.agent.forceLeave(lost)
      case .leave:
        logger.info("leaving the datacenter, because the number of servers was lowered")
        isLeaving = true
        try await client.agent.leave()
        isDone = true
      }
    }
  }

  /// Reads the size every time, because an operator may change it again.
  private func nextStep() async throws -> ScaleDown.Step {
    guard let size = try await set.size() else { return .stop }
    let health = try await client.perform(APIRequest("GET", "/v1/operator/autopilot/health"), orStatus: 429).json()
    return ScaleDown(node: node, size: size).next(given: health)
  }
}
