import Model
package import NIOCore
import ProconsulKernel
import ProconsulOperator
import ProconsulRPCFraming
import ProconsulRaft
import ProconsulServer
import Synchronization

/// A client's cached view of the cluster.
struct ClusterView: Sendable {
  var leader = ""
  var peers: [String] = []
  var datacenters: [String] = []
  /// Time of the last request.
  var askedAt: NIODeadline?
}

extension ClusterBackend {
  /// Age at which the view is refreshed.
  private static let viewMaxAge = TimeAmount.seconds(5)

  package var datacenters: [String] {
    if let server {
      return DatacenterOrder.sorted(
        server.members.datacenters, own: datacenter, distances: server.members.distances)
    }
    refreshView()
    let known = clientView.withLock { $0.datacenters }
    return known.isEmpty && servers.first != nil ? [datacenter] : known
  }

  package var leaderAddress: String {
    if let server { return server.leaderAddress }
    refreshView()
    return clientView.withLock { $0.leader }
  }

  package var peerAddresses: [String] {
    if let server { return server.peerAddresses }
    refreshView()
    return clientView.withLock { $0.peers }
  }

  /// Asks a server for the leader, the peers and the datacenters, unless the view is recent. Until the first response it is
  /// empty.
  func refreshView() {
    guard let address = servers.first else { return }
    let isDue = clientView.withLock { view in
      let now = NIODeadline.now()
      if let askedAt = view.askedAt, askedAt + Self.viewMaxAge > now { return false }
      view.askedAt = now
      return true
    }
    guard isDue else { return }
    let own = argument(DCSpecificRequest())
    let loop = client.anyLoop
    client.call("Status.Leader", own, to: address, on: loop) { [self] result in
      update(result) { (view, leader: String) in view.leader = leader }
    }
    client.call("Status.Peers", own, to: address, on: loop) { [self] result in
      update(result) { (view, peers: RPCList<String>) in view.peers = peers.elements }
    }
    client.call("Catalog.ListDatacenters", RPCArgument(DatacentersRequest()), to: address, on: loop) { [self] result in
      update(result) { (view, names: RPCList<String>) in view.datacenters = names.elements }
    }
  }

  private func update<Value: FieldValue>(
    _ result: Result<ByteBuffer, RPCError>, _ store: (inout ClusterView, Value) -> Void
  ) {
    switch result {
    case .success(let body):
      if let value = try? Value(decoding: body) { clientView.withLock { store(&$0, value) } }
    case .failure:
      if let address = servers.first { servers.failed(address) }
      clientView.withLock { $0.askedAt = nil }
    }
  }

  /// Asks the leader for the last index of its log.
  ///
  /// - Parameter done: receives nil while no leader responds.
  func leaderIndex(_ done: @escaping @Sendable (UInt64?) -> Void) {
    guard let server, let leader = server.raft.leader else { return done(nil) }
    if leader.id == server.raftID { return done(server.raft.lastIndex) }
    client.call(
      "Status.RaftStats", RPCArgument(RPCEmpty()), to: leader.address, timeout: CatchUp.timeout, on: client.anyLoop
    ) { result in
      let stats = try? RaftStats(decoding: result.get())
      done(stats.flatMap { $0.isOfLeader ? $0.lastIndex : nil })
    }
  }

  // MARK: Rebalancing

  /// Moves calls and streams away from servers that do not answer or have lost the leader.
  package func startMonitoring(on loop: any EventLoop) { monitor.start(on: loop) }

  /// Periodically changes the server that a client uses, so that agents stay evenly distributed.
  ///
  /// - Parameter nodeCount: the known size of the cluster; larger clusters rebalance less often.
  package func startRebalancing(on loop: any EventLoop, nodeCount: @escaping @Sendable () -> Int) {
    guard server == nil else { return }
    let clientsPerServer = nodeCount() / max(servers.addresses.count, 1)
    monitor.follow(nodeCount: nodeCount)
    // At most 64 changes per second and server (wire/rpc.md, section 5).
    let load = Double(clientsPerServer) / 64
    let pause = max(Double.random(in: 120...180), load)
    loop.scheduleTask(in: .milliseconds(Int64(pause * 1000))) { [weak self] in
      guard let self else { return }
      tryOrder(servers.shuffled()[...], on: loop)
      startRebalancing(on: loop, nodeCount: nodeCount)
    }
  }

  /// Adopts the first order whose first server is current.
  private func tryOrder(_ order: ArraySlice<String>, on loop: any EventLoop, skipped: [String] = []) {
    guard let first = order.first else { return }
    monitor.probe(first, on: loop) { [self] condition, _ in
      if condition == .current {
        servers.adopt(Array(order) + skipped)
      } else {
        tryOrder(order.dropFirst(), on: loop, skipped: skipped + [first])
      }
    }
  }
}
