import Model

/// An intent about a member that is not known yet.
struct BufferedIntent: Sendable, Equatable {
  enum Kind: Sendable {
    case join, leave
  }

  var kind: Kind
  var time: UInt64
  var heardAt: GossipInstant
}

// The member table, updated by the membership core and by the members' intents.
extension SerfCore {
  /// Maximum number of buffered intents about unknown members.
  private static let intentsMax = 65536

  // MARK: Events of the membership core

  mutating func nodeJoined(_ node: Node, _ now: GossipInstant) {
    var entry: Entry
    if let known = members[node.name] {
      entry = known
      entry.member = Member(node, status: .alive)
      if known.member.status == .failed, let goneAt = known.goneAt, now - goneAt < settings.flapTimeout {
        deliver(.flapped(entry.member))
      }
      entry.goneAt = nil
      reconnectErrors[node.name] = nil
    } else {
      entry = Entry(member: Member(node, status: .alive))
      if let intent = intents.removeValue(forKey: node.name) {
        entry.statusTime = intent.time
        if intent.kind == .leave {
          entry.member.status = .leaving
          entry.leavingSince = now
        }
      }
    }
    members[node.name] = entry
    log(.info, "EventMemberJoin: \(node.name) \(node.address.ip)")
    deliver(.joined(entry.member))
  }

  mutating func nodeLeft(_ node: Node, _ now: GossipInstant) {
    guard var entry = members[node.name] else { return }
    switch entry.member.status {
    case .leaving: entry.member.status = .left
    // The node declared itself dead, so it left although its intent got lost: its first receivers may have failed.
    case .alive where node.state == .left: entry.member.status = .left
    case .alive: entry.member.status = .failed
    // Forced to leave, or already marked as left.
    case .left, .failed, .none: return
    }
    entry.goneAt = now
    members[node.name] = entry
    if entry.member.status == .left {
      log(.info, "EventMemberLeave: \(node.name) \(node.address.ip)")
      deliver(.left(entry.member))
    } else {
      log(.info, "EventMemberFailed: \(node.name) \(node.address.ip)")
      deliver(.failed(entry.member))
    }
  }

  mutating func nodeUpdated(_ node: Node) {
    guard var entry = members[node.name] else { return }
    entry.member = Member(node, status: entry.member.status)
    members[node.name] = entry
    log(.info, "EventMemberUpdate: \(node.name)")
    deliver(.updated(entry.member))
  }

  // MARK: Intents

  /// - Returns: whether to rebroadcast it.
  mutating func handle(_ intent: JoinIntent, _ now: GossipInstant) -> Bool {
    clock.witness(intent.time)
    guard var entry = members[intent.node] else { return buffer(.join, intent.node, intent.time, now) }
    guard intent.time > entry.statusTime else { return false }
    entry.statusTime = intent.time
    let stays = entry.member.status == .leaving
    if stays { entry.member.status = .alive }
    members[intent.node] = entry
    if stays { deliver(.statusChanged(entry.member)) }
    return true
  }

  /// - Returns: whether to rebroadcast it.
  mutating func handle(_ intent: LeaveIntent, _ now: GossipInstant) -> Bool {
    clock.witness(intent.time)
    guard var entry = members[intent.node] else { return buffer(.leave, intent.node, intent.time, now) }
    if intent.node == settings.name, case .alive = life {
      // Also refute an intent with the same Lamport time as the own one: another member may have received it first.
      guard intent.time >= entry.statusTime else { return false }
      log(.debug, "refuting an older leave intent")
      announceJoin(now)
      return false
    }
    guard intent.time > entry.statusTime else { return false }
    entry.statusTime = intent.time
    switch entry.member.status {
    case .alive:
      entry.member.status = .leaving
      entry.leavingSince = now
      members[intent.node] = entry
      deliver(.statusChanged(entry.member))
    case .failed:
      // Forced to leave.
      entry.member.status = .left
      members[intent.node] = entry
      log(.info, "EventMemberLeave (forced): \(intent.node) \(entry.member.address.ip)")
      deliver(.left(entry.member))
    case .leaving, .left: break
    case .none: return false
    }
    members[intent.node] = entry
    if intent.prune { prune(entry, now) }
    return true
  }

  /// A member that is still leaving gets time to finish.
  private mutating func prune(_ entry: Entry, _ now: GossipInstant) {
    guard entry.member.status == .leaving else { return erase(entry.member.name) }
    timers.schedule(
      .prune(entry.member.name), at: now + settings.broadcastTimeout + settings.leavePropagateDelay)
  }

  private mutating func buffer(
    _ kind: BufferedIntent.Kind, _ node: String, _ time: UInt64, _ now: GossipInstant
  ) -> Bool {
    if let known = intents[node] {
      guard known.time < time else { return false }
    } else if intents.count >= Self.intentsMax {
      return false
    }
    intents[node] = BufferedIntent(kind: kind, time: time, heardAt: now)
    return true
  }

  /// Leaving takes seconds. A member that is still alive long after a leave intent is staying, whoever sent the intent. Two
  /// intents of the same Lamport time, a forced leave and the member's own join, have different effects depending on their
  /// order of arrival, and later gossip would not resolve that.
  private static let leaveTimeout = GoDuration.minutes(1)

  mutating func cancelStaleLeaves(_ now: GossipInstant) {
    let staying = members.values.filter { entry in
      entry.member.status == .leaving && entry.member.name != settings.name
        && entry.leavingSince.map { now - $0 > Self.leaveTimeout } ?? true
    }
    for var entry in staying.sorted(by: { bytewiseLess($0.member.name, $1.member.name) }) {
      entry.member.status = .alive
      members[entry.member.name] = entry
      log(.info, "\(entry.member.name) announced a leave but is still alive")
      deliver(.statusChanged(entry.member))
    }
  }

