package import Basics
import ProconsulDialing
import ProconsulKernel
package import Logging
package import NIOCore
import NIOPosix
import NIOSSL
import ProconsulFileDescriptors
package import ProconsulGRPC
import ProconsulRPCFraming
import ProconsulRaft
import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// The protocols of the server port.
package struct ServerProtocols: Sendable {
  /// net/rpc, plain and multiplexed.
  package var methods: RPCMethods
  /// The Raft transport; nil for a server without peers.
  package var raft: RaftConnections?
  /// The methods for agents without a certificate; nil if they get none.
  package var uncertified: RPCMethods?
  /// Returns the RPC methods for a machine that enrolls from an IP address; nil if no machine can enroll.
  package var enrollment: (@Sendable (_ address: String) -> RPCMethods)?
  /// The gRPC services; nil without any.
  package var grpc: GRPCServer?
  /// The handlers for WAN gossip; nil unless datacenters are federated through mesh gateways.
  package var gossip: @Sendable (WANGossipProtocol, any Channel) -> [any ChannelHandler]? = { _, _ in nil }

  package init(
    methods: RPCMethods, raft: RaftConnections? = nil, uncertified: RPCMethods? = nil, grpc: GRPCServer? = nil
  ) {
    self.methods = methods
    self.raft = raft
    self.uncertified = uncertified
    self.grpc = grpc
  }

  /// The protocols for TLS handshakes (ALPN).
  package static let applicationProtocols =
    [ServerProtocol.rpc, .raft].compactMap(\.applicationProtocolName) + GatewayDialer.applicationProtocols

  /// The handlers for a protocol; nil if it is not supported.
  func handlers(of named: ServerProtocol, _ channel: any Channel) throws -> [any ChannelHandler]? {
    switch named {
    case .rpc: return [RPCSessionHandler(methods)]
    case .multiplex: return [YamuxHandler(.acceptor, delegate: RPCStreams(methods, on: channel))]
    case .raft:
      ServerMetrics.raftConnection.increment()
      return raft.map { [$0.acceptor(on: channel)] }
    case .snapshot: return [SnapshotHandler(methods.backend, on: channel)]
    case .grpc: return grpc?.handlers(on: channel.eventLoop)
    case .oldMultiplex, .tls, .gossip, .insecureTLS, .raftForwarding, .enrollment: return nil
    }
  }
}

/// The server port (8300): accepts connections and passes each to its protocol.
package final class ServerListener: Sendable {
  package struct Settings: Sendable {
    /// Timeout for the first byte and for a TLS handshake.
    package var handshakeTimeout = TimeAmount.seconds(5)
    /// Connections per client address; 0 for no limit.
    package var connectionsPerClientMax = 100
    /// Nil accepts plaintext only.
    package var security: PortSecurity?
    /// Nil serves other servers on the same loops as client agents.
    package var peerLoops: PeerLoops?
    let handshakes = LoopTurns(jobsPerTurn: 2)

    package init() {}
  }

  private static let drainTimeMax = Duration.seconds(5)
  /// Our agents close their connections when they are done. Consul's agents do not, so the listener waits this long to
  /// turn their calls away.
  private static let lingerTime = Duration.milliseconds(500)

  private let group: any EventLoopGroup
  private let settings: Settings
  private let protocols: ServerProtocols
  private let limit: ConnectionLimit
  private let rejections: RejectionLog
  private let open = Mutex<OpenChannels>(OpenChannels())

  private struct OpenChannels {
    var isStopping = false
    var listening: (any Channel)?
    var channels: [ObjectIdentifier: any Channel] = [:]
  }

  package init(
    _ protocols: ServerProtocols, group: any EventLoopGroup, settings: Settings = Settings(),
    logger: Logger = Logger(label: "rpc")
  ) {
    self.protocols = protocols
    self.group = group
    self.settings = settings
    limit = ConnectionLimit(settings.connectionsPerClientMax)
    rejections = RejectionLog(logger)
  }

  /// For configuration reloads.
  package func setConnectionsPerClientMax(_ count: Int) { limit.set(count) }

  var connectionsPerClientMax: Int { limit.limit }

  /// The IP addresses with an open connection.
  package var connectedAddresses: Set<String> { limit.clients }

  /// The agents whose handshakes keep failing because of a certificate.
  package var refusedCallers: [RefusedCallers.Caller] {
    rejections.agents.withLock { $0.persistent(now: MonotonicClock.now()) }
  }

  /// Opens the port.
  /// - Returns: the bound address with the actual port.
  @discardableResult
  package func start(host: String, port: Int) async throws -> SocketAddress? {
    let address = try await HostResolver.addresses(of: host, port: port)[0]
    let listening = try await ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: ConnectionGate.backlog)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer(ConnectionGate.install(for: .agents))
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture {
          // An error closes the channel.
          if settings.peerLoops?.adopt(channel, { try self.accept($0) }) == true { throw ChannelError.alreadyClosed }
          try accept(channel)
        }
      }
      .bind(to: address).get()
    if !track(listening) { listening.close(promise: nil) }
    open.withLock { $0.listening = listening }
    return listening.localAddress
  }

  private func accept(_ channel: any Channel) throws {
    let client = channel.remoteAddress?.ipAddress ?? ""
    guard limit.acquire(client) else { throw ChannelError.operationUnsupported }
    channel.closeFuture.whenComplete { [limit] _ in limit.release(client) }
    ServerMetrics.acceptedConnection.increment()
    // Throw instead of closing: NIO cannot register a channel that its initializer has closed without an error.
    guard track(channel) else { throw ChannelError.alreadyClosed }
    try channel.pipeline.syncOperations.addHandler(FirstByteHandler(protocols, settings, rejections))
  }

  /// - Returns: false if the listener is stopping.
  private func track(_ channel: any Channel) -> Bool {
    let id = ObjectIdentifier(channel)
    let isStopping = open.withLock { open in
      if !open.isStopping { open.channels[id] = channel }
      return open.isStopping
    }
    if isStopping { return false }
    channel.closeFuture.whenComplete { [weak self] _ in self?.open.withLock { $0.channels[id] = nil } }
    return true
  }

  /// Closes the connections whose certificates were revoked after their handshake.
  package func closeRevokedConnections() {
    guard let security = settings.security else { return }
    for channel in open.withLock({ Array($0.channels.values) }) {
      channel.eventLoop.execute {
        let tls = try? channel.pipeline.syncOperations.handler(type: NIOSSLServerHandler.self)
        if security.isRevoked(tls) { channel.close(promise: nil) }
      }
    }
  }

  /// Closes the port, redirects callers to other servers, and waits for the writes that this server has accepted. A
  /// write whose connection breaks cannot be retried, since it may have been applied.
  package func drain() async {
    try? await open.withLock { $0.listening }?.close()
    let start = ContinuousClock.now
    var lastCall = start
    while start.duration(to: .now) < Self.drainTimeMax, lastCall.duration(to: .now) < Self.lingerTime {
      var hasConnections = false
      for asked in open.withLock({ Array($0.channels.values) }).map({ $0.drain() }) {
        guard let calls = try? await asked.get() else { continue }
        if calls > 0 { lastCall = .now }
        hasConnections = true
      }
      guard hasConnections, (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
    }
  }

  /// Closes the port and all connections.
  package func stop() async {
    let channels = open.withLock { open in
      open.isStopping = true
      return Array(open.channels.values)
    }
    for channel in channels { try? await channel.close() }
  }
}
