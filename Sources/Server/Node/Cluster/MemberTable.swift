import Basics
package import Model
package import ProconsulKernel
package import ProconsulRaft
import Synchronization

/// A change in a gossip pool.
package enum MemberChange: Sendable, Equatable {
  /// Joined, changed, failed, left or returned.
  case changed(ClusterMember)
  /// Reaped: gossip no longer knows the member.
  case forgotten(ClusterMember)
}

/// The members of an agent's gossip pools. Written by the gossip driver, readable from any thread.
package final class MemberTable: Sendable {
  package enum Pool: Sendable { case lan, wan }

  private struct State {
    var lan = Roster()
    var wan = Roster()
    /// The servers among them, cached because every forwarded request needs them.
    var lanServers: [ServerMember] = []
    /// Those of other clusters.
    var otherServers: [ServerMember] = []
    var own: (id: String, cluster: ClusterClaim)?
    var lanChoice = ClusterChoice()
    var wanChoices: [String: ClusterChoice] = [:]
    var outdatedServers: [ServerMember] = []
    /// Ids of those that cannot join the Raft cluster.
    var incompatible: Set<String> = []
    var incompatibleObserver: (@Sendable () -> Void)?
    var wanServers: [String: [ServerMember]] = [:]
    /// Those in other datacenters that do not support everything that this release stores.
    var outdatedRemoteServers: [ServerMember] = []
    /// Whether a datacenter replicates from this one.
    var isSecondary: @Sendable (String) -> Bool = { _ in false }
    var remoteObserver: (@Sendable () -> Void)?
    var distances: [String: Double] = [:]
    var observers: [@Sendable (MemberChange) -> Void] = []
    var serverObservers: [@Sendable () -> Void] = []
    var forceLeave: (@Sendable (String) -> Void)?
    var sendSnapshot: (@Sendable (ServerID) -> Void)?
    /// On servers, the client agents of each non-default partition.
    var partitions: [Scope: Roster] = [:]
    var partitionObserver: (@Sendable (Scope, MemberChange) -> Void)?
    /// On an agent in a partition, the latest value of the servers' `sizeTag`.
    var announcedSize = 0

    var outdatedPeers: [ServerMember] { outdatedServers.filter { !incompatible.contains($0.id) } }
  }

  /// In a partition's gossip pool, servers use this tag to announce the approximate number of agents in all pools.
  package static let sizeTag = "agents"
  /// The upper bound on `sizeTag`, which any member can set. It keeps the intervals derived from the tag below half an
  /// hour.
  private static let announcedSizeMax = 100_000

  package let datacenter: String
  private let usesGateways: Bool
  private let now: @Sendable () -> UInt64
  private let state = Mutex(State())
  /// Whether any Raft peer, or any server of another datacenter, is outdated. Outside the lock, because every write
  /// checks it.
  private let mayHaveOutdatedPeers = Atomic<Bool>(false)
  /// Outside the lock for the same reason.
  private let includesConsul = Atomic<Bool>(false)
  private let formatNumber = Atomic(DataFormat.unnumbered.number)
  /// What this agent announces, if it is a server.
  let ownFormat = Mutex<FormatClaim?>(nil)

  /// - Parameters:
  ///   - usesGateways: whether the servers of other datacenters are reached through mesh gateways.
  ///   - formerCluster: the ID of the cluster that this agent used before it was restarted.
  ///   - now: a monotonic clock, in nanoseconds.
  package init(
    datacenter: String, usesGateways: Bool = false, formerCluster: String = "",
    now: @escaping @Sendable () -> UInt64 = { MonotonicClock.now() }
  ) {
    self.now = now
    self.datacenter = datacenter
    self.usesGateways = usesGateways
    state.withLock { $0.lanChoice = ClusterChoice(former: formerCluster) }
  }

  // MARK: writing

  package func put(_ member: ClusterMember, in pool: Pool = .lan) {
    if pool == .lan, takeSize(from: member) { return }
    change(pool, .changed(member))
  }

  /// - Returns: whether the size tag is the member's only change. Any other change of a server makes all agents sync.
  private func takeSize(from member: ClusterMember) -> Bool {
    guard let size = member.tags[Self.sizeTag].flatMap({ Int($0) }) else { return false }
    return state.withLock { state in
      state.announcedSize = min(size, Self.announcedSizeMax)
      var known = state.lan.claimants(of: member.name).first { $0.name == member.name }
      known?.tags[Self.sizeTag] = member.tags[Self.sizeTag]
      return known == member
    }
  }

  package func forget(_ member: ClusterMember, in pool: Pool = .lan) { change(pool, .forgotten(member)) }

  private func change(_ pool: Pool, _ change: MemberChange) {
    let (observers, serverObservers) = state.withLock { state in
      switch pool {
      case .lan:
        let concernsServer = state.lan.apply(change)
        if concernsServer { updateServers(&state) }
        return (state.observers, concernsServer ? state.serverObservers : [])
      case .wan:
        guard state.wan.apply(change) else { return ([], []) }
        updateRemoteServers(&state)
        return ([], state.remoteObserver.map { [$0] } ?? [])
      }
    }
    for observer in observers { observer(change) }
    for observer in serverObservers { observer() }
  }

  /// Sets the cluster of this agent, which is a server.
  package func setOwnCluster(_ cluster: ClusterClaim, nodeID: String) {
    let observers = state.withLock { state in
      state.own = (nodeID, cluster)
      updateServers(&state)
      updateRemoteServers(&state)
      return state.serverObservers
    }
    for observer in observers { observer() }
  }

  private func updateRemoteServers(_ state: inout State) {
    let servers = state.wan.servers.filter { $0.status != .left }
      .map { usesGateways && $0.datacenter != datacenter ? $0.behindGateways : $0 }
    var choices: [String: ClusterChoice] = [:]
    state.wanServers = [:]
    for (name, servers) in Dictionary(grouping: servers, by: \.datacenter) {
      var choice = state.wanChoices[name] ?? ClusterChoice()
      state.wanServers[name] =
        choice.split(servers, own: name == datacenter ? state.own : nil, now: .nanoseconds(now())).ours
      choices[name] = choice
    }
    state.wanChoices = choices
    state.outdatedRemoteServers = state.wanServers.filter { $0.key != datacenter }.flatMap(\.value).withoutDeparted
      .filter { !$0.software.isOursAndRecent }.sorted { bytewiseLess($0.name, $1.name) }
    updateOutdatedFlag(state)
  }

  /// Records a change in a partition's gossip pool. A member of that pool is never treated as a server, whatever it
  /// claims.
  package func change(_ change: MemberChange, inPartition scope: Scope) {
    let member =
      switch change {
      case .changed(let member), .forgotten(let member): member
      }
    guard member.isClient else { return }
    let observer = state.withLock { state in
      _ = state.partitions[scope, default: Roster()].apply(change)
      return state.partitionObserver
    }
    observer?(scope, change)
  }

  package func removePartition(_ scope: Scope) { state.withLock { $0.partitions[scope] = nil } }

  /// Calls `observer` after every change in the pool of a partition, on the thread that made it.
  func observePartitions(_ observer: @escaping @Sendable (Scope, MemberChange) -> Void) {
    state.withLock { $0.partitionObserver = observer }
  }

  private func updateServers(_ state: inout State) {
    let all = state.lan.servers.filter { $0.datacenter == datacenter }
    let split = state.lanChoice.split(all, own: state.own, now: .nanoseconds(now()))
    state.lanServers = split.ours
    state.otherServers = split.others
    includesConsul.store(state.lanServers.contains { $0.isActiveConsul }, ordering: .relaxed)
    state.outdatedServers = state.lanServers.withoutDeparted.filter {
      !$0.software.isOursAndRecent || $0.software.format < format
    }
    updateOutdatedFlag(state)
  }

  /// - Returns: whether the claim has changed.
  package func setOwnFormat(_ claim: FormatClaim) -> Bool { ownFormat.withLock { exchange(&$0, with: claim) } != claim }

  /// Sets the format of this server's state.
  func setFormat(_ format: DataFormat) {
    guard formatNumber.exchange(format.number, ordering: .relaxed) != format.number else { return }
    state.withLock { updateServers(&$0) }
  }

  /// Tells a server of the primary datacenter which other datacenters replicate from it.
  ///
  /// - Parameter observer: called after every change of a server in the WAN pool, on the thread that made it.
  func setSecondaries(_ isSecondary: @escaping @Sendable (String) -> Bool, observer: @escaping @Sendable () -> Void) {
    state.withLock {
      $0.isSecondary = isSecondary
      $0.remoteObserver = observer
    }
  }

  /// Sets the servers that cannot join the Raft cluster, so that no command waits for them.
  func setIncompatible(_ ids: Set<String>) {
    let observer = state.withLock { state -> (@Sendable () -> Void)? in
      guard state.incompatible != ids else { return nil }
      state.incompatible = ids
      updateOutdatedFlag(state)
      return state.incompatibleObserver
    }
    observer?()
  }

  /// Calls `observer` when the set of incompatible servers changes.
  func observeIncompatible(_ observer: @escaping @Sendable () -> Void) {
    state.withLock { $0.incompatibleObserver = observer }
  }

  private func updateOutdatedFlag(_ state: State) {
    mayHaveOutdatedPeers.store(!state.outdatedPeers.isEmpty || !state.outdatedRemoteServers.isEmpty, ordering: .relaxed)
  }

  /// Calls `observer` after every change in the LAN pool, on the thread that made it.
  package func observe(_ observer: @escaping @Sendable (MemberChange) -> Void) {
    state.withLock { $0.observers.append(observer) }
  }

  /// Calls `observer` after every change of a server in the LAN pool, on the thread that made it.
  package func observeServers(_ observer: @escaping @Sendable () -> Void) {
    state.withLock { $0.serverObservers.append(observer) }
  }

  /// Sets the action that forces a failed member to leave.
  package func setForceLeave(_ action: @escaping @Sendable (_ name: String) -> Void) {
    state.withLock { $0.forceLeave = action }
  }

  /// Forces a failed member to leave.
  func forceLeave(_ name: String) { state.withLock { $0.forceLeave }?(name) }

  /// Sets the action that sends a server a new snapshot.
  func setSnapshotSender(_ action: @escaping @Sendable (ServerID) -> Void) {
    state.withLock { $0.sendSnapshot = action }
  }

  /// Has a server receive a new snapshot, which takes it past the log entries that it cannot apply.
  func requestSnapshot(for id: ServerID) { state.withLock { $0.sendSnapshot }?(id) }

  // MARK: reading

  /// The number of members in the LAN pool, including those that have failed or left.
  package var count: Int { state.withLock { $0.lan.count } }

  /// The number of live members of the LAN pool whose `role` tag has this value.
  package func aliveCount(role: String) -> Int { state.withLock { $0.lan.aliveByRole[role] } ?? 0 }

  /// The number of agents that share the servers, in all partitions. The more agents there are, the less often each one
  /// calls the servers.
  package var datacenterSize: Int {
    state.withLock { state in
      max(state.partitions.values.reduce(state.lan.count) { $0 + $1.count }, state.announcedSize)
    }
  }

  /// All members of a pool, sorted by name.
  package func members(of pool: Pool = .lan) -> [ClusterMember] {
    state.withLock { pool == .lan ? $0.lan.members : $0.wan.members }
      .sorted { bytewiseLess($0.name, $1.name) }
  }

  /// The member with this name. If names differ only in case, an exact match is preferred, then a live member.
  package func member(named name: String, in pool: Pool = .lan) -> ClusterMember? {
    let claimants = claimants(of: name, in: pool)
    return claimants.first { $0.name == name } ?? claimants.first { $0.status == .alive } ?? claimants.last
  }

  /// The client agents of a partition other than the default, sorted by name. Only servers know them.
  package func members(ofPartition scope: Scope) -> [ClusterMember] {
    state.withLock { $0.partitions[scope]?.members ?? [] }.sorted { bytewiseLess($0.name, $1.name) }
  }

  func claimants(of name: String, inPartition scope: Scope) -> [ClusterMember] {
    scope.isDefault ? claimants(of: name) : state.withLock { $0.partitions[scope]?.claimants(of: name) ?? [] }
  }

  /// All members with this name, ignoring case, the longest without a status change first.
  func claimants(of name: String, in pool: Pool = .lan) -> [ClusterMember] {
    state.withLock { (pool == .lan ? $0.lan : $0.wan).claimants(of: name) }
  }

  /// The LAN member with this node id. If an agent was renamed, the live member.
  package func member(ofNode id: String) -> ClusterMember? {
    let members = state.withLock { $0.lan.members(withNodeID: id) }
    return members.first { $0.status == .alive } ?? members.first
  }

  /// The name of the LAN member with this node id.
  package func name(ofNode id: String) -> String? { member(ofNode: id)?.name }

  /// The servers of this agent's cluster, sorted by name, including failed ones.
  package var servers: [ServerMember] { state.withLock { $0.lanServers } }

  /// The servers of this datacenter that belong to other clusters, or are still recovering it.
  package var otherServers: [ServerMember] { state.withLock { $0.otherServers } }

  /// The ID of the cluster that `servers` belong to; "" until a server names one.
  package var chosenCluster: String { state.withLock { $0.lanChoice.chosen } }

  /// Nil on client agents, and on servers in memory.
  package var ownCluster: ClusterClaim? { state.withLock { $0.own?.cluster } }

  /// The servers that the recovery of this server's cluster has left behind. Raft lets each of them follow if its log
  /// allows that.
  var formerServers: [ServerMember] {
    guard let predecessor = ownCluster?.predecessor, !predecessor.isEmpty else { return [] }
    return otherServers.filter { $0.clusterID == predecessor }
  }

  /// Whether the sender of a Raft request is alive at another address. A server that has moved is refused only until
  /// gossip has verified its new address.
  package func isElsewhere(_ sender: RaftHeader) -> Bool {
    state.withLock { state in
      var isAlive = false
      for server in state.lanServers where server.id == sender.id && server.status == .alive {
        if server.rpcAddress == sender.address { return false }
        isAlive = true
      }
      return isAlive && !sender.id.isEmpty
    }
  }

  /// The servers of this datacenter that do not support everything that this release logs. Includes failed servers, which
  /// return and continue with the log.
  var outdatedServers: [ServerMember] { state.withLock { $0.outdatedServers } }

  /// Those that are, or can become, Raft peers.
  var outdatedPeers: [ServerMember] {
    mayHaveOutdatedPeers.load(ordering: .relaxed) ? state.withLock { $0.outdatedPeers } : []
  }

  /// The outdated servers, here or in a secondary datacenter, that keep a command out of the log; nil if there are none.
  func outdatedServers(for command: Command) -> OutdatedServers? {
    mayHaveOutdatedPeers.load(ordering: .relaxed) ? outdatedServers(for: command.needs) : nil
  }

  func outdatedServers(for needs: FeatureNeeds) -> OutdatedServers? {
    if let outdated = outdatedPeers(for: needs.local) { return outdated }
    guard !needs.replicated.isEmpty else { return nil }
    let (remote, isSecondary) = state.withLock { ($0.outdatedRemoteServers, $0.isSecondary) }
    let replicating = remote.filter {
      isSecondary($0.datacenter) && (!needs.isInNamespace || LogFeature.namespaces.isKnown(to: $0.software))
    }
    var outdated = OutdatedServers(needs.replicated, among: replicating)
    outdated?.place = "the secondary datacenters"
    return outdated
  }

  /// Names the servers of the primary datacenter that lack one of the features; nil if there are none.
  package func obstacle(to features: @autoclosure () -> [LogFeature], inPrimary name: String) -> String? {
    let servers = state.withLock { $0.outdatedRemoteServers }.filter { $0.datacenter == name }
    guard !servers.isEmpty else { return nil }
    var outdated = OutdatedServers(features(), among: servers)
    outdated?.place = "the primary datacenter"
    return outdated?.description
  }

  /// Names the servers that run Consul and would execute a write without supporting it; nil if there are none.
  ///
  /// - Parameter leader: the ID of the leader; nil on a client agent, which does not know it.
  package func obstacle(to features: @autoclosure () -> [LogFeature], ledBy leader: ServerID?) -> String? {
    let candidates = outdatedServers.filter { $0.isActiveConsul && $0.status == .alive && $0.id == leader ?? $0.id }
    return candidates.isEmpty ? nil : OutdatedServers(features(), among: candidates)?.description
  }

  /// The datacenters that replicate from this one, sorted by name.
  package var secondaries: [String] {
    let isSecondary = state.withLock { $0.isSecondary }
    return datacenters.filter { $0 != datacenter && isSecondary($0) }
  }

  func outdatedPeers(for features: [LogFeature]) -> OutdatedServers? {
    OutdatedServers(features, among: outdatedPeers)
  }

  /// Whether at least one server is known, and all live servers support the feature.
  package func allServersKnow(_ feature: LogFeature) -> Bool {
    let alive = servers.filter { $0.status == .alive }
    return !alive.isEmpty && alive.allSatisfy { feature.isKnown(to: $0.software) }
  }

  var releases: AgentReleases {
    @Sendable func builds(of members: [ClusterMember]) -> [AgentReleases.Agent] {
      // A renamed agent remains in gossip for a while under its old name, as failed.
      let alive = Set(members.filter { $0.status == .alive }.map(\.nodeID))
      return members.filter { $0.status == .alive || ($0.status != .left && !alive.contains($0.nodeID)) }
        .sorted { bytewiseLess($0.name, $1.name) }.map { ($0.name, $0.tags["build"] ?? "", $0.status == .alive) }
    }
    return AgentReleases { [self] in
      builds(of: state.withLock { $0.lan.members + $0.partitions.values.flatMap(\.members) })
    } remote: { [self] in
      builds(of: state.withLock { $0.wan.members }.filter { $0.datacenter != datacenter })
    }
  }

  /// Whether a server of this datacenter runs Consul.
  package var hasConsulServers: Bool { includesConsul.load(ordering: .relaxed) }

  /// The format of this server's state.
  var format: DataFormat { DataFormat(formatNumber.load(ordering: .relaxed)) }

  /// The server with this id, preferably a live member. It may belong to another cluster.
  package func server(id: String) -> ServerMember? {
    let known = servers
    return known.first { $0.id == id && $0.status == .alive } ?? known.first { $0.id == id }
      ?? otherServers.first { $0.id == id }
  }

  /// The server with this RPC address, in any datacenter.
  package func server(at address: String) -> ServerMember? {
    state.withLock { state in
      state.lanServers.first { $0.rpcAddress == address } ?? state.otherServers.first { $0.rpcAddress == address }
        ?? state.wanServers.values.lazy.joined().first { $0.rpcAddress == address }
    }
  }

  /// The servers of another datacenter, except those that left.
  package func candidates(in datacenter: String) -> [ServerMember] {
    state.withLock { $0.wanServers[datacenter] ?? [] }
  }

  /// All datacenters with servers in the WAN pool, sorted by name. Includes those whose servers have all failed.
  package var datacenters: [String] { state.withLock { $0.wanServers.keys.sorted(by: bytewiseLess) } }

  /// Known distances to other datacenters, in seconds.
  package var distances: [String: Double] { state.withLock { $0.distances } }

  package func setDistances(_ distances: [String: Double]) { state.withLock { $0.distances = distances } }
}
