import NIOCore
import NIOHTTP1
import NIOPosix
import ProconsulSystem
import Synchronization

/// The connections of one client. A request that finds none idle opens another, so that blocking queries delay no other requests.
final class ConnectionPool: Sendable {
  private struct State {
    var open: [ObjectIdentifier: AgentConnection] = [:]
    var idle: [AgentConnection] = []
    var isShutDown = false
  }

  private static let idleMax = 32

  let security: ConnectionSecurity?
  private let endpoint: AgentAddress.Endpoint
  private let connectTimeout: TimeAmount
  private let state = Mutex(State())

  init(_ configuration: ClientConfiguration) throws(ClientError) {
    security = try ConnectionSecurity(configuration)
    endpoint = configuration.address.endpoint
    connectTimeout = .milliseconds(configuration.connectTimeout.wholeMilliseconds)
  }

  /// Busy connections close when their responses have arrived.
  deinit {
    for connection in state.withLock({ $0.idle }) { connection.channel.close(promise: nil) }
  }

  func takeIdle() -> AgentConnection? {
    state.withLock { state in
      state.idle.removeAll { !$0.channel.isActive }
      return state.idle.popLast()
    }
  }

  /// Returns immediately if the task is cancelled. A connection that is established anyway closes after the idle
  /// timeout.
  func connect() async throws -> AgentConnection {
    let (outcome, continuation) = AsyncThrowingStream.makeStream(of: AgentConnection.self)
    Task {
      do { continuation.yield(try await dial()) } catch { continuation.finish(throwing: error) }
    }
    for try await connection in outcome { return connection }
    throw CancellationError()
  }

  /// Also ends requests in progress.
  func shutDown() {
    let open = state.withLock { state in
      state.isShutDown = true
      state.idle = []
      return state.open
    }
    for connection in open.values { connection.channel.close(promise: nil) }
  }

  private func dial() async throws -> AgentConnection {
    let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).keepingAlive(if: endpoint.isTCP)
      .connectTimeout(connectTimeout)
    let connection =
      switch endpoint {
      case .host(let host, let port): try await bootstrap.connect(host: host, port: port, channelInitializer: prepare)
      case .unixSocket(let path): try await bootstrap.connect(unixDomainSocketPath: path, channelInitializer: prepare)
      }
    try await security?.verify(connection)
    return connection
  }

  private func prepare(_ channel: any Channel) -> EventLoopFuture<AgentConnection> {
    channel.eventLoop.makeCompletedFuture {
      try security?.install(in: channel)
      try channel.pipeline.syncOperations.addHTTPClientHandlers()
      let connection = AgentConnection(channel) { [weak self] in
        if self?.keep($0) != true { channel.close(promise: nil) }
      }
      try channel.pipeline.syncOperations.addHandler(connection)
      let id = ObjectIdentifier(connection)
      try state.withLock { state in
        guard !state.isShutDown else { throw ConnectionFailure.shutDown }
        state.open[id] = connection
      }
      channel.closeFuture.whenComplete { [weak self] _ in self?.state.withLock { $0.open[id] = nil } }
      return connection
    }
  }

  private func keep(_ connection: AgentConnection) -> Bool {
    state.withLock { state in
      guard state.idle.count < Self.idleMax, !state.isShutDown else { return false }
      state.idle.append(connection)
      return true
    }
  }
}
