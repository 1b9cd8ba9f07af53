import Model
import NIOCore
import ProconsulGossip

// Failure detection (wire/gossip.md, section 5).
extension FleetGossip {
  /// The probes of one gossip interval. Every running agent probes a random member once per probe interval.
  func probeRound() {
    let share = settings.gossipInterval.inSeconds / settings.probeInterval.inSeconds
    let entries = membership.entries
    for _ in 0..<Int((Double(entries.count) * share).rounded()) {
      let prober = Int.random(in: entries.indices, using: &random)
      let target = Int.random(in: entries.indices, using: &random)
      guard entries[prober].isRunning, !entries[target].isRunning, !entries[target].state.isGone else { continue }
      probe(entries[target], by: entries[prober])
    }
  }

  /// - Parameter target: a real member, or an agent that was killed.
  private func probe(_ target: Entry, by prober: Entry) {
    let loop = loop.assumeIsolated()
    var isAcknowledged = false
    ping(target, from: prober) { isAcknowledged = true }
    loop.scheduleTask(in: TimeAmount(settings.probeTimeout.duration)) { [self] in
      for _ in 0..<settings.indirectChecks where !isAcknowledged {
        if let helper = anyAgent() { ping(target, from: helper) { isAcknowledged = true } }
      }
    }
    loop.scheduleTask(in: TimeAmount(settings.probeInterval.duration)) { [self] in
      guard !isAcknowledged, membership[prober.address.ip]?.isRunning == true else { return }
      let accusation = Accusation(incarnation: target.node.incarnation, node: target.node.name, from: prober.node.name)
      membership.suspect(accusation, now)
    }
  }

  /// Calls `acknowledged` if the target answers within a probe interval.
  private func ping(_ target: Entry, from agent: Entry, acknowledged: @escaping () -> Void) {
    guard target.agent == nil else {
      if membership[target.address.ip]?.isRunning == true { acknowledged() }
      return
    }
    lastSequence &+= 1
    let sequence = lastSequence
    awaitedAcks[sequence] = acknowledged
    loop.assumeIsolated().scheduleTask(in: TimeAmount(settings.probeInterval.duration)) { [self] in
      awaitedAcks[sequence] = nil
    }
    let ping = Ping(
      sequence: sequence, node: target.node.name, sourceAddress: agent.node.address, sourcePort: agent.node.port,
      sourceNode: agent.node.name)
    send(.ping(ping), from: agent, to: target.address)
  }

  func ack(_ ping: Ping) -> Ack { Ack(sequence: ping.sequence, payload: Bytes(CoordinateEstimator().payload)) }

  /// Probes a member on behalf of a real one.
  func relay(_ request: IndirectPing, by agent: Entry, for asker: NodeAddress) {
    guard let target = IPAddress(bytes: request.target.bytes).flatMap({ membership[$0] }) else { return }
    var isAcknowledged = false
    ping(target, from: agent) { [self] in
      isAcknowledged = true
      send(.ack(Ack(sequence: request.sequence)), from: agent, to: asker)
    }
    loop.assumeIsolated().scheduleTask(in: TimeAmount(settings.probeTimeout.duration)) { [self] in
      if request.wantsNack, !isAcknowledged { send(.nack(Nack(sequence: request.sequence)), from: agent, to: asker) }
    }
  }
}
