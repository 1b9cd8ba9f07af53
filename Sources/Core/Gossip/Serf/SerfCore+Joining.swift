import Model

/// The addresses of one join request.
struct JoinAttempts: Sendable {
  var pending: Int
  var joined = 0
  var failures: [(NodeAddress, GossipError)] = []
}

/// The search for the pool after a restart.
struct Rejoin: Sendable {
  /// The peers from the snapshot that were not tried yet.
  var peers: [(name: String, address: NodeAddress)]
  /// How many nodes the snapshot lists, including this one.
  let poolSize: Int
  var hasReachedPeer = false
}

/// The phases of a leave.
enum LeavePhase: Sendable, Equatable {
  /// Broadcasting the leave intent, until it was retransmitted often enough.
  case intent(token: UInt64)
  /// Broadcasting the dead message of the membership core.
  case membership
  /// A final delay, so that the leave can spread.
  case propagation
}

// Joining and leaving.
extension SerfCore {
  // MARK: Joining

  /// Starts push/pulls with all of these nodes; `joinFinished` reports the result.
  mutating func join(_ request: UInt64, _ nodes: [GossipRecipient], ignoresOldEvents: Bool, _ now: GossipInstant) {
    guard !nodes.isEmpty else {
      return emit(.joinFinished(request: request, joined: 0, failures: []))
    }
    joins[request] = JoinAttempts(pending: nodes.count)
    let ticket = JoinTicket(request: request, ignoresOldEvents: ignoresOldEvents)
    for node in nodes { exchange(node, ticket: ticket) }
    settle(now)
  }

  mutating func joinFinished(
    _ ticket: JoinTicket, _ address: NodeAddress, _ failure: GossipError?, _ now: GossipInstant
  ) {
    guard var attempts = joins[ticket.request] else { return rejoinFinished(address, failure, now) }
    attempts.pending -= 1
    if let failure { attempts.failures.append((address, failure)) } else { attempts.joined += 1 }
    joins[ticket.request] = attempts
    guard attempts.pending == 0 else { return }
    joins[ticket.request] = nil
    if attempts.joined > 0 { announceJoin(now) }
    emit(.joinFinished(request: ticket.request, joined: attempts.joined, failures: attempts.failures))
  }

  /// Broadcasts a join intent, which overrides earlier leave intents.
  mutating func announceJoin(_ now: GossipInstant) {
    let intent = JoinIntent(time: clock.time, node: settings.name)
    _ = handle(intent, now)
    swim.broadcast(intent.message(.join), in: .intents)
  }

  // MARK: Rejoining

  /// The request number of push/pulls without a join request.
  private static let ownRequest: UInt64 = 0

  /// The next peer from the snapshot to contact; nil if the rejoin is over.
  ///
  /// One answer is not enough: a peer that has just restarted too knows nobody, and such pairs would stay pools of their own.
  /// Two majorities overlap. Beyond a majority nobody is contacted, because old addresses may belong to another cluster now.
  private mutating func nextPeerToRejoin() -> (name: String, address: NodeAddress)? {
    guard case .alive = life, let poolSize = rejoin?.poolSize else { return nil }
    guard rejoin?.hasReachedPeer == true else { return rejoin?.peers.popLast() }
    guard 2 * aliveCount <= poolSize else { return nil }
    while let peer = rejoin?.peers.popLast() {
      if members[peer.name] == nil { return peer }
    }
    return nil
  }

  /// Tries to rejoin the next peer from the snapshot.
  mutating func rejoinNext(_ now: GossipInstant) {
    guard let peer = nextPeerToRejoin() else {
      rejoin = nil
      return
    }
    log(.info, "rejoining through \(peer.name) at \(peer.address), known from before the restart")
    let ticket = JoinTicket(request: Self.ownRequest, ignoresOldEvents: false)
    exchange(GossipRecipient(name: peer.name, address: peer.address), ticket: ticket)
    settle(now)
  }

  private mutating func rejoinFinished(_ address: NodeAddress, _ failure: GossipError?, _ now: GossipInstant) {
    if let failure {
      log(isNews(failure, of: address) ? .warning : .debug, "failed to reconnect to \(address): \(failure)")
    } else if rejoin != nil {
      log(.info, "rejoined through \(address)")
      rejoin?.hasReachedPeer = true
      rejoin?.peers.removeAll { $0.address == address }
    }
    rejoinNext(now)
  }

