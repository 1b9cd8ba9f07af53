import Model

/// Decides what a terminating server does next, so that the surplus servers leave without the loss of the quorum. A
/// pure core.
///
/// Kubernetes terminates all surplus pods at once. If their template has changed too, it also terminates a server that
/// stays, which then has to wait for the others.
struct ScaleDown: Sendable {
  enum Step: Equatable, Sendable {
    case stop
    /// Leave Raft and gossip, and stop.
    case leave
    /// Another server has to act first.
    case wait
    /// The servers that stay could not keep a quorum by themselves.
    case waitForHealth
    case transferLeadership(id: String)
    /// Remove a surplus server that cannot leave by itself.
    case remove(id: String, node: String)
  }

  /// The name of this server.
  let node: String
  /// The number of servers that the StatefulSet should have.
  let size: Int

  /// Servers of other installations in the same datacenter are never surplus.
  func isSurplus(_ other: String) -> Bool {
    let name = NumberedName(other)
    return name.prefix == NumberedName(node).prefix && name.isBeyond(size)
  }

  /// - Parameter health: the leader's answer to `/v1/operator/autopilot/health`.
  func next(given health: Dynamic) -> Step {
    let servers = health.items("Servers").map(Server.init).sorted { $0.ordinal < $1.ordinal }
    let surplus = servers.filter { isSurplus($0.node) }
    if !isSurplus(node), surplus.isEmpty { return .stop }
    if isSurplus(node), !surplus.contains(where: { $0.node == node }) { return .leave }

    let voters = servers.filter { $0.isVoter && !isSurplus($0.node) }
    let healthy = voters.filter(\.isHealthy)
    // A rolling update reaches the lowest ordinal last.
    guard let successor = healthy.first, healthy.count > voters.count / 2 else { return .waitForHealth }
    if let leader = surplus.first(where: \.isLeader) {
      return leader.node == node ? .transferLeadership(id: successor.id) : .wait
    }
    // Otherwise the quorum could come to depend on a server that is down.
    if let lost = surplus.first(where: { !$0.isHealthy }) { return .remove(id: lost.id, node: lost.node) }
    // One at a time, because each removal needs the votes of those that have not left yet.
    return surplus.last?.node == node ? .leave : .wait
  }

  private struct Server {
    let id: String
    let node: String
    let isVoter: Bool
    let isHealthy: Bool
    let isLeader: Bool

    init(_ json: Dynamic) {
      id = json.text("ID")
      node = json.text("Name")
      isVoter = json["Voter"] == true
      isHealthy = json["Healthy"] == true
      isLeader = json["Leader"] == true
    }

    var ordinal: Int { NumberedName(node).ordinal ?? .max }
  }
}
