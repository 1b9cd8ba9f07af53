import Model
import NIOCore
import NIOPosix
import ProconsulGossip

// Joins, push/pulls and pings over TCP (wire/gossip.md, section 3).
extension FleetGossip {
  /// The default of `retry_interval`.
  private static let retryInterval = TimeAmount.seconds(30)
  /// All agents share one member list, so it is enough to decode one answer in this time.
  private static let decodingInterval = TimeAmount.seconds(2)

  // MARK: Joining

  /// Joins through each server in turn, as `retry_join` does.
  ///
  /// - Parameter joined: gets the RPC addresses of the servers after the first success.
  func start(_ number: Int, joined: @escaping ([String]) -> Void) {
    guard let ip = IPAddress(layout.address(ofAgent: number)) else { return }
    var tags = [
      "build": Release.build, "dc": FleetSettings.datacenter, "id": layout.nodeID(ofAgent: number), "role": "node",
      "segment": "", "use_tls": "1", "vsn": "2", "vsn_max": "3", "vsn_min": "2",
    ]
    if !environment.scope.isDefault {
      tags["ap"] = environment.scope.partition
      tags["tenancy"] = "1"
    }
    let agent = membership.start(
      agent: number, name: layout.name(ofAgent: number), address: NodeAddress(ip, port), tags: tags)
    lives[number] += 1
    join(agent, life: lives[number], through: joinAddresses[...], joined: joined)
  }

  func kill(_ number: Int) {
    membership.kill(name: layout.name(ofAgent: number))
    lives[number] += 1
  }

  /// - Parameter joined: nil once it has been called.
  private func join(
    _ agent: Entry, life: Int, through addresses: ArraySlice<NodeAddress>, joined: (([String]) -> Void)?
  ) {
    guard agent.agent.map({ lives[$0] }) == life else { return }
    guard let address = addresses.first else {
      guard let joined else { return announceJoin(of: agent) }
      loop.assumeIsolated().scheduleTask(in: Self.retryInterval) { [self] in
        join(agent, life: life, through: joinAddresses[...], joined: joined)
      }
      return
    }
    var own = SerfState()
    own.time = 1
    own.statusTimes = [agent.node.name: 0]
    exchange(PushPull(isJoin: true, nodes: [agent.node], userState: own.encoded), from: agent, with: address) {
      [self] isDone in
      if isDone { joined?(servers) } else { failedJoins += 1 }
      join(agent, life: life, through: addresses.dropFirst(), joined: isDone ? nil : joined)
    }
  }

  private func announceJoin(of agent: Entry) {
    serf.time += 1
    serf.statusTimes[agent.node.name] = serf.time
    broadcast(serf: JoinIntent(time: serf.time, node: agent.node.name).message(.join))
  }

  // MARK: Push/pulls

  private var fullState: PushPull {
    PushPull(isJoin: false, nodes: membership.entries.map(\.node), userState: serf.encoded)
  }

  func pushPull(from agent: Entry, with address: NodeAddress) {
    exchange(fullState, from: agent, with: address) { _ in }
  }

  private func exchange(_ state: PushPull, from agent: Entry, with address: NodeAddress, done: @escaping (Bool) -> Void)
  {
    guard let source = NodeAddress(agent.address.ip, 0).socketAddress(), let remote = address.socketAddress(),
      let request = try? codec.sealStream(StreamMessage.pushPull(state).encoded, opens: true, using: &random)
    else { return done(false) }
    let connecting = ClientBootstrap(group: loop).connectTimeout(TimeAmount(settings.streamTimeout.duration))
      .bind(to: source).connect(to: remote)
    connecting.assumeIsolated().whenComplete { [self] result in
      guard case .success(let channel) = result else { return done(false) }
      read(from: channel, isServing: false) { [self] outcome in
        channel.close(promise: nil)
        switch outcome {
        case .message(.pushPull(let answer)):
          membership.merge(answer.nodes, by: agent.node.name, now)
          spreadNews()
          done(true)
        case .skipped: done(true)
        case .message, .failed: done(false)
        }
      }
      channel.writeAndFlush(ByteBuffer(bytes: request), promise: nil)
    }
  }

  /// Answers a stream that a real member has opened.
  func serve(_ channel: any Channel) throws {
    guard let agent = NodeAddress(channel.localAddress).flatMap({ membership[$0.ip] }), agent.isRunning else {
      throw FleetError("no agent runs at this address")
    }
    read(from: channel, isServing: true) { [self] outcome in
      let answer: StreamMessage
      switch outcome {
      case .message(.ping(let ping)): answer = .ack(Ack(sequence: ping.sequence))
      case .message(.pushPull(let state)):
        membership.merge(state.nodes, by: agent.node.name, now)
        answer = .pushPull(fullState)
      case .message, .skipped, .failed: return channel.close(promise: nil)
      }
      let bytes = try? codec.sealStream(answer.encoded, opens: false, using: &random)
      channel.writeAndFlush(ByteBuffer(bytes: bytes ?? [])).whenComplete { _ in channel.close(promise: nil) }
    }
  }

  private func read(from channel: any Channel, isServing: Bool, done: @escaping (StreamReader.Outcome) -> Void) {
    let deadline = loop.scheduleTask(in: TimeAmount(settings.streamTimeout.duration)) { channel.close(promise: nil) }
    let reader = StreamReader(codec, label: settings.label, isServing: isServing) { [self] in
      guard !isServing, !servers.isEmpty else { return true }
      guard nextDecoding <= .now() else { return false }
      nextDecoding = .now() + Self.decodingInterval
      return true
    } done: { outcome in
      deadline.cancel()
      done(outcome)
    }
    do {
      try channel.pipeline.syncOperations.addHandler(reader)
    } catch {
      done(.failed)
    }
  }
}
