import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
package import TransportSecurity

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
  /// The agent's certificate and CAs. Without a trust store, checks trust the machine's CAs.
  package var options: TLSContext.Options
  /// What a target's certificate may name instead of its host (`server_name`, or the node's name).
  package var serverName: String

  package init(_ options: TLSContext.Options, serverName: String) {
    self.options = options
    self.serverName = serverName
  }
}

/// TLS contexts for checks, created on first use: a context with the system's CAs takes a megabyte and some milliseconds.
final class TLSContexts: Sendable {
  private struct Key: Hashable {
    var skipsVerification: Bool
    var offersHTTP2: Bool
  }
  private struct Entry {
    let context: TLSContext
    let trust: TrustStore?
    /// When to look whether the machine's CAs have changed.
    let expiry: NIODeadline
  }
  private struct State {
    var agent: AgentTLS?
    var generation = 0
    var cached: [Key: Entry] = [:]
  }
  private let state: Mutex<State>

  init(_ agent: AgentTLS?) { state = Mutex(State(agent: agent)) }

  /// Replaces the certificate and the CAs for new connections.
  func replace(_ agent: AgentTLS?) { state.withLock { $0 = State(agent: agent, generation: $0.generation + 1) } }

  /// The agent's name that targets may use; "" for none.
  var serverName: String { state.withLock { $0.agent?.serverName ?? "" } }

  func context(_ options: TLSOptions, on loop: any EventLoop) -> EventLoopFuture<TLSContext> {
    let key = Key(skipsVerification: options.skipsVerification, offersHTTP2: options.offersHTTP2)
    if let cached = state.withLock({ $0.cached[key] }), cached.expiry > loop.now {
      return loop.makeSucceededFuture(cached.context)
    }
    return NIOThreadPool.singleton.runIfActive(eventLoop: loop) { try self.make(key) }
  }

  /// Reads files, and so holds no lock that event loops take.
  private func make(_ key: Key) throws -> TLSContext {
    let before = state.withLock { $0 }
    var options = before.agent?.options ?? TLSContext.Options(trust: nil)
    // A check only reports whether its target answers, and old appliances have nothing newer.
    if before.agent == nil { options.minimumVersion = .tlsv1 }
    options.trust = key.skipsVerification ? nil : options.trust ?? .system()
    options.protocols = key.offersHTTP2 ? ["h2"] : []
    let unchanged = state.withLock { $0.generation == before.generation ? $0.cached[key] : nil }
      .flatMap { $0.trust === options.trust ? $0.context : nil }
    let entry = Entry(
      context: try unchanged ?? TLSContext(.client, options), trust: options.trust, expiry: .now() + .seconds(10))
    state.withLock { if $0.generation == before.generation { $0.cached[key] = entry } }
    return entry.context
  }
}
