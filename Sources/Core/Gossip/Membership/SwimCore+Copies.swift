import Model

/// A node that has this node's identity at another address.
struct DuplicateNode: Sendable {
  /// The answer to a push/pull that waits until the duplicate has been examined.
  struct Answer: Sendable {
    var state: PushPull
    var address: NodeAddress
    var ticket: JoinTicket?
  }

  let recipient: GossipRecipient
  var incarnation: UInt32
  let askedAt: GossipInstant
  var waiting: [Answer] = []
}

/// What a node tells its duplicate, so that both reach the same decision without comparing clocks.
struct MembershipAge: Record {
  var identity = ""
  /// Distinguishes processes, because a node may reach itself at its former address.
  var process: UInt64 = 0
  /// The time since the node first knew another node, and since it started.
  var membership = GoDuration.zero
  var uptime = GoDuration.zero

  static let schema = Schema<MembershipAge>("membershipAge") {
    $0.field("ID", \.identity)
    $0.field("Process", \.process)
    $0.field("Membership", \.membership)
    $0.field("Uptime", \.uptime)
  }
}

// A node that finds its identity at another address has either moved, or is one of two copies of a machine. It pings
// that address before it claims the identity (wire/gossip.md, section 4).
extension SwimCore {
  /// Leaves time for one lost TCP packet. A node that has moved is delayed by this time if nothing answers.
  private static let duplicateTimeout = GoDuration.milliseconds(1500)
  private static let duplicatesMax = 16
  /// How long a restarted node refutes messages with an address that does not answer. Later ones come from a second node
  /// that is out of reach, and both would refute each other forever.
  private static let movingTime = GoDuration.seconds(60)

  // MARK: Other nodes

  /// The live node that has this identity under another name. A node at the same address has been replaced.
  func holder(of identity: String, besides name: String, at address: NodeAddress) -> Node? {
    guard settings.hasUniqueIdentities, let other = identityHolders[identity], other != name, let node = nodes[other],
      !node.state.isGone, node.address != address, settings.identity(in: node.meta) == identity
    else { return nil }
    return node
  }

  // MARK: Asking a duplicate

  /// Pings the node if it is a duplicate whose claim this node has not superseded.
  ///
  /// - Returns: its address, if an answer is awaited.
  @discardableResult
  mutating func examineIfDuplicate(_ node: RemoteNode, _ now: GossipInstant) -> NodeAddress? {
    let isNamesake = node.name == settings.name
    guard !hasLeft, let own, let ownIdentity, node.state != NodeState.left.rawValue,
      isNamesake ? node.incarnation >= own.incarnation : settings.hasUniqueIdentities && isNew(node),
      settings.identity(in: node.meta.bytes) == ownIdentity, let ip = IPAddress(bytes: node.address.bytes)
    else { return nil }
    let address = NodeAddress(ip, node.port == 0 ? settings.advertised.port : node.port)
    guard address != own.address else { return nil }
    if let known = duplicates[address] {
      duplicates[address]?.incarnation = max(known.incarnation, node.incarnation)
      return address
    }
    guard duplicates.count < Self.duplicatesMax else { return nil }
    let recipient = GossipRecipient(name: node.name, address: address)
    duplicates[address] = DuplicateNode(recipient: recipient, incarnation: node.incarnation, askedAt: now)
    lastStream &+= 1
    streams[lastStream] = .duplicate(address)
    // Only a duplicate names the recipient as the source.
    let ping = Ping(sequence: nextSequence(), node: node.name, sourceNode: node.name)
    effects.append(.open(lastStream, to: recipient, .ping(ping), timeout: Self.duplicateTimeout))
    return address
  }

  /// Whether the tags of a live node have to be read. A push/pull lists thousands of nodes that are known already.
  private func isNew(_ node: RemoteNode) -> Bool {
    node.state != NodeState.dead.rawValue && nodes[node.name]?.meta != node.meta.bytes
  }

  func membershipAge(at now: GossipInstant) -> MembershipAge {
    MembershipAge(
      identity: ownIdentity ?? "", process: process, membership: joinedAt.map { max(now - $0, .zero) } ?? .zero,
      uptime: now - (own?.changedAt ?? now))
  }

  /// The payload of the ack to a ping on a stream.
  func payload(answering ping: Ping, _ now: GossipInstant) -> [UInt8] {
    guard ping.sourceNode == settings.name else { return [] }
    var writer = MessagePackWriter()
    membershipAge(at: now).encode(&writer)
    return writer.bytes
  }

  // MARK: The decision

  /// - Parameter ack: nil if no node with the duplicate's name has answered.
  mutating func duplicateAnswered(at address: NodeAddress, _ ack: Ack?, _ now: GossipInstant) {
    guard let duplicate = duplicates.removeValue(forKey: address), let own, !hasLeft else { return }
    // Measured before the question, so that two nodes of nearly the same age both yield instead of both staying.
    let mine = membershipAge(at: duplicate.askedAt)
    let theirs = ack?.payload.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try? MembershipAge(from: &reader)
    }
    let isYoung = mine.uptime < Self.movingTime
    let isAlive = theirs.map { $0.identity == mine.identity && $0.process != mine.process } ?? (ack != nil)
    // Consul and earlier releases do not tell their age.
    let yields = theirs.map { ($0.membership, $0.uptime) >= (mine.membership, mine.uptime) } ?? isYoung
    if isAlive, yields {
      notices.append(.copy(of: duplicate.recipient))
      for answer in duplicate.waiting {
        finishExchange(answer.address, answer.ticket, .mergeRefused("the agent at \(address) has this agent's ID"))
      }
      return
    }
    if isAlive {
      log(.warning, "the agent at \(address) is a copy of this agent: stop it, and empty its data directory")
    }
    if duplicate.recipient.name == own.name, duplicate.incarnation >= own.incarnation {
      if isYoung || (isAlive && theirs != nil) {
        refute(duplicate.incarnation)
        log(.info, "announcing the address of \(own.name): \(own.address)")
      } else {
        notices.append(.conflict(own, claimant: address))
      }
    }
    for answer in duplicate.waiting { mergeAnswer(answer, now) }
  }
}

extension GossipSettings {
  /// The value of the identity tag among encoded tags; nil if there is none.
  func identity(in meta: [UInt8]) -> String? {
    guard !identityTag.isEmpty, let id = Tags.decode(meta)[identityTag], !id.isEmpty else { return nil }
    return id
  }
}
