import Model
import ProconsulTelemetry

/// The metrics of one pool, under the names of memberlist and Serf. All are exposed from the start, or `increase()` would miss
/// the first failure.
struct GossipMetrics {
  let packetBytesSent: MetricCounter
  let packetBytesReceived: MetricCounter
  let streamBytesSent: MetricCounter
  let streamsOpened: MetricCounter
  let streamsAccepted: MetricCounter
  let pushPull: MetricSample

  private let registry = MetricsRegistry.shared
  private let labels: [MetricLabel]
  private let tallied: [((SwimTally) -> Int, MetricCounter)]
  private let members: (joined: MetricCounter, left: MetricCounter, failed: MetricCounter, updated: MetricCounter)
  private let flaps: MetricCounter
  private let events: MetricCounter
  private let gossip: MetricSample
  private var counted = SwimTally()
  private var sampledAt: UInt64?

  /// - Parameter network: `lan` or `wan`.
  init(network: String) {
    let labels = [MetricLabel("network", network)]
    func counter(_ name: String, _ help: String) -> MetricCounter {
      MetricsRegistry.shared.declaredCounter(name, labels, help: help)
    }
    self.labels = labels
    packetBytesSent = counter("memberlist.udp.sent", "Bytes of gossip sent over UDP.")
    packetBytesReceived = counter("memberlist.udp.received", "Bytes of gossip received over UDP.")
    streamBytesSent = counter("memberlist.tcp.sent", "Bytes of gossip sent over TCP.")
    streamsOpened = counter("memberlist.tcp.connect", "TCP connections opened to other members.")
    streamsAccepted = counter("memberlist.tcp.accept", "TCP connections accepted from other members.")
    tallied = [
      (\.alive, counter("memberlist.msg.alive", "New announcements that a member is alive.")),
      (\.suspect, counter("memberlist.msg.suspect", "Members that came under suspicion.")),
      (\.dead, counter("memberlist.msg.dead", "Members that were declared dead or left.")),
      (\.degradedProbes, counter("memberlist.degraded.probe", "Probes slowed down by this agent's own poor health.")),
      (\.unconfirmedDeaths, counter("memberlist.degraded.timeout", "Members declared dead with few confirmations.")),
    ]
    members = (
      counter("serf.member.join", "Members that joined or came back."),
      counter("serf.member.left", "Members that left."), counter("serf.member.failed", "Members that failed."),
      counter("serf.member.update", "Members that announced new tags or a new address.")
    )
    flaps = counter("serf.member.flap", "Members that came back soon after failing.")
    events = counter("serf.events", "User events received.")
    gossip = registry.sample("memberlist.gossip", labels)
    pushPull = registry.sample("memberlist.pushPullNode", labels)
  }

  func count(_ event: GossipEvent) {
    switch event {
    case .joined: members.joined.increment()
    case .left: members.left.increment()
    case .failed: members.failed.increment()
    case .updated: members.updated.increment()
    case .flapped: flaps.increment()
    case .userEvent(let event):
      events.increment()
      // Other names are chosen by users, without a limit to their number.
      if event.name == "consul:new-leader" { registry.counter("serf.events.consul:new-leader", labels).increment() }
    case .query: registry.counter("serf.queries", labels).increment()
    case .statusChanged, .reaped, .nameLost, .copy: break
    }
  }

  /// Records what the core did in a step.
  mutating func stepEnded(_ tally: SwimTally, since start: UInt64) {
    if tally == counted { return }
    for (number, counter) in tallied where number(tally) > number(counted) {
      counter.increment(by: number(tally) - number(counted))
    }
    if tally.gossipRounds > counted.gossipRounds { gossip.record(since: start) }
    if tally.probes > counted.probes {
      registry.sample("memberlist.probeNode", labels).record(tally.lastProbe.inSeconds * 1000)
    }
    counted = tally
  }

  /// Twice per interval of the registry.
  func needsSample(at now: UInt64) -> Bool { sampledAt.map { now &- $0 >= 5_000_000_000 } ?? true }

  mutating func sample(_ core: SerfCore, at now: UInt64) {
    sampledAt = now
    let statistics = core.statistics
    registry.gauge("memberlist.health.score", labels).set(Double(statistics.healthScore))
    for (name, depth) in [
      ("serf.queue.Event", statistics.eventQueue), ("serf.queue.Intent", statistics.intentQueue),
      ("serf.queue.Query", statistics.queryQueue), ("memberlist.queue.broadcasts", core.swim.broadcasts.count),
    ] {
      registry.sample(name, labels).record(Double(depth))
    }
    for (name, state) in [("alive", NodeState.alive), ("suspect", .suspect), ("dead", .dead), ("left", .left)] {
      registry.gauge("memberlist.node.instances", labels + [MetricLabel("node_state", name)])
        .set(Double(core.swim.nodes.values.count { $0.state == state }))
    }
  }
}