  // MARK: Reaping

  /// Removes a member immediately.
  mutating func erase(_ name: String) {
    guard name != settings.name, let entry = members.removeValue(forKey: name) else { return }
    estimator.forget(name)
    coordinates[name] = nil
    reconnectErrors[name] = nil
    log(.info, "EventMemberReap: \(name)")
    deliver(.reaped(entry.member))
  }

  mutating func reap(_ now: GossipInstant) {
    for entry in members.values {
      guard let goneAt = entry.goneAt else { continue }
      let patience = entry.member.status == .failed ? reconnectTimeout(entry.member) : settings.tombstoneTimeout
      if now - goneAt > patience { erase(entry.member.name) }
    }
    intents = intents.filter { now - $0.value.heardAt <= settings.recentIntentTimeout }
  }

  /// A member may set its own reconnect timeout in a tag.
  private func reconnectTimeout(_ member: Member) -> GoDuration {
    guard !settings.reconnectTimeoutTag.isEmpty, let text = member.tags[settings.reconnectTimeoutTag],
      let timeout = GoDuration(text)
    else { return settings.reconnectTimeout }
    return timeout
  }

  // MARK: Names

  /// Two nodes use the same name. If it is this node's, a vote of the other members may decide.
  mutating func nameConflict(_ node: Node, _ claimant: NodeAddress, _ now: GossipInstant) {
    guard node.name == settings.name else {
      return log(.warning, "two nodes use the name '\(node.name)': \(node.address) and \(claimant)")
    }
    lastNamesake = claimant
    log(.error, "the node at \(claimant) has this node's name; give one of them another node_name")
    guard settings.resolvesNameConflicts, lostVoteSince == nil,
      !outgoingQueries.values.contains(where: \.isNameConflict)
    else { return }
    resolveNameConflict(now)
  }

  private static let nameConflictPause = GoDuration.seconds(5)

  mutating func resolveNameConflict(_ now: GossipInstant) {
    _ = try? ask(
      "_serf_conflict", Array(settings.name.utf8), QueryOptions(), purpose: .nameConflict(answers: 0, ours: 0), now)
  }

  /// Handles the result of the name conflict vote.
  mutating func nameConflictEnded(answers: Int, ours: Int, _ now: GossipInstant) {
    if ours >= answers / 2 + 1 {
      lostVoteSince = nil
      return log(.info, "keeping the node name, won the name conflict vote [\(ours) / \(answers)]")
    }
    let since = lostVoteSince ?? now
    lostVoteSince = since
    guard now - since < settings.nameConflictTimeout else {
      log(.warning, "shutting down, lost the name conflict vote [\(ours) / \(answers)]")
      return deliver(.nameLost)
    }
    log(
      .error,
      """
      lost the name conflict vote [\(ours) / \(answers)]: another node has the name '\(settings.name)'. \
      This agent exits unless that node goes away; give one of them another node_name
      """)
    timers.schedule(.nameConflict, at: now + Self.nameConflictPause)
  }

  // MARK: Push/pull

  /// Merges the Serf state of a push/pull.
  var state: SerfState {
    var state = SerfState()
    state.time = clock.time
    state.statusTimes = members.mapValues(\.statusTime)
    state.leftMembers = members.values.filter { $0.member.status == .left }.map(\.member.name).sorted(by: bytewiseLess)
    state.eventTime = eventClock.time
    state.events = events
    state.queryTime = queryClock.time
    return state
  }

  /// - Parameter ticket: set if the state came from this node's join attempt.
  mutating func merge(_ bytes: [UInt8], _ ticket: JoinTicket?, _ now: GossipInstant) {
    let state: SerfState
    do throws(GossipError) {
      guard case .state(let decoded) = try SerfMessage(bytes) else { throw .unexpectedType(bytes.first ?? 0) }
      state = decoded
    } catch {
      return log(.error, "remote state: \(error)")
    }
    // The peer's clocks show the time of its next message.
    if state.time > 0 { clock.witness(state.time - 1) }
    if state.eventTime > 0 { eventClock.witness(state.eventTime - 1) }
    if state.queryTime > 0 { queryClock.witness(state.queryTime - 1) }
    let left = Set(state.leftMembers)
    for name in state.leftMembers {
      // For a failed member, an intent counts even if it is as old as the known one. A member seen alive may have rejoined
      // since: Consul shows it as leaving until its next intent.
      let isForced: UInt64 = members[name]?.member.status == .failed ? 1 : 0
      _ = handle(LeaveIntent(time: (state.statusTimes[name] ?? 0) &+ isForced, node: name), now)
    }
    for (name, time) in state.statusTimes.sorted(by: { bytewiseLess($0.key, $1.key) }) where !left.contains(name) {
      if name == settings.name, case .alive = life, let own = members[name], time > own.statusTime {
        // A newer intent about this node than its own: a leave intent that it never received. Only this node can refute it.
        clock.witness(time)
        announceJoin(now)
      } else {
        _ = handle(JoinIntent(time: time, node: name), now)
      }
    }
    if let ticket, ticket.ignoresOldEvents { eventMinimum = max(eventMinimum, state.eventTime) }
    for case .some(let slot) in state.events {
      for event in slot.events {
        _ = handle(UserEventMessage(time: slot.time, name: event.name, payload: event.payload))
      }
    }
  }
}
