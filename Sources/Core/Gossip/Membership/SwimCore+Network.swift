import Model

/// The purpose of an outgoing stream.
enum StreamPurpose: Sendable {
  case exchange(NodeAddress, JoinTicket?)
  case ping(sequence: UInt32)
  case duplicate(NodeAddress)
}

// Incoming packets, and push/pulls (wire/gossip.md, sections 1 and 3).
extension SwimCore {
  // MARK: Datagrams

  /// - Parameter content: a packet without label, encryption and checksum.
  mutating func received(_ content: [UInt8], from sender: NodeAddress, _ now: GossipInstant) {
    let decoder = MessageDecoder(content)
    for problem in decoder.problems { log(.warning, "\(problem) from=\(sender)") }
    for message in decoder.messages {
      switch message {
      case .ping(let ping): pinged(ping, from: sender)
      case .indirectPing(let request): askedToPing(request, from: sender, now)
      case .ack(let ack): acknowledged(ack, now)
      case .nack(let nack): notAcknowledged(nack)
      case .suspect(let accusation): suspect(accusation, now)
      case .alive(let message): alive(message, isOwnWord: false, now)
      case .dead(let accusation): dead(accusation, now)
      case .user(let bytes): notices.append(.user(bytes, from: sender))
      }
    }
    // This comes last, because the rest of the packet may have announced the sender.
    for case .ping(let ping) in decoder.messages { catchUpIfUnknown(senderOf: ping, at: sender, now) }
  }

  // MARK: Own push/pulls

  var pushPullPause: GoDuration { settings.pushPullPause(nodeCount: nodeCount) }

  mutating func pushPullDue() {
    guard !hasLeft else { return }
    let own = settings.name
    guard let partner = randomNodes(1, where: { $0.state == .alive && $0.name != own }).first else { return }
    notices.append(.exchangeDue(partner.recipient))
  }

  /// How long a node that has left may still send pings, while it waits for its leave to spread.
  private static let farewellTime = GoDuration.seconds(15)

  /// Starts a push/pull with a node that pings this node although it is not a live member here.
  ///
  /// An alive message is sent only a few times, and all copies can go to nodes that have just failed. The periodic push/pull
  /// may then choose failed nodes, too, and the node stays unknown for minutes. Its ping proves that it is reachable now.
  private mutating func catchUpIfUnknown(senderOf ping: Ping, at sender: NodeAddress, _ now: GossipInstant) {
    guard !hasLeft, settings.pushPullInterval > .zero, ping.node == settings.name, !ping.sourceNode.isEmpty else {
      return
    }
    if let known = nodes[ping.sourceNode] {
      guard known.state == .dead || known.state == .left && now - known.changedAt > Self.farewellTime else { return }
    }
    // While many nodes join at once, most pings come from unknown nodes. The pause bounds the additional load.
    if let lastCatchUp, (now - lastCatchUp) * 2 < pushPullPause { return }
    lastCatchUp = now
    log(.debug, "\(ping.sourceNode) sent a ping but is not a live member; starting a push/pull with it")
    let address = Self.source(ping.sourceAddress, ping.sourcePort) ?? sender
    notices.append(.exchangeDue(GossipRecipient(name: ping.sourceNode, address: address)))
  }

  /// Starts a push/pull with a node.
  ///
  /// - Parameter ticket: identifies a join attempt, to be reported by `joinFinished`.
  mutating func startExchange(_ partner: GossipRecipient, ticket: JoinTicket?, userState: [UInt8]) {
    lastStream &+= 1
    streams[lastStream] = .exchange(partner.address, ticket)
    let state = PushPull(isJoin: ticket != nil, nodes: localNodes, userState: userState)
    effects.append(
      .open(lastStream, to: partner, .pushPull(state), timeout: settings.streamTimeout))
  }

  private var localNodes: [RemoteNode] { probeOrder.compactMap { nodes[$0]?.remote } }

  mutating func answered(_ stream: StreamID, _ message: StreamMessage, _ now: GossipInstant) {
    guard let purpose = streams.removeValue(forKey: stream) else { return }
    switch purpose {
    case .ping(let sequence): streamPingAnswered(sequence, message)
    case .duplicate(let address):
      guard case .ack(let ack) = message else { return duplicateAnswered(at: address, nil, now) }
      duplicateAnswered(at: address, ack, now)
    case .exchange(let address, let ticket):
      switch message {
      case .pushPull(let state):
        let answer = DuplicateNode.Answer(state: state, address: address, ticket: ticket)
        // A copy must not learn of the servers, or it would overwrite what the original has registered.
        for node in state.nodes {
          guard let duplicate = examineIfDuplicate(node, now) else { continue }
          duplicates[duplicate]?.waiting.append(answer)
          return
        }
        mergeAnswer(answer, now)
      case .error(let text): finishExchange(address, ticket, .remote(text))
      default: finishExchange(address, ticket, .wrongAnswer)
      }
    }
  }

  mutating func mergeAnswer(_ answer: DuplicateNode.Answer, _ now: GossipInstant) {
    do throws(GossipError) {
      try merge(answer.state, isJoin: answer.ticket != nil, ticket: answer.ticket, now)
      finishExchange(answer.address, answer.ticket, nil)
    } catch {
      finishExchange(answer.address, answer.ticket, error)
    }
  }

