import Basics
import Model

// Alive, suspect and dead messages (wire/gossip.md, section 4).
extension SwimCore {
  // MARK: Alive

  /// - Parameter isOwnWord: this node announces itself.
  mutating func alive(_ message: Alive, isOwnWord: Bool, _ now: GossipInstant) {
    let isSelf = message.node == settings.name
    if isSelf, hasLeft, !isOwnWord { return }
    let versions = message.versions.bytes
    if versions.count >= 3, versions[0] == 0 || versions[1] == 0 || versions[0] > versions[1] { return }
    guard let ip = IPAddress(bytes: message.address.bytes), !message.node.isEmpty else {
      return log(.warning, "ignoring node \"\(message.node)\" with invalid address")
    }
    let address = NodeAddress(ip, message.port == 0 ? settings.advertised.port : message.port)
    if !isSelf, let known = nodes[message.node], known.address == address, message.incarnation <= known.incarnation {
      // An outdated message, by far the most frequent case.
      return
    }
    if !isOwnWord {
      guard versions.count >= 6 else { return log(.warning, "ignoring \(message.node): no versions") }
      let member = Member(message, address: address)
      let id = settings.identityTag.isEmpty ? "" : member.tags[settings.identityTag] ?? ""
      if id == ownIdentity, examineIfDuplicate(RemoteNode(message), now) != nil { return }
      if let reason = refusal([member]) {
        return log(.warning, "ignoring alive message of \(message.node): \(reason)")
      }
      if let holder = holder(of: id, besides: message.node, at: address) {
        // The node may have been renamed, so it is contacted once its former name has failed.
        claims[holder.name] = (address, now)
        return log(.warning, "ignoring \(message.node) at \(address), because \(holder.name) has its node ID")
      }
    }
    var node: Node
    var isReplaced = false
    if let known = nodes[message.node] {
      node = known
      if known.address != address {
        guard isAllowed(ip, message.node) else { return }
        isReplaced = isReplaceable(known, now)
        if !isReplaced {
          if isSelf, isOwnWord { return }
          guard isSameNode(known, message) else {
            if !isSelf, claims.updateValue((address, now), forKey: message.node) == nil { scheduleReclaim(of: known) }
            return notices.append(.conflict(known, claimant: address))
          }
          // A node with a new address must exceed its known incarnation.
          guard !isSelf, message.incarnation > known.incarnation else { return }
        }
      }
    } else {
      guard isAllowed(ip, message.node) else { return }
      node = Node(name: message.node, address: address, changedAt: now)
    }
    guard supersedes(message, node, isSelf: isSelf, isReplaced: isReplaced) else { return }
    if nodes[message.node] == nil { insertIntoProbeOrder(message.node) }
    if isSelf, !isOwnWord {
      return handleOwnAlive(message, node, now)
    }
    suspicions[message.node] = nil
    let before = node
    take(message, address, into: &node, now)
    nodes[message.node] = node
    if !isSelf, joinedAt == nil { joinedAt = now }
    if before.state.isGone || before.meta != node.meta { noteIdentity(of: node, before: before) }
    broadcast(.alive(node.aliveMessage), about: message.node)
    tally.alive += 1
    if before.state.isGone {
      notices.append(.joined(node))
    } else if before.meta != node.meta || before.address != node.address {
      notices.append(.updated(node))
    }
  }

  private func take(_ message: Alive, _ address: NodeAddress, into node: inout Node, _ now: GossipInstant) {
    if message.versions.count > 0 { node.versions = ProtocolVersions(bytes: message.versions.bytes) }
    node.incarnation = message.incarnation
    node.meta = message.meta.bytes
    node.address = address
    if node.state != .alive {
      node.state = .alive
      node.changedAt = now
    }
  }

  /// Whether a new address may take over the node's name: the node left, or failed long enough ago.
  private func isReplaceable(_ node: Node, _ now: GossipInstant) -> Bool {
    if node.state == .left { return true }
    let reclaim = settings.deadNodeReclaimTime
    return node.state == .dead && reclaim > .zero && now - node.changedAt > reclaim
  }

  /// How long a claim is valid. A claimant repeats it with every push/pull.
  private static let claimTimeout = GoDuration.minutes(1)

  /// Schedules the takeover of a dead or left node's name, if another node claims it.
  private mutating func scheduleReclaim(of node: Node) {
    guard claims[node.name] != nil, node.state.isGone, settings.deadNodeReclaimTime > .zero else { return }
    let patience = node.state == .left ? .zero : settings.deadNodeReclaimTime
    timers.schedule(.reclaim(node: node.name), at: node.changedAt + patience + .milliseconds(1))
  }

  /// Contacts the claimant of a dead or left node's name. If it responds, it takes over the name.
  mutating func reclaim(_ name: String, _ now: GossipInstant) {
    guard let node = nodes[name], isReplaceable(node, now), let claim = claims.removeValue(forKey: name),
      now - claim.heardAt <= Self.claimTimeout
    else { return }
    notices.append(.exchangeDue(GossipRecipient(name: name, address: claim.address)))
  }

