import Basics
import Logging
import Model
import ProconsulGossip
import ProconsulTelemetry

/// Joins a pool at startup, retrying until an agent answers.
struct RetryJoin: Sendable {
  let pool: GossipPool
  /// The name of the pool in logs.
  let network: String
  let discovery: ServerDiscovery
  let interval: GoDuration
  /// 0: unlimited.
  let attempts: Int
  /// If set, the primary datacenter is joined through them instead.
  var gateways: GatewayFederation?
  /// The partition's gossip key. Set only when joining the pool of a partition.
  var key: PartitionKey?
  private let logger = LogOutput.logger("agent")

  private var pause: Duration { .nanoseconds(max(interval.nanoseconds, 1_000_000)) }

  /// The addresses may be those of all servers, including this one.
  private var isAlone: Bool {
    !pool.members.contains { $0.status == .alive && !$0.name.isSameName(as: pool.settings.name) }
  }

  /// - Returns: false if it gave up or was cancelled.
  func run() async -> Bool {
    guard !(gateways?.joinAddresses.isEmpty ?? discovery.isEmpty) else { return true }
    var attempt = 0
    while !Task.isCancelled {
      await gateways?.discoverPrimaryGateways()
      let addresses = if let gateways { gateways.joinAddresses } else { await discovery.addresses() }
      if Task.isCancelled { break }
      let problem = addresses.isEmpty ? nil : await key?.refresh(pool, from: addresses)
      let result = await pool.join(problem == nil ? addresses : [], ignoresOldEvents: true)
      if result.joinedCount > 0 {
        logger.info("(\(network)) joined", metadata: ["number_of_nodes": "\(result.joinedCount)"])
        if isAlone {
          logger.info(
            "(\(network)) no other agent found at the join addresses yet, waiting for others to join")
        }
        return true
      }
      attempt += 1
      let reasons =
        addresses.isEmpty ? "No servers to join" : problem ?? result.failures.map(\.description).joined(separator: "; ")
      if attempts > 0, attempt >= attempts {
        logger.critical(
          "(\(network)) gave up joining the cluster, shutting down",
          metadata: ["attempts": "\(attempt)", "error": "\(reasons)"])
        return false
      }
      logger.warning(
        "Join cluster failed, will retry",
        metadata: ["cluster": "\(network)", "retry_interval": "\(interval)", "error": "\(reasons)"])
      try? await Task.sleep(for: pause)
    }
    return false
  }

  /// After `run` has succeeded, repeats the queries while one fails or the agent has found only itself. Clouds list new machines
  /// with a delay, so servers that start together may each see only their own address.
  func keepDiscovering() async {
    let backoff = Backoff(from: pause, upTo: max(pause, .seconds(600)))
    var rounds = 0
    var isIncomplete: Bool { discovery.hasQueries && (isAlone || discovery.reports.contains { $0.error != nil }) }
    while isIncomplete {
      rounds += 1
      guard (try? await Task.sleep(for: backoff.delay(after: rounds))) != nil, isIncomplete else { return }
      let addresses = await discovery.addresses()
      if Task.isCancelled { return }
      _ = await pool.join(addresses, ignoresOldEvents: true)
    }
  }
}