  mutating func streamFailed(_ stream: StreamID, _ error: GossipError, _ now: GossipInstant) {
    guard let purpose = streams.removeValue(forKey: stream) else { return }
    switch purpose {
    case .ping: break
    case .duplicate(let address): duplicateAnswered(at: address, nil, now)
    case .exchange(let address, let ticket): finishExchange(address, ticket, error)
    }
  }

  mutating func finishExchange(_ address: NodeAddress, _ ticket: JoinTicket?, _ failure: GossipError?) {
    if let ticket {
      notices.append(.joinFinished(ticket, address, failure))
    } else if let failure {
      log(.error, "push/pull with \(address) failed: \(failure)")
    }
  }

  // MARK: Incoming push/pulls

  /// - Parameter userState: the state of the Serf layer for the peer.
  mutating func requested(
    _ stream: StreamID, _ message: StreamMessage, from sender: NodeAddress, userState: [UInt8], _ now: GossipInstant
  ) {
    switch message {
    case .pushPull(let state):
      requested([PushPullRequest(stream: stream, state: state, sender: sender)], userState: userState, now)
    case .user(let bytes):
      effects.append(.close(stream))
      notices.append(.user(bytes, from: sender))
    case .ping(let ping):
      guard ping.node.isEmpty || ping.node == settings.name else {
        log(.warning, "got ping for unexpected node \"\(ping.node)\" from=\(sender)")
        return effects.append(.close(stream))
      }
      let ack = Ack(sequence: ping.sequence, payload: Bytes(payload(answering: ping, now)))
      effects.append(.answer([stream], .ack(ack)))
    case .ack, .error: effects.append(.close(stream))
    }
  }

  /// Answers push/pulls together, with the state from before all of them.
  mutating func requested(_ requests: [PushPullRequest], userState: [UInt8], _ now: GossipInstant) {
    let nodes = localNodes
    for isJoin in [true, false] {
      let streams = requests.filter { $0.state.isJoin == isJoin }.map(\.stream)
      guard !streams.isEmpty else { continue }
      effects.append(.answer(streams, .pushPull(PushPull(isJoin: isJoin, nodes: nodes, userState: userState))))
    }
    for request in requests {
      do throws(GossipError) {
        try merge(request.state, isJoin: request.state.isJoin, ticket: nil, now)
      } catch {
        log(.error, "push/pull merge failed: \(error) from=\(request.sender)")
      }
    }
  }

  // MARK: Merging

  /// - Throws: `incompatibleVersions`, `mergeRefused`.
  private mutating func merge(
    _ state: PushPull, isJoin: Bool, ticket: JoinTicket?, _ now: GossipInstant
  ) throws(GossipError) {
    try verifyVersions(state.nodes)
    if isJoin {
      let members = state.nodes.compactMap { Member($0, defaultPort: settings.advertised.port) }
      if let reason = refusal(members) { throw .mergeRefused(reason) }
    }
    for node in state.nodes { merge(node, now) }
    notices.append(.remoteState(state.userState, ticket: ticket))
  }

  private mutating func merge(_ node: RemoteNode, _ now: GossipInstant) {
    switch NodeState(rawValue: node.state) {
    case .alive:
      alive(
        Alive(
          incarnation: node.incarnation, node: node.name, address: node.address, port: node.port, meta: node.meta,
          versions: node.versions), isOwnWord: false, now)
    case .left: dead(Accusation(incarnation: node.incarnation, node: node.name, from: node.name), now)
    case .dead, .suspect:
      // A node that a peer reports dead is only suspected first, so that it can refute.
      suspect(Accusation(incarnation: node.incarnation, node: node.name, from: settings.name), now)
    case nil: log(.warning, "\(node.name) is in unknown state \(node.state)")
    }
  }

  /// All nodes must use protocol versions that all live nodes support.
  private func verifyVersions(_ remote: [RemoteNode]) throws(GossipError) {
    let living =
      remote.filter { $0.state == NodeState.alive.rawValue && $0.versions.count > 0 }.map {
        ProtocolVersions(bytes: $0.versions.bytes)
      } + nodes.versions(ofLivingOnly: true)
    let low = living.map(\.minimum).max() ?? 0
    let high = living.map(\.maximum).min() ?? .max
    let delegateLow = living.map(\.delegateMinimum).max() ?? 0
    let delegateHigh = living.map(\.delegateMaximum).min() ?? .max
    func verify(_ versions: ProtocolVersions, of name: @autoclosure () -> String) throws(GossipError) {
      guard low <= versions.current, versions.current <= high else {
        throw .incompatibleVersions(
          "Node '\(name())' protocol version (\(versions.current)) is incompatible: [\(low), \(high)]")
      }
      guard delegateLow <= versions.delegateCurrent, versions.delegateCurrent <= delegateHigh else {
        throw .incompatibleVersions(
          "Node '\(name())' delegate protocol version (\(versions.delegateCurrent)) is incompatible: "
            + "[\(delegateLow), \(delegateHigh)]")
      }
    }
    for node in remote { try verify(ProtocolVersions(bytes: node.versions.bytes), of: node.name) }
    for versions in nodes.versions(ofLivingOnly: false) {
      try verify(versions, of: nodes.values.first { $0.versions == versions }?.name ?? "")
    }
  }
}