  private func isSameNode(_ node: Node, _ message: Alive) -> Bool {
    settings.identity(in: node.meta).map { $0 == settings.identity(in: message.meta.bytes) } ?? false
  }

  private mutating func noteIdentity(of node: Node, before: Node) {
    guard settings.hasUniqueIdentities else { return }
    if let id = settings.identity(in: before.meta), identityHolders[id] == node.name { identityHolders[id] = nil }
    if let id = settings.identity(in: node.meta) { identityHolders[id] = node.name }
  }

  private mutating func isAllowed(_ ip: IPAddress, _ name: String) -> Bool {
    guard let networks = settings.allowedNetworks, !networks.contains(where: { $0.contains(ip) }) else { return true }
    log(.warning, "\(name): \(GossipError.addressNotAllowed(ip.description))")
    return false
  }

  /// A new node has incarnation 0, which any message supersedes.
  private func supersedes(_ message: Alive, _ node: Node, isSelf: Bool, isReplaced: Bool) -> Bool {
    if isSelf { return message.incarnation >= node.incarnation }
    return isReplaced || nodes[message.node] == nil || message.incarnation > node.incarnation
  }

  private mutating func insertIntoProbeOrder(_ name: String) {
    probeOrder.append(name)
    let place = Int.random(in: probeOrder.indices, using: &random)
    probeOrder.swapAt(place, probeOrder.count - 1)
  }

  /// Handles an alive message about this node from another one, perhaps from before a restart.
  private mutating func handleOwnAlive(_ message: Alive, _ own: Node, _ now: GossipInstant) {
    if message.incarnation == own.incarnation, message.meta.bytes == own.meta,
      message.versions.bytes == own.versions.bytes
    {
      return
    }
    refute(message.incarnation)
    log(.warning, "refuting an alive message of ourselves with incarnation \(message.incarnation)")
  }

  /// Refutes an accusation with a higher incarnation.
  mutating func refute(_ accused: UInt32) {
    guard var own else { return }
    own.incarnation = nextIncarnation(above: accused)
    nodes[own.name] = own
    changeHealth(by: 1)
    broadcast(.alive(own.aliveMessage), about: own.name)
  }

  // MARK: Suspect

  mutating func suspect(_ message: Accusation, _ now: GossipInstant) {
    guard var node = nodes[message.node], message.incarnation >= node.incarnation else { return }
    if var suspicion = suspicions[message.node] {
      guard suspicion.confirm(by: message.from) else { return }
      suspicions[message.node] = suspicion
      timers.schedule(.suspicion(node: message.node, generation: suspicion.generation), at: suspicion.deadline)
      return broadcast(.suspect(message), about: message.node)
    }
    guard node.state == .alive else { return }
    if message.node == settings.name {
      refute(message.incarnation)
      return log(.warning, "refuting a suspect message (from: \(message.from))")
    }
    broadcast(.suspect(message), about: message.node)
    node.incarnation = message.incarnation
    node.state = .suspect
    node.changedAt = now
    nodes[message.node] = node
    tally.suspect += 1
    startSuspicion(message, now)
  }

  private mutating func startSuspicion(_ message: Accusation, _ now: GossipInstant) {
    let wanted = settings.suspicionMultiplier - 2
    let minimum = Suspicion.minimumTimeout(
      multiplier: settings.suspicionMultiplier, nodeCount: nodeCount, probeInterval: settings.probeInterval)
    lastGeneration &+= 1
    let suspicion = Suspicion(
      from: message.from, confirmationsWanted: nodeCount - 2 < wanted ? 0 : wanted, minimum: minimum,
      maximum: minimum * settings.suspicionMaximumMultiplier, now: now, generation: lastGeneration)
    suspicions[message.node] = suspicion
    timers.schedule(.suspicion(node: message.node, generation: suspicion.generation), at: suspicion.deadline)
  }

  mutating func suspicionEnded(_ name: String, _ generation: UInt64, _ now: GossipInstant) {
    guard let suspicion = suspicions[name], suspicion.generation == generation, suspicion.deadline <= now,
      let node = nodes[name], node.state == .suspect
    else { return }
    if suspicion.lacksConfirmations { tally.unconfirmedDeaths += 1 }
    // The Serf layer reports that the member failed.
    log(.debug, "marking \(name) as failed, suspect timeout reached")
    dead(Accusation(incarnation: node.incarnation, node: name, from: settings.name), now)
  }

  // MARK: Dead

  mutating func dead(_ message: Accusation, _ now: GossipInstant) {
    guard var node = nodes[message.node], message.incarnation >= node.incarnation else { return }
    suspicions[message.node] = nil
    guard !node.state.isGone else { return }
    if message.node == settings.name, !hasLeft {
      refute(message.incarnation)
      return log(.warning, "refuting a dead message (from: \(message.from))")
    }
    broadcast(.dead(message), about: message.node)
    node.incarnation = message.incarnation
    node.state = message.node == message.from ? .left : .dead
    node.changedAt = now
    nodes[message.node] = node
    tally.dead += 1
    notices.append(.left(node))
    scheduleReclaim(of: node)
  }
}
