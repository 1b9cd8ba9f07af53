import Basics
import Model

@testable import ProconsulGossip
@testable import ProconsulKernel
@testable import ProconsulServer

/// The network of a simulated pool.
protocol GossipCarriage: AnyObject {
  /// Real time in nanoseconds.
  var now: UInt64 { get }
  func later(_ delay: UInt64, _ action: @escaping () -> Void)
  /// The delays of all copies of a packet; empty if it is lost.
  func datagram(from: String, to: String) -> [UInt64]
  /// Whether the network allows a connection.
  func reaches(from: String, to: String) -> Bool
  /// Until when a host is paused.
  func pause(of name: String) -> UInt64?
  func anySeed() -> UInt64
  func report(_ error: String)
}

/// The LAN pool of a datacenter: the production gossip core of each agent, on the simulated network.
final class SimulatedPool: @unchecked Sendable {
  // Sendable: a simulation has one thread.

  /// The retry interval for joining.
  private static let joinInterval: UInt64 = 5_000_000_000

  /// A host of an agent, running or not.
  final class Host: @unchecked Sendable {
    // Sendable: a simulation has one thread.

    let name: String
    /// The name of its agent. Only the copy of a machine may have that of another host.
    fileprivate(set) var nodeName: String
    fileprivate(set) var isStranger = false
    /// The node id of the installed agent.
    fileprivate(set) var nodeID: String
    fileprivate(set) var address: NodeAddress
    let isServer: Bool
    fileprivate(set) var core: SerfCore?
    /// Number of starts: messages from before a restart are dropped.
    fileprivate(set) var life = 0
    /// Updates the agent's member table; nil if it has none.
    fileprivate var table: MemberTable?
    fileprivate var snapshot: [UInt8] = []
    /// When its timer is due, if any.
    fileprivate var alarm: GossipInstant?
    fileprivate var hasJoined = false
    fileprivate var left: (() -> Void)?
    /// Incoming streams, with the host that waits for the response.
    fileprivate var waiting: [StreamID: (host: Host, life: Int, stream: StreamID)] = [:]
    fileprivate var lastStream: StreamID = 0

    init(name: String, address: NodeAddress, isServer: Bool) {
      self.name = name
      nodeName = name
      nodeID = name
      self.address = address
      self.isServer = isServer
    }

    var isUp: Bool { core != nil }

    /// The other members as seen by this agent.
    func status(of name: String) -> MemberStatus? { core?.members[name]?.member.status }
  }

  private(set) var hosts: [Host]
  /// A host whose pings over TCP fail, which the checkers have to notice.
  var unansweredPings: Host?
  private unowned let carriage: any GossipCarriage
  private var random: SeededRandom

  init(servers: [String], clients: [String], carriage: any GossipCarriage, seed: UInt64) {
    self.carriage = carriage
    random = SeededRandom(seed: seed)
    hosts = (servers + clients).enumerated().compactMap { number, name in
      guard let address = Self.address(number) else { return nil }
      return Host(name: name, address: address, isServer: number < servers.count)
    }
  }

  /// The current or last agent at an address.
  private func host(at address: NodeAddress) -> Host? {
    hosts.first { $0.isUp && $0.address == address } ?? hosts.first { $0.address == address }
  }

  func host(_ name: String) -> Host? { hosts.first { $0.name == name } }

  private static func address(_ number: Int) -> NodeAddress? {
    IPAddress(bytes: [10, 0, 0, UInt8(number + 1)]).map { NodeAddress($0, 8301) }
  }

  /// The address of a server's port by number.
  static func serverAddress(_ number: Int) -> String { "10.0.0.\(number + 1):8300" }

  /// The tags of a server.
  static func member(_ name: String, id: String, number: Int) -> ClusterMember {
    ClusterMember(name: name, address: "10.0.0.\(number + 1)", port: 8301, tags: tags(id, isServer: true))
  }

  private static func tags(_ id: String, isServer: Bool) -> [String: String] {
    var tags = ["dc": "dc1", "id": id, "vsn": "2", "vsn_min": "2", "vsn_max": "3", "build": "1.21.4:abcdef01"]
    tags["role"] = isServer ? "consul" : "node"
    if isServer {
      tags["port"] = "8300"
      tags["raft_vsn"] = "3"
    }
    return tags
  }

  // MARK: Life

