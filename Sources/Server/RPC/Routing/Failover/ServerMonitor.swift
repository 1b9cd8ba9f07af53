import Logging
import Model
import NIOCore
import ProconsulKernel
import ProconsulOperator
import ProconsulRPCFraming
import ProconsulServer
import Synchronization

/// Runs `ServerChoice`: on a client for the servers of its datacenter, on a server for those of other datacenters. On a client it
/// also runs `LeaderShortcut`. The probe is `Status.RaftStats`, which Consul's servers answer, too.
final class ServerMonitor: Sendable {
  private struct State {
    /// By datacenter; "" for the agent's own.
    var choices: [String: ServerChoice] = [:]
    var nodeCount: @Sendable () -> Int = { 0 }
    /// When a client's server last kept up with a leader, as far as the probes tell.
    var keptUpAt = NIODeadline.now()
    var isCurrent = true
    var firstProbes = FirstProbes()
    var failures: [String: RPCError] = [:]
  }

  /// A new connection over a WAN takes several round trips.
  private static let remoteTimeout = TimeAmount.seconds(3)
  /// The probes per second that a server gets from all clients together, at most. They are most of the work of an idle
  /// server.
  private static let probeRateMax = 250

  private let client: RPCClient
  private let servers: ServerList
  /// Nil on client agents.
  private let members: MemberTable?
  private let state = Mutex(State())

  init(client: RPCClient, servers: ServerList, members: MemberTable?) {
    self.client = client
    self.servers = servers
    self.members = members
  }

  /// See `Backend.leaderSilence`.
  var leaderSilence: GoDuration? {
    state.withLock { $0.isCurrent ? nil : GoDuration(nanoseconds: (NIODeadline.now() - $0.keptUpAt).nanoseconds) }
  }

  /// On a client, the errors of the probes since one last succeeded, by address.
  var failures: [String: RPCError] { state.withLock { $0.failures } }

  /// - Parameter nodeCount: read before every round, because a client that has just started knows only itself.
  func follow(nodeCount: @escaping @Sendable () -> Int) { state.withLock { $0.nodeCount = nodeCount } }

  private var clientsPerServer: Int { state.withLock { $0.nodeCount }() / max(servers.addresses.count, 1) }

  var interval: TimeAmount {
    max(
      TimeAmount(ServerChoice.probeInterval), .milliseconds(Int64(clientsPerServer * 1000 / Self.probeRateMax)))
  }

  /// Longer in a large cluster. When its servers are merely busy, thousands of clients that connect to the others make it worse.
  var timeout: TimeAmount {
    min(max(TimeAmount(ServerChoice.probeTimeout), .nanoseconds(interval.nanoseconds / 2)), Self.remoteTimeout)
  }

  /// Probes until the monitor or the loop ends.
  func start(on loop: any EventLoop) {
    loop.scheduleTask(in: interval) { [weak self] in
      self?.beginRound(on: loop)
      self?.start(on: loop)
    }
  }

  private func beginRound(on loop: any EventLoop) {
    var inUse = servers.users.servers
    if members != nil {
      // Within its datacenter, a server calls the leader, which Raft chooses.
      inUse.removeAll { $0.datacenter.isEmpty }
    } else if let first = servers.first {
      inUse.append(ServerUsers.Server(address: first))
      let postponed = postponedProbes(of: inUse.map(\.address), now: loop.now)
      inUse.removeAll { postponed.contains($0.address) }
      let elapsed = Duration(interval)
      perform(servers.withShortcut { shortcut, _ in shortcut.beginRound(after: elapsed) }, asking: first, on: loop)
    } else {
      state.withLock { $0.isCurrent = false }
    }
    for (datacenter, used) in Dictionary(grouping: inUse, by: \.datacenter) {
      let actions = state.withLock {
        $0.choices[datacenter, default: ServerChoice()].beginRound(inUse: Set(used.map(\.address)))
      }
      perform(actions, in: datacenter, on: loop)
    }
  }

