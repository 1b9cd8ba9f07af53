import Model
package import ProconsulRaft
import Synchronization

/// What a server's gossip tags say about the cluster that it belongs to.
package struct ClusterClaim: Sendable, Equatable {
  private static let idTag = "cluster"
  private static let predecessorTag = "cluster_from"
  private static let pendingTag = "cluster_pending"

  /// The `HistoryIdentity.id`; "" while the server has none.
  package var id = ""
  /// The cluster that a recovery with `peers.json` continued; "" if there was none.
  package var predecessor = ""
  /// Whether the server is recovering the datacenter, and does not know yet whether another server has done so.
  package var isPending = false

  package init(_ identity: HistoryIdentity?) {
    id = identity?.id ?? ""
    predecessor = identity?.predecessor?.id ?? ""
  }

  /// Nil for Consul, for earlier releases and for servers in memory.
  init?(tags: [String: String]) {
    guard let id = tags[Self.idTag] else { return nil }
    self.id = id
    predecessor = tags[Self.predecessorTag] ?? ""
    isPending = tags[Self.pendingTag] != nil
  }

  func write(to tags: inout [String: String]) {
    tags[Self.idTag] = id
    tags[Self.predecessorTag] = predecessor.isEmpty ? nil : predecessor
    tags[Self.pendingTag] = isPending ? "1" : nil
  }
}

extension MemberTable {
  /// This agent's gossip tags, with those that name its cluster and its data format.
  package func tags(_ others: [String: String]) -> [String: String] {
    var tags = others
    ownCluster?.write(to: &tags)
    ownFormat.withLock { $0 }?.write(to: &tags)
    return tags
  }
}

extension ServerMember {
  /// The ID of the server's cluster; "" if it names none.
  package var clusterID: String { cluster?.id ?? "" }
}

/// Decides which servers an agent works with when a datacenter's servers belong to several clusters. A pure core.
///
/// The agent stays with its cluster while that cluster has a live server, so a newcomer cannot draw it away. Only a
/// recovery of that cluster can, once most of its servers are gone.
struct ClusterChoice: Sendable {
  /// The members of one join arrive one by one, so a first choice can be revised for this long.
  private static let settlingTime = Duration.seconds(1)
  /// Gossip notices a failure within this time. A cluster that is seen for longer beside the chosen one is not its
  /// replacement.
  private static let overlapMax = Duration.seconds(60)

  /// The cluster that the agent used before it was restarted; "" if there was none.
  private let former: String
  /// "" until a server names a cluster.
  private(set) var chosen = ""
  private var firstChoiceAt: Duration?
  /// When the chosen cluster was last known to have a live server.
  private var aliveAt = Duration.zero
  private var wasAlive = false
  /// Since when each cluster has had a live server.
  private var aliveSince: [String: Duration] = [:]

  init(former: String = "") { self.former = former }

  /// - Parameters:
  ///   - own: on a server of this datacenter, its node ID and its cluster.
  ///   - now: the time of a monotonic clock.
  /// - Returns: the servers to work with, and the others.
  mutating func split(_ servers: [ServerMember], own: (id: String, cluster: ClusterClaim)?, now: Duration)
    -> (ours: [ServerMember], others: [ServerMember])
  {
    if let own, !own.cluster.id.isEmpty { chosen = own.cluster.id } else { choose(among: servers, now: now) }
    func isOurs(_ server: ServerMember) -> Bool {
      if server.id == own?.id { return true }
      if server.cluster?.isPending == true || own?.cluster.isPending == true { return false }
      return server.clusterID.isEmpty || chosen.isEmpty || server.clusterID == chosen
    }
    return (servers.filter(isOurs), servers.filter { !isOurs($0) })
  }

  private mutating func choose(among servers: [ServerMember], now: Duration) {
    let claims = servers.filter { $0.status == .alive }.compactMap(\.cluster).filter { !$0.id.isEmpty && !$0.isPending }
    let live = Dictionary(grouping: claims, by: \.id)
    aliveSince = Dictionary(uniqueKeysWithValues: live.keys.map { ($0, aliveSince[$0] ?? now) })
    if wasAlive { aliveAt = now }
    defer { wasAlive = live[chosen] != nil }
    let isSettled = firstChoiceAt.map { now - $0 > Self.settlingTime } ?? false
    // The servers that a recovery has left behind may be alive, but too few for a quorum.
    let family = servers.count { $0.status != .left && ($0.clusterID == chosen || $0.cluster?.predecessor == chosen) }
    let successor = claims.first { !chosen.isEmpty && $0.predecessor == chosen }
    if let successor, 2 * live[chosen, default: []].count < family {
      chosen = successor.id
      return
    }
    if live.isEmpty || (isSettled && live[chosen] != nil) { return }
    let mayReturn = isSettled && servers.contains { $0.clusterID == chosen && $0.status != .left }
    let candidates = live.keys.filter { !mayReturn || aliveAt - (aliveSince[$0] ?? now) < Self.overlapMax }
    // The cluster with the most live servers; among those one that no recovery has replaced, and then the oldest.
    func rank(_ id: String) -> (Int, Int, String) {
      (-live[id, default: []].count, claims.count { $0.predecessor == id }, id)
    }
    guard let best = candidates.min(by: { rank($0) < rank($1) }) else { return }
    // The former cluster may have been recovered while the agent was stopped.
    let mayResume = !isSettled && live[former, default: []].count > claims.count { $0.predecessor == former }
    chosen = mayResume ? former : best
    firstChoiceAt = firstChoiceAt ?? now
  }
}

extension HistoryIdentity {
  /// The identity that a leader without one should propose; nil while a server would not learn it from the log.
  ///
  /// - Parameter new: used unless a server has one already, which it may have from before a downgrade.
  static func proposal(for configuration: RaftConfiguration, among servers: [ServerMember], new: HistoryIdentity)
    -> HistoryIdentity?
  {
    let claims = configuration.servers.map { peer in
      let members = servers.filter { $0.id == peer.id }
      return (members.first { $0.status == .alive } ?? members.first)?.cluster
    }
    if claims.contains(nil) { return nil }
    return claims.lazy.compactMap { $0.flatMap { HistoryIdentity($0.id) } }.first ?? new
  }
}
