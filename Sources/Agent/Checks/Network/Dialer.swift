import Basics
import NIOCore
import ProconsulDialing
import TransportSecurity

/// The address of a connection.
enum Endpoint: Sendable {
  case tcp(HostPort)
  case unix(path: String)

  /// "" for a Unix socket.
  var host: String { if case .tcp(let hostPort) = self { hostPort.host } else { "" } }
}

/// Opens the connections of checks.
struct Dialer: Sendable {
  let contexts: TLSContexts

  /// Connects and, if configured, performs the TLS handshake.
  ///
  /// - Parameters:
  ///   - timeout: for connecting only; the caller limits the whole run.
  ///   - handlers: adds the protocol's handlers; called on `loop` before the connection is established.
  /// - Returns: the open channel. Fails with `NetworkFailure` only.
  func open(
    _ endpoint: Endpoint, tls: TLSOptions?, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    guard let tls else { return connect(endpoint, on: loop, timeout: timeout, handlers: handlers) }
    return contexts.context(tls, on: loop).flatMapErrorThrowing { error in
      throw NetworkFailure("tls: cannot use the agent's TLS settings: \(error)", .handshake)
    }.flatMap { context in
      @Sendable func secure(_ server: ServerName) -> EventLoopFuture<any Channel> {
        connect(endpoint, on: loop, timeout: timeout) { channel in
          try ClientTLS.add(to: channel, context, server, timeout: nil)
          try handlers(channel)
        }.flatMap { channel in ClientTLS.handshake(of: channel).map { channel } }
      }
      let (server, fallback) = Self.names(of: endpoint.host, check: tls.serverName, agent: contexts.serverName)
      return secure(server).flatMapError { error in
        guard let fallback, error is ConnectionFailure else { return loop.makeFailedFuture(error) }
        return secure(fallback).flatMapErrorThrowing { _ in throw error }
      }.flatMapErrorThrowing { error in
        throw error is ConnectionFailure ? NetworkFailure("\(error)", .handshake) : error
      }
    }
  }

  /// What to call the target. With the agent's TLS settings, older releases of Consul expect the agent's name and newer ones the
  /// target's host, so either is accepted. A server may choose its certificate by the name that it is asked for, so
  /// a host name that fails is followed by the agent's.
  static func names(of host: String, check: String, agent: String) -> (first: ServerName, fallback: ServerName?) {
    guard check.isEmpty else { return (ServerName(check), nil) }
    guard !agent.isEmpty else { return (ServerName(host.isEmpty ? "localhost" : host), nil) }
    let accepted = host.isEmpty ? [agent] : [host, agent]
    let byAgent = ServerName(asked: agent, accepted: accepted)
    guard !host.isEmpty, host != agent, IPAddress(host) == nil else { return (byAgent, nil) }
    return (ServerName(asked: host, accepted: accepted), byAgent)
  }

  private func connect(
    _ endpoint: Endpoint, on loop: any EventLoop, timeout: TimeAmount,
    handlers: @escaping @Sendable (any Channel) throws -> Void
  ) -> EventLoopFuture<any Channel> {
    let connector = Connector(on: loop, timeout: timeout, prepare: handlers)
    let connected =
      switch endpoint {
      case .unix(let path): connector.connect(path: path)
      case .tcp(let it): it.numeric.map(connector.connect) ?? connector.connect(host: it.host, port: it.port)
      }
    return connected.flatMapErrorThrowing { throw NetworkFailure("\($0)") }
  }
}

/// A handler that performs one exchange on its channel and reports the outcome.
///
/// Connecting to a name may open several channels and keep the first that is established, so each channel has its own handler.
protocol ExchangeHandler: ChannelHandler {
  associatedtype Outcome: Sendable
  /// Completes at the latest when the channel is closed.
  var outcome: EventLoopFuture<Outcome> { get }
}

extension Channel {
  /// The outcome of this channel's handler. Call it on the channel's event loop.
  func outcome<Handler: ExchangeHandler>(of type: Handler.Type) -> EventLoopFuture<Handler.Outcome> {
    do {
      return try pipeline.syncOperations.handler(type: type).outcome
    } catch {
      return eventLoop.makeFailedFuture(NetworkFailure.endOfStream)
    }
  }
}