  private func postponedProbes(of addresses: [String], now: NIODeadline) -> Set<String> {
    let unconnected = Set(addresses.filter { !client.hasConnection(to: $0) })
    let clients = clientsPerServer
    let interval = interval
    return state.withLock { state in
      var random = SystemRandomNumberGenerator()
      return state.firstProbes.postponed(
        among: unconnected, clientsPerServer: clients, interval: interval, now: now, using: &random)
    }
  }

  func perform(_ actions: [ServerChoice.Action], in datacenter: String, on loop: any EventLoop) {
    for action in actions {
      switch action {
      case .probe(let address):
        probe(address, isRemote: !datacenter.isEmpty, on: loop) { [self] condition, lastContact in
          let candidates = members?.candidates(in: datacenter).map(\.rpcAddress) ?? servers.addresses
          let actions = state.withLock {
            $0.choices[datacenter, default: ServerChoice()].found(condition, at: address, candidates: candidates)
          }
          perform(actions, in: datacenter, on: loop)
          if address == servers.first { noteFirstServer(condition, lastContact) }
        }
      case .leave(let address, let condition, let better):
        let reason = condition == .silent ? "it does not answer" : "it has no contact with a leader"
        client.logger.warning(
          "moving calls to another server", metadata: ["from": "\(address)", "to": "\(better)", "reason": "\(reason)"])
        servers.replace(address, by: better)
        servers.users.evict(from: ServerUsers.Server(address: address, datacenter: datacenter))
      }
    }
  }

  private func perform(_ step: LeaderShortcut.Step?, asking first: String, on loop: any EventLoop) {
    switch step {
    case nil: break
    case .findLeader:
      ask("Status.Leader", at: first, on: loop) { [self] result in
        let leader = try? String(decoding: result.get())
        perform(servers.withShortcut { $0.named(leader, among: $1) }, asking: first, on: loop)
      }
    case .confirm(let address):
      ask("Status.RaftStats", at: address, on: loop) { [servers] result in
        let isLeader = (try? RaftStats(decoding: result.get()))?.isOfLeader == true
        servers.withShortcut { shortcut, _ in shortcut.confirmed(address, isLeader: isLeader) }
      }
    }
  }

  func ask(
    _ method: String, at address: String, timeout: TimeAmount? = nil,
    on loop: any EventLoop, _ done: @escaping @Sendable (Result<ByteBuffer, RPCError>) -> Void
  ) {
    client.call(
      method, RPCArgument(RPCEmpty()), to: address, timeout: timeout ?? self.timeout, isRateLimited: false, on: loop,
      done)
  }

  private func noteFirstServer(_ condition: ServerChoice.Condition, _ lastContact: Duration?) {
    let now = NIODeadline.now()
    state.withLock { state in
      state.isCurrent = condition == .current
      guard let lastContact else { return }
      let age = UInt64(clamping: GoDuration(lastContact).nanoseconds)
      state.keptUpAt = .uptimeNanoseconds(now.uptimeNanoseconds - min(age, now.uptimeNanoseconds))
    }
  }

  private func note(_ failure: RPCError?, at address: String) {
    guard let failure else { return state.withLock { $0.failures.removeAll() } }
    let known = servers.addresses
    state.withLock { state in
      state.failures = state.failures.filter { known.contains($0.key) }
      state.failures[address] = failure
    }
  }

  /// - Parameter done: also receives the time since the server was last up to date with a leader, if it reports that.
  func probe(
    _ address: String, isRemote: Bool = false, on loop: any EventLoop,
    _ done: @escaping @Sendable (ServerChoice.Condition, Duration?) -> Void
  ) {
    ask("Status.RaftStats", at: address, timeout: isRemote ? Self.remoteTimeout : nil, on: loop) { [self] result in
      if members == nil { note(result.connectionFailure, at: address) }
      switch result {
      case .success(let body):
        let lastContact = (try? RaftStats(decoding: body)).flatMap { GoDuration($0.lastContact)?.duration }
        done(ServerChoice.Condition(lastContact: lastContact), lastContact)
      // It responds, so assume that it is healthy.
      case .failure(.remote): done(.current, .zero)
      case .failure: done(.silent, nil)
      }
    }
  }
}