  /// - Parameters:
  ///   - table: updates the agent's member table.
  ///   - place: the number of its address, if it may change.
  func start(_ name: String, table: MemberTable?, place: Int? = nil) {
    guard let host = host(name) else { return }
    if let place, let address = Self.address(place) { host.address = address }
    host.life += 1
    host.table = table
    host.waiting = [:]
    host.alarm = nil
    host.hasJoined = false
    host.left = nil
    var settings = GossipSettings.agents(name: host.nodeName, advertised: host.address, isServer: host.isServer)
    settings.tags = tags(of: host)
    settings.compresses = false
    let snapshot = SerfSnapshot(host.snapshot, rejoinsAfterLeave: false)
    host.core = SerfCore(
      settings, seed: carriage.anySeed(), snapshot: snapshot,
      refusal: Admission.agents(name: host.nodeName, nodeID: host.nodeID, datacenter: "dc1"))
    table?.setForceLeave { [weak self, weak host] name in
      guard let self, let host else { return }
      change(host) { $0.forceLeave(name, prune: false, self.now) }
    }
    change(host) { try? $0.start(self.now) }
    join(host, life: host.life)
  }

  private func tags(of host: Host) -> [String: String] {
    let tags = Self.tags(host.nodeID, isServer: host.isServer)
    return host.table?.tags(tags) ?? tags
  }

  func updateTags(of name: String) {
    guard let host = host(name) else { return }
    change(host) { try? $0.setTags(tags(of: host), self.now) }
  }

  /// Adds a host that is not part of the datacenter.
  func addStranger(_ name: String, as nodeName: String, nodeID: String, isServer: Bool, place: Int) {
    guard let address = Self.address(place) else { return }
    let host = Host(name: name, address: address, isServer: isServer)
    host.nodeName = nodeName
    host.nodeID = nodeID
    host.isStranger = true
    hosts.append(host)
  }

  func remove(_ name: String) {
    stop(name)
    hosts.removeAll { $0.name == name }
  }

  /// The process crashes.
  func stop(_ name: String) {
    guard let host = host(name) else { return }
    host.core = nil
    host.table = nil
    host.waiting = [:]
  }

  /// Deletes the agent's state: after its next start it is a new agent with the same name.
  ///
  /// - Parameter place: the number of its new address, if it changes.
  func reinstall(_ name: String, nodeID: String, place: Int?) {
    stop(name)
    guard let host = host(name) else { return }
    if let place, let address = Self.address(place) { host.address = address }
    host.nodeID = nodeID
    host.snapshot = []
  }

  /// Leaves the pool; `done` runs when the leave has spread.
  func leave(_ name: String, done: @escaping () -> Void) {
    guard let host = host(name), host.isUp else { return }
    host.left = done
    change(host) { $0.leave(self.now) }
  }

  private func join(_ host: Host, life: Int) {
    guard host.isUp, host.life == life, !host.hasJoined else { return }
    // As from a name service, without the agent's own address.
    let others = hosts.filter { $0.isServer && $0.address != host.address }.map { GossipRecipient(address: $0.address) }
    change(host) { $0.join(1, others, ignoresOldEvents: true, self.now) }
    carriage.later(Self.joinInterval) { [self] in join(host, life: life) }
  }

  // MARK: Driving

  private var now: GossipInstant { GossipInstant(nanoseconds: Int64(carriage.now)) }

  /// Runs a step of a host's core and carries out its effects.
  private func change(_ host: Host, _ body: (inout SerfCore) -> Void) {
    guard host.core != nil else { return }
    if var core = host.core.take() {
      body(&core)
      host.core = core
    }
    while let effects = host.core?.drain(), !effects.isEmpty {
      for effect in effects { carryOut(effect, host) }
    }
    setAlarm(host)
  }

  private func setAlarm(_ host: Host) {
    guard let deadline = host.core?.nextDeadline else { return }
    if let alarm = host.alarm, alarm <= deadline { return }
    host.alarm = deadline
    let life = host.life
    carriage.later(UInt64(max(deadline.nanoseconds - now.nanoseconds, 0))) { [self] in
      guard host.life == life, host.alarm == deadline else { return }
      whenAwake(host, life: life) { [self] in
        host.alarm = nil
        change(host) { $0.tick(self.now) }
      }
    }
  }

  /// A resumed process handles its pending messages.
  private func whenAwake(_ host: Host, life: Int, _ body: @escaping () -> Void) {
    guard host.isUp, host.life == life else { return }
    guard let pause = carriage.pause(of: host.name) else { return body() }
    carriage.later(pause - carriage.now) { [self] in whenAwake(host, life: life, body) }
  }

  // MARK: Effects

  private func carryOut(_ effect: GossipEffect, _ host: Host) {
    switch effect {
    case .network(let effect): carryOut(effect, host)
    case .deliver(let event): tell(event, host)
    case .joinFinished(_, let joined, _): if joined > 0 { host.hasJoined = true }
    case .appendSnapshot(let bytes): host.snapshot += bytes
    case .replaceSnapshot(let bytes): host.snapshot = bytes
    case .leaveFinished:
      host.left?()
      host.left = nil
    case .query, .keysFinished, .persistKeys, .log: break
    }
  }

