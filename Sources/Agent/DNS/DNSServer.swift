package import Logging
package import Model
package import NIOCore
import NIOPosix
import ProconsulFileDescriptors
import ProconsulSystem
import Synchronization

/// # DNSServer
///
/// Serves the catalog as a DNS zone: nodes and services by name, and reverse lookups. All other names are forwarded to
/// recursors.
///
///     datagram or stream → QueryEngine → Resolver (pure) → AnswerDraft → ResponseWriter → bytes
///                               ↕                ↕
///                        UpstreamClient      DNSCatalog
///
/// Owns the sockets, the meaning of names and the structure of responses. Must not know where the catalog is (local state or
/// remote servers: ``DNSCatalog``), how tokens are resolved, or the format of the configuration.
package final class DNSServer: Sendable {
  /// Idle connections are closed after this time.
  private static let idleTimeout = TimeAmount.seconds(10)
  /// Maximum number of datagrams per system call.
  private static let datagramsPerRead = 32
  /// Maximum size of a UDP query in bytes: far more than one question needs.
  private static let datagramByteMax = 4096
  /// Requested receive buffer of a socket; the kernel may grant less.
  private static let receiveBufferBytes = 1 << 20

  private let environment: EngineEnvironment
  private let group: any EventLoopGroup
  private let addresses: [SocketAddress]
  private let state = Mutex(State())

  private struct State {
    var channels: [any Channel] = []
    var engines: Engines = [:]
    var isStopped = false
  }

  /// - Parameters:
  ///   - settings: can change later (``update(_:)``).
  ///   - addresses: IP addresses to listen on, UDP and TCP.
  ///   - catalog: provides the data for responses.
  ///   - group: the event loops that answer queries.
  ///   - observer: receives every query, for metrics.
  package init(
    settings: DNSSettings, addresses: [String], port: Int = 8600, catalog: any DNSCatalog, group: any EventLoopGroup,
    observer: (any DNSObserver)? = nil, logger: Logger
  ) throws(DNSServerError) {
    self.group = group
    var parsed: [SocketAddress] = []
    for text in addresses {
      guard let address = try? SocketAddress(ipAddress: text, port: port) else { throw .invalidListenAddress(text) }
      parsed.append(address)
    }
    self.addresses = parsed
    environment = EngineEnvironment(
      try ResolverConfiguration(settings), listeners: parsed, catalog: catalog, observer: observer, logger: logger)
  }

  /// Applies new settings from the next query on; the addresses stay the same.
  /// - Throws: `DNSServerError` if the settings are invalid; the previous ones stay in effect.
  package func update(_ settings: DNSSettings) throws(DNSServerError) { try updating(to: settings)() }

  /// Like `update`, in two steps: validates the settings and returns a function that applies them.
  package func updating(to settings: DNSSettings) throws(DNSServerError) -> @Sendable () -> Void {
    let configuration = try ResolverConfiguration(settings)
    return { [environment, group] in
      environment.configuration = configuration
      environment.recursors.reset(to: configuration.recursors, on: group.any())
    }
  }

  /// The current settings.
  package var settings: DNSSettings { environment.configuration.settings }

  /// Starts listening.
  /// - Throws: `DNSServerError.bind` if an address is unavailable; no socket stays open then.
  package func start() async throws {
    do {
      let engines = try await makeEngines()
      state.withLock { $0.engines = engines }
      for address in addresses { try await listen(on: address, engines) }
      environment.recursors.reset(to: environment.configuration.recursors, on: group.any())
    } catch {
      await stop()
      throw error
    }
  }

  /// Closes all sockets. Pending queries are not answered.
  package func stop() async {
    let channels = state.withLock { state in
      defer { state.channels = [] }
      state.isStopped = true
      return state.channels
    }
    for channel in channels { try? await channel.close() }
  }

  /// Answers a query that did not arrive through the server's own sockets. Must be called after `start`, on `loop`,
  /// which must belong to the server's event loop group.
  ///
  /// - Parameters:
  ///   - isDatagram: whether the response has to fit in a datagram.
  ///   - token: the token for lookups; nil selects the agent's token.
  ///   - scope: the namespace for DNS names that do not specify one.
  ///   - completion: runs on `loop`. Receives nil if the message is not a query, or is too long for its transport.
  package func answer(
    _ message: [UInt8], isDatagram: Bool, from client: SocketAddress?, token: String?, in scope: Scope? = nil,
    on loop: any EventLoop,
    _ completion: @escaping ([UInt8]?) -> Void
  ) {
    guard message.count <= (isDatagram ? Self.datagramByteMax : Int(UInt16.max)),
      let engine = state.withLock({ $0.engines[ObjectIdentifier(loop)] })?.value
    else { return completion(nil) }
    let outcome = message.withUnsafeBytes { bytes in
      engine.handle(bytes, over: isDatagram ? .datagram : .stream, from: client?.dnsAddress, token: token, in: scope) {
        { completion(Array($0)) }
      }
    }
    switch outcome {
    case .ready: completion(Array(engine.answer))
    case .none: completion(nil)
    case .later: break
    }
  }

  // MARK: Sockets

  /// The engine of every event loop, by the loop's identity.
  private typealias Engines = [ObjectIdentifier: NIOLoopBound<QueryEngine>]

  private func makeEngines() async throws -> Engines {
    var engines: Engines = [:]
    for loop in group.makeIterator() {
      let environment = environment
      engines[ObjectIdentifier(loop)] = try await loop.submit {
        NIOLoopBound(QueryEngine(loop: loop, environment: environment), eventLoop: loop)
      }.get()
    }
    return engines
  }

  private func listen(on address: SocketAddress, _ engines: Engines) async throws {
    // TCP first: it detects another agent on this address, unlike UDP sockets that share a port.
    try await open("tcp", address) { try await streams(on: address, engines) }
    let readers = engines.values.prefix(SocketOptions.sharedPort == nil ? 1 : .max)
    for engine in readers {
      try await open("udp", address) { try await datagrams(on: address, engine, isShared: readers.count > 1) }
    }
  }

  private func open(_ network: String, _ address: SocketAddress, _ bind: () async throws -> any Channel) async throws {
    let channel: any Channel
    do {
      channel = try await bind()
    } catch {
      let host = address.ipAddress ?? "", port = address.port ?? 0
      throw DNSServerError.bind(
        address: host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)", network: network,
        reason: systemMessage(of: error))
    }
    let isStopped = state.withLock { state in
      if !state.isStopped { state.channels.append(channel) }
      return state.isStopped
    }
    if isStopped { try? await channel.close() }
  }

  private func streams(on address: SocketAddress, _ engines: Engines) async throws -> any Channel {
    try await ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: ConnectionGate.backlog)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer(ConnectionGate.install(for: .clients))
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          guard let engine = engines[ObjectIdentifier(channel.eventLoop)] else {
            throw ChannelError.operationUnsupported
          }
          try channel.pipeline.syncOperations.addHandlers(
            IdleStateHandler(allTimeout: Self.idleTimeout), ByteToMessageHandler(DNSFrameDecoder()),
            StreamHandler(engine.value))
        }
      }
      .bind(to: address).get()
  }

  /// One socket per event loop; the kernel distributes clients over sockets that share a port.
  private func datagrams(
    on address: SocketAddress, _ engine: NIOLoopBound<QueryEngine>, isShared: Bool
  ) async throws -> any Channel {
    let buffers = FixedSizeRecvByteBufferAllocator(capacity: Self.datagramsPerRead * Self.datagramByteMax)
    var bootstrap = DatagramBootstrap(group: engine.eventLoop)
      .channelOption(.datagramVectorReadMessageCount, value: Self.datagramsPerRead)
      .channelOption(.recvAllocator, value: buffers)
      .channelOption(.socketOption(.so_rcvbuf), value: Self.receiveBufferBytes)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(DatagramHandler(engine.value, allocator: channel.allocator))
        }
      }
    if address.isUnspecified { bootstrap = bootstrap.channelOption(.receivePacketInfo, value: true) }
    if isShared, let option = SocketOptions.sharedPort {
      bootstrap = bootstrap.channelOption(.socketOption(option), value: 1)
    }
    return try await bootstrap.bind(to: address).get()
  }
}

extension SocketAddress {
  /// Whether it is a wildcard address.
  fileprivate var isUnspecified: Bool { ["0.0.0.0", "::"].contains(ipAddress) }
}
