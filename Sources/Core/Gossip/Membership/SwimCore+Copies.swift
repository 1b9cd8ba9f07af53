import Model

/// A node that has this node's identity at another address.
struct Twin: Sendable {
  /// The answer to a push/pull that waits until the twin has been examined.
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

/// What a node tells its twin, so that both reach the same decision without comparing clocks.
struct Seniority: Record {
  var identity = ""
  /// Distinguishes processes, because a node may reach itself at its former address.
  var process: UInt64 = 0
  /// The time since the node first knew another node, and since it started.
  var membership = GoDuration.zero
  var uptime = GoDuration.zero

  static let schema = Schema<Seniority>("seniority") {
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
  private static let twinTimeout = GoDuration.milliseconds(1500)
  private static let twinsMax = 16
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

  // MARK: Asking a twin

  /// Pings the node if it is a twin whose claim this node has not superseded.
  ///
  /// - Returns: its address, if an answer is awaited.
  @discardableResult
  mutating func examineIfTwin(_ node: RemoteNode, _ now: GossipInstant) -> NodeAddress? {
    let isNamesake = node.name == settings.name
    guard !hasLeft, let own, let ownIdentity, node.state != NodeState.left.rawValue,
      isNamesake ? node.incarnation >= own.incarnation : settings.hasUniqueIdentities && isNew(node),
      settings.identity(in: node.meta.bytes) == ownIdentity, let ip = IPAddress(bytes: node.address.bytes)
    else { return nil }
    let address = NodeAddress(ip, node.port == 0 ? settings.advertised.port : node.port)
    guard address != own.address else { return nil }
    if let known = twins[address] {
      twins[address]?.incarnation = max(known.incarnation, node.incarnation)
      return address
    }
    guard twins.count < Self.twinsMax else { return nil }
    let recipient = GossipRecipient(name: node.name, address: address)
    twins[address] = Twin(recipient: recipient, incarnation: node.incarnation, askedAt: now)
    lastStream &+= 1
    streams[lastStream] = .twin(address)
    // Only a twin names the recipient as the source.
    let ping = Ping(sequence: nextSequence(), node: node.name, sourceNode: node.name)
    effects.append(.open(lastStream, to: recipient, .ping(ping), timeout: Self.twinTimeout))
    return address
  }

  /// Whether the tags of a live node have to be read. A push/pull lists thousands of nodes that are known already.
  private func isNew(_ node: RemoteNode) -> Bool {
    node.state != NodeState.dead.rawValue && nodes[node.name]?.meta != node.meta.bytes
  }

  func seniority(at now: GossipInstant) -> Seniority {
    Seniority(
      identity: ownIdentity ?? "", process: process, membership: joinedAt.map { max(now - $0, .zero) } ?? .zero,
      uptime: now - (own?.changedAt ?? now))
  }

  /// The payload of the ack to a ping on a stream.
  func payload(answering ping: Ping, _ now: GossipInstant) -> [UInt8] {
    guard ping.sourceNode == settings.name else { return [] }
    var writer = MessagePackWriter()
    seniority(at: now).encode(&writer)
    return writer.bytes
  }

  // MARK: The decision

  /// - Parameter ack: nil if no node with the twin's name has answered.
  mutating func twinAnswered(at address: NodeAddress, _ ack: Ack?, _ now: GossipInstant) {
    guard let twin = twins.removeValue(forKey: address), let own, !hasLeft else { return }
    // Measured before the question, so that two nodes of nearly the same age both yield instead of both staying.
    let mine = seniority(at: twin.askedAt)
    let theirs = ack?.payload.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try? Seniority(from: &reader)
    }
    let isYoung = mine.uptime < Self.movingTime
    let isAlive = theirs.map { $0.identity == mine.identity && $0.process != mine.process } ?? (ack != nil)
    // Consul and earlier releases do not tell their age.
    let yields = theirs.map { ($0.membership, $0.uptime) >= (mine.membership, mine.uptime) } ?? isYoung
    if isAlive, yields {
      notices.append(.copy(of: twin.recipient))
      for answer in twin.waiting {
        finishExchange(answer.address, answer.ticket, .mergeRefused("the agent at \(address) has this agent's ID"))
      }
      return
    }
    if isAlive {
      log(.warning, "the agent at \(address) is a copy of this agent: stop it, and empty its data directory")
    }
    if twin.recipient.name == own.name, twin.incarnation >= own.incarnation {
      if isYoung || (isAlive && theirs != nil) {
        refute(twin.incarnation)
        log(.info, "announcing the address of \(own.name): \(own.address)")
      } else {
        notices.append(.conflict(own, claimant: address))
      }
    }
    for answer in twin.waiting { mergeAnswer(answer, now) }
  }
}

extension GossipSettings {
  /// The value of the identity tag among encoded tags; nil if there is none.
  func identity(in meta: [UInt8]) -> String? {
    guard !identityTag.isEmpty, let id = Tags.decode(meta)[identityTag], !id.isEmpty else { return nil }
    return id
  }
}
