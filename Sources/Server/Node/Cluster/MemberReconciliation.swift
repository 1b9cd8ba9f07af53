import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// Compares the catalog with the gossip members and returns the commands that align them. A pure core; the commands are
/// idempotent.
///
/// In a pool, a name belongs to one agent at a time. That agent owns the node with this name, whatever id the catalog shows. A
/// node without a `serfHealth` check whose id matches no member was registered externally and is left alone.
///
/// The commands contain only what gossip knows, and check that the node is unchanged: its agent may have updated it meanwhile.
struct MemberReconciliation: Sendable {
  let datacenter: String
  /// The node name of this leader, which is never deregistered.
  let ownName: String
  /// The default namespace of the members' partition. The state is read in this scope.
  var scope = Scope.default

  /// The commands for the node of one name, in order; none if the catalog is up to date.
  ///
  /// - Parameter claimants: the members with this name. There may be several, because gossip is case-sensitive and the catalog
  ///   is not.
  func commands(for claimants: [ClusterMember], in state: StateSnapshot) -> [Command] {
    guard let member = owner(among: claimants.filter(isLocal), in: state) else { return [] }
    switch member.status {
    case .alive: return registration(of: member, in: state) + abandonedInstances(of: member, in: state)
    case .failed: return failure(of: member, in: state)
    case .left: return removal(of: member, in: state)
    case .none, .leaving: return []
    }
  }

  /// The commands for a reaped member, if no other has its name.
  func commands(forForgotten member: ClusterMember, in state: StateSnapshot) -> [Command] {
    isLocal(member) ? removal(of: member, in: state) : []
  }

  /// Deregisters nodes of former members that gossip no longer knows, because a previous leader missed their departure.
  func reapedNodes(among members: [ClusterMember], in state: StateSnapshot) -> [Command] {
    let known = Set(members.map { $0.name.folded })
    return state.checks(state: "any").value.compactMap { row in
      guard row.value.checkID == CheckID.serfHealth, !known.contains(row.value.node.folded) else { return nil }
      return state.node(named: row.value.node).flatMap { removal(of: $0.value, in: state) }
    }
  }

  // MARK: Ownership

  /// Only agents of this datacenter are registered.
  private func isLocal(_ member: ClusterMember) -> Bool {
    if let server = ServerMember(member) { return server.datacenter == datacenter }
    return member.isClient && member.datacenter == datacenter
  }

  /// The member that owns the node: a live one before dead ones; among several, the current owner, else the first live or the
  /// last dead one.
  private func owner(among claimants: [ClusterMember], in state: StateSnapshot) -> ClusterMember? {
    guard claimants.count > 1 else { return claimants.first }
    let live = claimants.filter { $0.status == .alive }
    let candidates = live.isEmpty ? claimants.reversed() : live
    let id = candidates.first.flatMap { state.node(named: $0.name)?.value.id } ?? ""
    return candidates.first { !id.isEmpty && $0.nodeID.isSameName(as: id) } ?? candidates.first
  }

  /// Whether a node is or was an agent's: it has a `serfHealth` check, or the member's id.
  private func isAgent(_ node: Node, _ member: ClusterMember, in state: StateSnapshot) -> Bool {
    Self.status(of: node, in: state) != nil || !node.id.isEmpty && node.id.isSameName(as: member.nodeID)
  }

  // MARK: Commands

  private func registration(of member: ClusterMember, in state: StateSnapshot) -> [Command] {
    let node = state.node(named: member.name)?.value
    let service = ServerMember(member).map { Self.service(of: $0, member) }
    let corrections = node.map { self.corrections(of: $0, to: member, in: state) } ?? []
    let isHealthy = node.flatMap { Self.status(of: $0, in: state) } == CheckStatus.passing.rawValue
    let isComplete = service.map { Self.isRegistered($0, on: member.name, in: state) } ?? true
    if isHealthy, isComplete, corrections.isEmpty { return [] }
    var request = RegisterRequest()
    request.datacenter = datacenter
    request.token = CommandAuthor(.gossip).logged
    request.id = member.nodeID
    request.node = member.name
    request.address = member.address
    // Creates the node if it does not exist, but does not overwrite what its agent has registered.
    request.skipNodeUpdate = true
    request.service = service
    request.checks = [Self.check(member.name, .passing, "Agent alive and reachable")]
    return (corrections.isEmpty ? [] : [transaction(corrections)]) + [Command(request).in(scope)]
  }

  /// An agent without namespaces neither checks nor removes the instances that other namespaces have on its node, so
  /// those instances would stay passing forever.
  private func abandonedInstances(of member: ClusterMember, in state: StateSnapshot) -> [Command] {
    guard state.tables.hasNamespaces, member.lacksTenancy else { return [] }
    let node = NodeKey(member.name)
    return state.tables.scopes(on: node).dropFirst().filter(state.tables.isWritable).flatMap { scope in
      state.tables.in(scope).services.rows.values(prefix: node.prefix).map { instance in
        var request = DeregisterRequest()
        request.datacenter = datacenter
        request.token = CommandAuthor(.gossip).logged
        request.node = member.name
        request.serviceID = instance.service.value.id
        return Command(request).in(scope)
      }
    }
  }

