import Logging
package import NIOCore
import NIOPosix
package import ProconsulRaft
package import ProconsulServer
import Synchronization

/// The Raft transport: connections to the other servers, one per server and lane, and those from them (wire/raft.md, part A).
/// Requests on a connection are pipelined and answered in order.
package final class RaftConnections: RaftTransport {
  package struct Settings: Sendable {
    /// Timeout for a request and for connecting.
    package var timeout = TimeAmount.seconds(10)
    /// The source address of connections; nil lets the system choose.
    package var localAddress: String?
    /// How connections to an address are secured; nil for plaintext.
    package var upgrade: @Sendable (_ address: String) -> RPCClient.Upgrade? = { _ in nil }
    /// The current address of a server according to gossip; nil if gossip does not know the server.
    package var addressOf: @Sendable (ServerID) -> ServerAddress? = { _ in nil }
    /// Whether gossip reports the sender of a request as alive at another address.
    package var isElsewhere: @Sendable (RaftHeader) -> Bool = { _ in false }
    /// Nil if all servers run this release.
    package var compatibility: CompatibilityFilter?
    /// Nil if no server sends attachments with its snapshots.
    package var attachment: AttachmentTransfer?

    package init() {}
  }

  private struct Lane: Hashable {
    var server: ServerID
    var lane: RaftLane
  }

  private struct Outbound {
    var address: ServerAddress
    var connection: OutboundRaftConnection
  }

  private struct State {
    var isStopped = false
    var addresses: PeerAddresses
    var outbound: [Lane: Outbound] = [:]
    /// Number of connections from each server.
    var accepted: [ServerID: Int] = [:]
    var channels: [ObjectIdentifier: any Channel] = [:]
  }

  let settings: Settings
  /// This server, as identified in responses.
  let own: RaftHeader
  private let group: any EventLoopGroup
  private let state: Mutex<State>
  private let connected = Mutex<(any RaftReceiver)?>(nil)

  package init(
    id: ServerID, address: ServerAddress, group: any EventLoopGroup, settings: Settings = Settings()
  ) {
    own = RaftHeader(id: id, address: address)
    state = Mutex(State(addresses: PeerAddresses(own: address)))
    self.group = group
    self.settings = settings
  }

  package func start(_ receiver: any RaftReceiver) { connected.withLock { $0 = receiver } }

  var receiver: (any RaftReceiver)? { connected.withLock { $0 } }

  // MARK: To other servers

  package func send(
    _ request: RaftRequest, from: RaftHeader, to: RaftServer, lane: RaftLane,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void
  ) {
    if case .appendEntries(let append) = request,
      let reason = settings.compatibility?.refusal(of: append.entries, for: to.id)
    {
      return completion(.failure(.refused(reason)))
    }
    let key = Lane(server: to.id, lane: lane)
    guard let address = address(of: to) else { return completion(.failure(Self.noAddress(to))) }
    var previous: OutboundRaftConnection?
    let outbound = state.withLock { state -> Outbound? in
      guard !state.isStopped else { return nil }
      if let known = state.outbound[key] {
        if known.address == address { return known }
        previous = known.connection
      }
      let new = Outbound(address: address, connection: OutboundRaftConnection(to: address, on: group.next(), settings))
      state.outbound[key] = new
      return new
    }
    previous?.close()
    guard let outbound else { return completion(.failure(Self.noAddress(to))) }
    outbound.connection.send(outgoing(request, from: from, to: to.id, at: outbound.address, completion: completion))
  }

  private func address(of server: RaftServer) -> ServerAddress? {
    let told = settings.addressOf(server.id)
    guard let address = state.withLock({ $0.isStopped ? nil : $0.addresses.address(of: server, told: told) }) else {
      return nil
    }
    guard settings.compatibility?.hasSuccessor(server.id, at: address) == true else { return address }
    state.withLock { $0.addresses.missed(server.id, at: address) }
    return nil
  }

  private static func noAddress(_ server: RaftServer) -> PeerFailure {
    .unreachable("no address is known for server \(server.id)")
  }

  /// Wraps a request to record whether the server was reachable at that address.
  private func outgoing(
    _ request: RaftRequest, from: RaftHeader, to id: ServerID, at address: ServerAddress,
    content: (any SnapshotContent)? = nil,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void
  ) -> OutgoingRaftRequest {
    OutgoingRaftRequest(request: request, from: from, to: id, content: content) { [weak self] result in
      self?.state.withLock { state in
        if case .failure(.unreachable) = result {
          state.addresses.missed(id, at: address)
        } else {
          state.addresses.found(id, at: address)
        }
      }
      completion(result)
    }
  }

  package func sendSnapshot(
    _ request: InstallSnapshotRequest, content: any SnapshotContent, from: RaftHeader, to: RaftServer,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void
  ) {
    guard let older = settings.compatibility, let receiver = older.outdatedServer(to.id) else {
      return deliver(request, content, from: from, to: to, completion: completion)
    }
    older.adapt(content, for: receiver) { [self] result in
      switch result {
      case .success(let adapted):
        var request = request
        request.snapshotVersion = 1
        request.size = adapted.size
        deliver(request, adapted.content, from: from, to: to, completion: completion)
      case .failure(let failure): completion(.failure(failure))
      }
    }
  }

  /// Each snapshot uses its own connection.
  private func deliver(
    _ request: InstallSnapshotRequest, _ content: any SnapshotContent, from: RaftHeader, to: RaftServer,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void
  ) {
    guard let address = address(of: to) else { return completion(.failure(Self.noAddress(to))) }
    let (request, content) = settings.attachment?.toSend(request, content, to: to.id, at: address) ?? (request, content)
    let connection = OutboundRaftConnection(to: address, on: group.next(), settings)
    connection.send(
      outgoing(.installSnapshot(request), from: from, to: to.id, at: address, content: content) { result in
        connection.close()
        completion(result)
      })
  }

  // MARK: From other servers

  /// The handler of a connection opened by another server.
  func acceptor(on channel: any Channel) -> InboundRaftConnection {
    let id = ObjectIdentifier(channel)
    let isStopped = state.withLock { state in
      if !state.isStopped { state.channels[id] = channel }
      return state.isStopped
    }
    if isStopped { channel.close(promise: nil) }
    channel.closeFuture.whenComplete { [weak self] _ in self?.state.withLock { $0.channels[id] = nil } }
    return InboundRaftConnection(self, on: channel)
  }

  /// Whether a server may send requests. The address of a former peer may now belong to a server of another cluster, which our
  /// messages would make follow the wrong leader.
  func allows(_ peer: ServerID) -> Bool {
    peer.isEmpty || receiver?.isMember(peer) ?? true || settings.addressOf(peer) != nil
  }

  /// A server has connected and identified itself. Addresses of unknown servers are not recorded.
  func peerConnected(_ peer: RaftHeader) {
    let isKnown = allows(peer.id)
    state.withLock { state in
      state.accepted[peer.id, default: 0] += 1
      if isKnown { state.addresses.heard(peer.id, at: peer.address) }
    }
  }

  /// A connection from a server was closed. If it was the last one, the server may be down.
  func peerDisconnected(_ peer: ServerID) {
    let isLast = state.withLock { state in
      let remaining = (state.accepted[peer] ?? 1) - 1
      state.accepted[peer] = remaining > 0 ? remaining : nil
      return remaining <= 0 && !state.isStopped
    }
    if isLast { receiver?.connectionLost(peer) }
  }

  // MARK: End

  package func stop() {
    let (connections, channels) = state.withLock { state in
      state.isStopped = true
      defer {
        state.outbound = [:]
        state.channels = [:]
      }
      return (state.outbound.values.map(\.connection), Array(state.channels.values))
    }
    for connection in connections { connection.close() }
    for channel in channels { channel.close(promise: nil) }
  }
}

/// A request to another server.
struct OutgoingRaftRequest: Sendable {
  var request: RaftRequest
  var from: RaftHeader
  /// The intended recipient.
  var to: ServerID
  /// Sent after the request.
  var content: (any SnapshotContent)?
  var completion: @Sendable (Result<RaftResponse, PeerFailure>) -> Void

  /// Multiplies the timeout: large snapshots take longer.
  var timeoutFactor: Int64 {
    guard case .installSnapshot(let install) = request else { return 1 }
    return max(install.size / (256 << 10), 1)
  }
}