  private func tell(_ event: GossipEvent, _ host: Host) {
    switch event {
    case .joined(let member), .left(let member), .failed(let member), .updated(let member),
      .statusChanged(let member):
      host.table?.put(ClusterMember(member))
    case .reaped(let member): host.table?.forget(ClusterMember(member))
    case .nameLost:
      // The agent stops, and its supervisor restarts it.
      let life = host.life
      carriage.later(0) { [self] in if host.isUp, host.life == life { start(host.name, table: host.table) } }
    case .copy(let original, _):
      if !host.isStranger { carriage.report("\(host.name) stops as a copy of \(original)") }
      carriage.later(anyDelay) { [self] in stop(host.name) }
    case .flapped, .userEvent, .query: break
    }
  }

  private func carryOut(_ effect: NetworkEffect, _ host: Host) {
    guard let codec = host.core?.swim.codec else { return }
    switch effect {
    case .send(let message, let recipient, let checksum):
      let address = recipient.address
      guard let to = self.host(at: address), let packet = try? codec.seal(message, checksum: checksum, using: &random)
      else {
        return
      }
      for delay in carriage.datagram(from: host.name, to: to.name) {
        carriage.later(delay) { [self] in receive(packet, at: to, from: host.address) }
      }
    case .open(let stream, let recipient, let message, let timeout):
      let address = recipient.address
      let life = host.life
      if case .ping = message, host === unansweredPings {
        return carriage.later(anyDelay) { [self] in fail(stream, host, life: life) }
      }
      guard let to = self.host(at: address),
        let bytes = try? codec.sealStream(message.encoded, opens: true, using: &random),
        to.isUp, carriage.reaches(from: host.name, to: to.name), carriage.reaches(from: to.name, to: host.name)
      else {
        return carriage.later(UInt64(min(max(timeout.nanoseconds, 0), 2_000_000_000))) { [self] in
          fail(stream, host, life: life)
        }
      }
      carriage.later(UInt64(max(timeout.nanoseconds, 0))) { [self] in fail(stream, host, life: life) }
      carriage.later(anyDelay) { [self] in
        accept(bytes, at: to, life: to.life, from: host, life: life, stream: stream)
      }
    case .answer(let streams, let message):
      for stream in streams {
        guard let waiter = host.waiting.removeValue(forKey: stream) else { continue }
        guard carriage.reaches(from: host.name, to: waiter.host.name),
          let bytes = try? codec.sealStream(message.encoded, opens: false, using: &random)
        else {
          fail(waiter.stream, waiter.host, life: waiter.life)
          continue
        }
        carriage.later(anyDelay) { [self] in
          answer(bytes, to: waiter.host, life: waiter.life, stream: waiter.stream)
        }
      }
    case .close(let stream): host.waiting[stream] = nil
    }
  }

  private var anyDelay: UInt64 { UInt64.random(in: 500_000...20_000_000, using: &random) }

  // MARK: Arrivals

  private func receive(_ packet: [UInt8], at host: Host, from: NodeAddress) {
    whenAwake(host, life: host.life) { [self] in
      guard let content = try? host.core?.swim.codec.open(packet) else { return }
      change(host) { $0.received(content, from: from, self.now) }
    }
  }

  private func accept(_ bytes: [UInt8], at host: Host, life: Int, from: Host, life opener: Int, stream: StreamID) {
    guard host.isUp, host.life == life else { return fail(stream, from, life: opener) }
    whenAwake(host, life: life) { [self] in
      guard let message = try? host.core?.swim.codec.openStream(bytes, fromOpener: true) else {
        return fail(stream, from, life: opener)
      }
      host.lastStream += 1
      let id = host.lastStream
      host.waiting[id] = (from, opener, stream)
      change(host) { $0.requested(id, message, from: from.address, self.now) }
    }
  }

  private func answer(_ bytes: [UInt8], to host: Host, life: Int, stream: StreamID) {
    whenAwake(host, life: life) { [self] in
      guard let message = try? host.core?.swim.codec.openStream(bytes, fromOpener: false) else {
        return fail(stream, host, life: life)
      }
      change(host) { $0.answered(stream, message, self.now) }
    }
  }

  private func fail(_ stream: StreamID, _ host: Host, life: Int) {
    whenAwake(host, life: life) { [self] in change(host) { $0.streamFailed(stream, .timeout, self.now) } }
  }
}

extension ClusterMember {
  /// Updates the member table from gossip events, like a real agent.
  fileprivate init(_ member: Member) {
    let status: Status =
      switch member.status {
      case .none: .none
      case .alive: .alive
      case .leaving: .leaving
      case .left: .left
      case .failed: .failed
      }
    self.init(
      name: member.name, address: member.address.ip.description, port: Int(member.address.port), tags: member.tags,
      status: status, protocolMinimum: Int(member.versions.minimum), protocolMaximum: Int(member.versions.maximum),
      protocolCurrent: Int(member.versions.current))
  }
}
