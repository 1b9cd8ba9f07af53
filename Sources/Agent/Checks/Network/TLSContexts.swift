import NIOCore
import NIOPosix
package import NIOSSL
import Synchronization

/// The TLS options of one check.
struct TLSOptions: Sendable, Equatable {
  var skipsVerification: Bool
  /// The server name for SNI and verification; "" uses the agent's setting or the target's host.
  var serverName: String
  /// Offers HTTP/2 to the server (ALPN).
  var offersHTTP2 = false
}

/// The TLS settings that an agent shares with its checks (`enable_agent_tls_for_checks`).
package struct AgentTLS: Sendable {
  /// The agent's certificate and CAs.
  package var configuration: TLSConfiguration
  /// The expected server name unless a check sets another (`server_name`, or the node's name).
  package var serverName: String

  package init(_ configuration: TLSConfiguration, serverName: String) {
    self.configuration = configuration
    self.serverName = serverName
  }
}

/// TLS contexts for checks, created on first use: a context with the system's CAs takes a megabyte and some milliseconds.
final class TLSContexts: Sendable {
  private struct Key: Hashable {
    var skipsVerification: Bool
    var offersHTTP2: Bool
  }
  private struct State {
    var agent: AgentTLS?
    var cached: [Key: NIOSSLContext] = [:]
  }
  private let state: Mutex<State>

  init(_ agent: AgentTLS?) { state = Mutex(State(agent: agent)) }

  /// Replaces the certificate and the CAs for new connections.
  func replace(_ agent: AgentTLS?) { state.withLock { $0 = State(agent: agent) } }

  /// The expected server name unless a check sets another; "" for the target's host.
  var serverName: String { state.withLock { $0.agent?.serverName ?? "" } }

  func context(_ options: TLSOptions, on loop: any EventLoop) -> EventLoopFuture<NIOSSLContext> {
    let key = Key(skipsVerification: options.skipsVerification, offersHTTP2: options.offersHTTP2)
    if let cached = state.withLock({ $0.cached[key] }) { return loop.makeSucceededFuture(cached) }
    return NIOThreadPool.singleton.runIfActive(eventLoop: loop) { try self.make(key) }
  }

  private func make(_ key: Key) throws -> NIOSSLContext {
    try state.withLock { state in
      if let cached = state.cached[key] { return cached }
      var configuration = state.agent?.configuration ?? .makeClientConfiguration()
      if key.skipsVerification {
        configuration.certificateVerification = .none
        if state.agent == nil { configuration.trustRoots = .certificates([]) }
      }
      configuration.applicationProtocols = key.offersHTTP2 ? ["h2"] : []
      let context = try NIOSSLContext(configuration: configuration)
      state.cached[key] = context
      return context
    }
  }
}