  /// Whether this reconnect error was not logged before.
  private mutating func isNews(_ failure: GossipError, of address: NodeAddress) -> Bool {
    // Peers from the snapshot are not members yet; each is tried once.
    guard let name = reconnectErrors.keys.first(where: { members[$0]?.member.address == address }) else { return true }
    return reconnectErrors.updateValue("\(failure)", forKey: name) != "\(failure)"
  }

  /// Tries to reconnect to a failed member, which may be back, for example after a network partition.
  mutating func reconnect(_ now: GossipInstant) {
    guard case .alive = life else { return }
    let failed = members.values.filter { $0.member.status == .failed }.map(\.member)
      .sorted { bytewiseLess($0.name, $1.name) }
    let gone = members.values.count { $0.member.status == .failed || $0.member.status == .left }
    let probability = Double(failed.count) / Double(max(1, members.count - gone))
    guard let member = failed.randomElement(using: &random), Double.random(in: 0..<1, using: &random) <= probability
    else { return }
    let isFirst = reconnectErrors[member.name] == nil
    if isFirst { reconnectErrors[member.name] = "" }
    log(isFirst ? .info : .debug, "attempting reconnect to \(member.name) \(member.address)")
    let ticket = JoinTicket(request: Self.ownRequest, ignoresOldEvents: false)
    exchange(GossipRecipient(name: member.name, address: member.address), ticket: ticket)
  }

  // MARK: Leaving

  /// Leaves the pool; `leaveFinished` reports completion. The core keeps running until then.
  mutating func leave(_ now: GossipInstant) {
    guard case .alive = life else { return }
    lastToken &+= 1
    let phase = LeavePhase.intent(token: lastToken)
    life = .leaving(phase)
    snapshot?.leave(rejoins: settings.rejoinsAfterLeave)
    let intent = LeaveIntent(time: clock.tick(), node: settings.name)
    _ = handle(intent, now)
    guard hasAlivePeers else { return leaveMembership(now) }
    swim.broadcast(intent.message(.leave), in: .intents, token: lastToken)
    timers.schedule(.leave(phase), at: now + settings.broadcastTimeout)
    settle(now)
  }

  private var hasAlivePeers: Bool {
    members.values.contains { $0.member.status == .alive && $0.member.name != settings.name }
  }

  /// Starts the next phase of a leave once its message was retransmitted often enough.
  mutating func continueLeaving(_ now: GossipInstant) {
    let finished = swim.takeFinishedBroadcasts()
    guard case .leaving(let phase) = life else { return }
    switch phase {
    case .intent(let token): if finished.contains(token) { leaveMembership(now) }
    case .membership: if swim.isLeaveBroadcast { propagate(now) }
    case .propagation: break
    }
  }

  mutating func leavePhaseEnded(_ phase: LeavePhase, _ now: GossipInstant) {
    guard case .leaving(phase) = life else { return }
    switch phase {
    case .intent: leaveMembership(now)
    case .membership: propagate(now)
    case .propagation:
      life = .left
      flushSnapshot()
      emit(.leaveFinished)
    }
  }

  private mutating func leaveMembership(_ now: GossipInstant) {
    life = .leaving(.membership)
    swim.leave(now)
    timers.schedule(.leave(.membership), at: now + settings.broadcastTimeout)
    settle(now)
  }

  private mutating func propagate(_ now: GossipInstant) {
    life = .leaving(.propagation)
    timers.schedule(.leave(.propagation), at: now + settings.leavePropagateDelay)
  }

  /// Marks a failed member as left, in the whole pool.
  ///
  /// - Parameter prune: remove it immediately.
  mutating func forceLeave(_ name: String, prune: Bool, _ now: GossipInstant) {
    let intent = LeaveIntent(time: clock.tick(), node: name, prune: prune)
    _ = handle(intent, now)
    if hasAlivePeers { swim.broadcast(intent.message(.leave), in: .intents) }
    settle(now)
  }
}
