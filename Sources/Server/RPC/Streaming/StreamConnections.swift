import Basics
package import NIOCore
package import ProconsulGRPC
import ProconsulRPCFraming
import ProconsulServer
import Synchronization

/// gRPC connections for event streams: one per server, opened on demand.
package final class StreamConnections: Sendable {
  typealias Completion = @Sendable (Result<GRPCConnection, GRPCStatus>) -> Void

  private enum Entry {
    case opening([Completion])
    case open(GRPCConnection)
  }

  private struct State {
    var entries: [String: Entry] = [:]
    var isOver = false
  }

  private let group: any EventLoopGroup
  private let settings: RPCClient.Settings
  private let grpc: GRPCSettings
  private let state = Mutex(State())

  /// - Parameter settings: shared with RPC calls, which connect in the same way.
  package init(
    group: any EventLoopGroup, settings: RPCClient.Settings = RPCClient.Settings(), grpc: GRPCSettings = GRPCSettings()
  ) {
    self.group = group
    self.settings = settings
    self.grpc = grpc
  }

  /// A connection to the server at `host:port`. `completion` runs on any thread.
  func connection(to address: String, _ completion: @escaping Completion) {
    enum Step { case wait, dial, done(Result<GRPCConnection, GRPCStatus>) }
    let step = state.withLock { state in
      if state.isOver { return Step.done(.failure(GRPCStatus(.unavailable, "the agent is shutting down"))) }
      switch state.entries[address] {
      case .open(let connection) where !connection.isOver: return .done(.success(connection))
      case .opening(let waiting):
        state.entries[address] = .opening(waiting + [completion])
        return .wait
      default:
        state.entries[address] = .opening([completion])
        return .dial
      }
    }
    switch step {
    case .wait: break
    case .done(let result): completion(result)
    case .dial: dial(address)
    }
  }

  func isOpen(to address: String) -> Bool {
    state.withLock { state in
      guard case .open(let connection) = state.entries[address] else { return false }
      return !connection.isOver
    }
  }

  /// Opens a connection for later use.
  func prepare(_ address: String) {
    connection(to: address) { result in
      guard case .success(let connection) = result else { return }
      connection.loop.execute { connection.call(Self.greetingPath, [], IgnoredResponses()) }
    }
  }

  /// The method that a standby connection calls, because servers close a connection on which no call begins. Any method
  /// will do, even one that the server does not have.
  private static let greetingPath = "/subscribe.StateChangeSubscription/Standby"

  private final class IgnoredResponses: GRPCResponses {
    func received(_ message: ByteBuffer) {}
    func ended(_ status: GRPCStatus) {}
  }

  private func dial(_ address: String) {
    settings.dialer.open(.grpc, to: address, on: group.next())
      .flatMap { [grpc] channel in
        channel.eventLoop.submit { try GRPCConnection(on: channel, authority: address, settings: grpc) }
          .flatMap { connection in channel.setOption(.autoRead, value: true).map { connection } }
          // The server closed the connection after the first byte: it does not support gRPC.
          .flatMapErrorThrowing { _ in throw GRPCStatus.notSpoken }
      }
      .whenComplete { [self] result in dialled(address, result.mapError { Self.status(of: $0, dialling: address) }) }
  }

  static func status(of error: any Error, dialling address: String) -> GRPCStatus {
    if let status = error as? GRPCStatus { return status }
    // Through a mesh gateway the handshake names the protocol, so a server without gRPC closes the connection before any byte.
    if case ChannelError.ioOnClosedChannel = error, ServerMember.name(inGatewayAddress: address) != nil {
      return .notSpoken
    }
    return GRPCStatus(ConnectionFailure(error))
  }

  private func dialled(_ address: String, _ result: Result<GRPCConnection, GRPCStatus>) {
    let (waiting, isOver) = state.withLock { state in
      var waiting: [Completion] = []
      if case .opening(let all) = state.entries[address] { waiting = all }
      state.entries[address] = nil
      if !state.isOver, case .success(let connection) = result { state.entries[address] = .open(connection) }
      return (waiting, state.isOver)
    }
    if case .success(let connection) = result {
      if isOver { connection.close() }
      connection.whenClosed { [weak self, weak connection] in
        if let connection { self?.forget(address, connection) }
      }
    }
    for completion in waiting { completion(result) }
  }

  private func forget(_ address: String, _ connection: GRPCConnection) {
    state.withLock { state in
      if case .open(let known) = state.entries[address], known === connection { state.entries[address] = nil }
    }
  }

  /// Closes all connections and their calls.
  package func shutdown() {
    let entries = state.withLock { state in
      state.isOver = true
      defer { state.entries = [:] }
      return state.entries.values
    }
    for case .open(let connection) in entries { connection.close() }
  }
}