  /// Sets the node's id and address to those of the member.
  private func corrections(of node: Node, to member: ClusterMember, in state: StateSnapshot) -> [TxnOp] {
    let isSame = member.nodeID.isEmpty || node.id.isSameName(as: member.nodeID)
    if isSame, node.address == member.address { return [] }
    let namesake = state.node(id: member.nodeID)?.value
    // A different agent does not inherit the node's metadata.
    var corrected = isSame || node.id.isEmpty ? node : Node()
    corrected.id = isSame ? node.id : member.nodeID
    corrected.node = isSame ? node.node : member.name
    corrected.address = member.address
    corrected.datacenter = datacenter
    // The transaction fails if the agent has updated the node meanwhile.
    corrected.modifyIndex = (namesake ?? node).modifyIndex
    let change = TxnOp(TxnNodeOp(.cas, corrected))
    // The state does not reassign the name of a live agent. The previous owner has lost the name, so it is marked as failed
    // first, which also releases its locks.
    let status = Self.status(of: node, in: state)
    let isTaken = !isSame && status != nil && status != CheckStatus.critical.rawValue
    return isTaken && !(node.id.isEmpty && namesake == nil) ? [Self.failure(of: node), change] : [change]
  }

  private func failure(of member: ClusterMember, in state: StateSnapshot) -> [Command] {
    // A failure does not create a node.
    guard let node = state.node(named: member.name)?.value, isAgent(node, member, in: state),
      Self.status(of: node, in: state) != CheckStatus.critical.rawValue
    else { return [] }
    return [transaction([Self.failure(of: node)])]
  }

  private func removal(of member: ClusterMember, in state: StateSnapshot) -> [Command] {
    guard let node = state.node(named: member.name)?.value, isAgent(node, member, in: state) else { return [] }
    return removal(of: node, in: state).map { [$0] } ?? []
  }

  private func removal(of node: Node, in state: StateSnapshot) -> Command? {
    if node.node.isSameName(as: ownName) { return nil }
    guard state.hasCentralMaintenance(on: node.node) else { return transaction([TxnOp(TxnNodeOp(.deleteCAS, node))]) }
    // Agents are stopped during maintenance, and removing the node would end the maintenance. The node therefore stays,
    // marked as failed.
    return Self.status(of: node, in: state) == CheckStatus.critical.rawValue
      ? nil : transaction([Self.failure(of: node)])
  }

  private func transaction(_ ops: [TxnOp]) -> Command {
    var request = TxnRequest()
    request.datacenter = datacenter
    request.token = CommandAuthor(.gossip).logged
    request.ops = ops
    for place in ops.indices { request.ops[place].scope = scope }
    return Command(request)
  }

  // MARK: Current state

  private static func status(of node: Node, in state: StateSnapshot) -> String? {
    state.check(CheckID.serfHealth, node: node.node)?.value.status
  }

  private static func isRegistered(_ service: NodeService, on node: String, in state: StateSnapshot) -> Bool {
    guard let stored = state.service(service.id, node: node)?.value else { return false }
    return stored.port == service.port && stored.meta == service.meta && stored.service == service.service
  }

  // MARK: records

  private static func failure(of node: Node) -> TxnOp {
    TxnOp(TxnCheckOp(.set, check(node.node, .critical, "Agent not live or unreachable")))
  }

  private static func check(_ node: String, _ status: CheckStatus, _ output: String) -> HealthCheck {
    var check = HealthCheck()
    check.node = node
    check.checkID = CheckID.serfHealth
    check.name = "Serf Health Status"
    check.status = status.rawValue
    check.output = output
    return check
  }

  /// The service `consul`, which clients use to find the servers.
  private static func service(of server: ServerMember, _ member: ClusterMember) -> NodeService {
    var service = NodeService()
    service.id = "consul"
    service.service = "consul"
    service.port = server.rpcPort
    service.weights = Weights()
    var meta: StringMap = [
      "non_voter": String(server.isReadReplica), "raft_version": String(server.raftVersion),
      "read_replica": String(server.isReadReplica), "serf_protocol_current": String(member.protocolCurrent),
      "serf_protocol_max": String(member.protocolMaximum), "serf_protocol_min": String(member.protocolMinimum),
      "version": server.version,
    ]
    if let port = server.grpcPort { meta["grpc_port"] = String(port) }
    if let port = server.grpcTLSPort { meta["grpc_tls_port"] = String(port) }
    service.meta = meta
    return service
  }
}

extension TxnOp {
  fileprivate init(_ op: TxnNodeOp) {
    self.init()
    node = Boxed(op)
  }

  fileprivate init(_ op: TxnCheckOp) {
    self.init()
    check = Boxed(op)
  }
}
