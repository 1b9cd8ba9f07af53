import Basics
package import NIOCore
import NIOSSL
import ProconsulFederation
import ProconsulRPCFraming
package import ProconsulStore
import Synchronization
package import TransportSecurity

/// Connects to the servers of other datacenters through mesh gateways, which pass the connection on by its TLS server name.
/// The handshake selects the protocol, and both servers always verify each other.
package final class GatewayDialer: Sendable {
  /// The ALPN names of the protocols that cross gateways.
  package static let applicationProtocols =
    [ServerProtocol.multiplex, .snapshot, .grpc].compactMap(\.applicationProtocolName)
    + WANGossipProtocol.allCases.map(\.rawValue)

  /// For connecting, and again for the handshake. It is short, because other gateways are tried next.
  private static let timeout = TimeAmount.seconds(4)
  private static let avoidanceTime = TimeAmount.seconds(30)

  private struct State {
    var store: StateStore?
    var choice: GatewayChoice
    /// Gateways that failed where another one succeeded, and until when they are tried last.
    var avoided: [String: NIODeadline] = [:]
    /// By datacenter: why the last attempt to reach it failed.
    var problems: [String: String] = [:]
  }

  private let security: TransportSecurity
  private let dialer: ServerDialer
  private let state: Mutex<State>

  package init(primary: String, security: TransportSecurity, localAddress: String?) {
    self.security = security
    dialer = ServerDialer(timeout: Self.timeout, localAddress: localAddress)
    state = Mutex(State(choice: GatewayChoice(primary: primary)))
  }

  /// Sets the store that knows the gateways, which is created after this object.
  package func read(from store: StateStore) { state.withLock { $0.store = store } }

  /// Sets the addresses that `primary_gateways` yields.
  package func setPrimaryGateways(_ addresses: [String]) { state.withLock { $0.choice.configured = addresses } }

  /// By datacenter: why the last connection to one of its servers could not be opened.
  package var problems: [String: String] { state.withLock { $0.problems } }

  /// - Parameter node: the name in the WAN pool, `NODE.DATACENTER`; `*.DATACENTER` for any of its servers.
  /// - Returns: a channel on `loop` whose handshake is done. A failure is described for users.
  package func open(_ protocolName: String, to node: String, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
    guard let server = WANName(node), let context = security.gatewayContext(for: protocolName) else {
      return loop.makeFailedFuture(ConnectionFailure(.unreachable, "\(node) cannot be reached through mesh gateways"))
    }
    let anyServer = security.serverHostname(datacenter: server.datacenter)
    let name = server.node == "*" ? anyServer : "\(server.node).\(anyServer)"
    let now = NIODeadline.now()
    let (store, choice, avoided) = state.withLock { ($0.store, $0.choice, $0.avoided.filter { $0.value > now }) }
    let gateways = store.map { choice.addresses(for: server.datacenter, in: $0.current, avoiding: Set(avoided.keys)) }
    return attempt(gateways ?? [], context, name, failures: [], on: loop).always { [self] result in
      let problem: String? = if case .failure(let error) = result { "\(error)" } else { nil }
      state.withLock { state in
        // The names come from gossip messages, so their number is limited.
        if problem == nil || state.problems.count < 1024 { state.problems[server.datacenter] = problem }
      }
    }
  }

  private func attempt(
    _ gateways: [String], _ context: TLSContext, _ name: String, failures: [(gateway: String, reason: String)],
    on loop: any EventLoop
  ) -> EventLoopFuture<any Channel> {
    guard let gateway = gateways.dropFirst(failures.count).first else {
      let reasons = failures.map { "through the mesh gateway \($0.gateway): \($0.reason)" }.joined(separator: "; ")
      let missing = "no mesh gateway is known that exposes the servers"
      return loop.makeFailedFuture(ConnectionFailure(.unreachable, "\(name): \(failures.isEmpty ? missing : reasons)"))
    }
    return dialer.connect(to: gateway, on: loop).flatMap { Self.secure($0, context, name) }
      .map { [self] channel in
        avoid(failures.map(\.gateway))
        return channel
      }
      .flatMapError { [self] error in
        let closed = "it closed the connection, so it does not know this server or cannot reach it"
        let told = ConnectionFailure(error).kind == .closed ? closed : "\(error)"
        return attempt(gateways, context, name, failures: failures + [(gateway, told)], on: loop)
      }
  }

  private func avoid(_ gateways: [String]) {
    if gateways.isEmpty { return }
    let now = NIODeadline.now()
    state.withLock { state in
      state.avoided = state.avoided.filter { $0.value > now }
      for gateway in gateways { state.avoided[gateway] = now + Self.avoidanceTime }
    }
  }

  /// The name is compared here, because a service's certificate must not pass for it, and the error names the remedy.
  private static func secure(
    _ channel: any Channel, _ context: TLSContext, _ name: String
  ) -> EventLoopFuture<any Channel> {
    OutgoingSecurity.handshake(on: channel, context, ServerName(asked: name, accepted: []), timeout: timeout)
      .flatMapThrowing {
        let names = try channel.pipeline.syncOperations.nioSSL_peerCertificate().map { CertificateNames($0) }
        if let names, names.cover(name), !names.hasWorkloadIdentity { return channel }
        channel.close(promise: nil)
        throw ConnectionFailure(
          .certificate,
          "the server's certificate is not valid for this name (`consul tls cert create -server -node NAME`)"
        )
      }
  }
}

/// The name of a server in the WAN pool: `NODE.DATACENTER`.
package struct WANName: Sendable {
  package let node: String
  package let datacenter: String

  package init?(_ text: String) {
    guard let dot = text.lastIndex(of: ".") else { return nil }
    node = String(text[..<dot])
    datacenter = String(text[text.index(after: dot)...])
  }
}

/// WAN gossip on the server port, by its ALPN name.
package enum WANGossipProtocol: String, Sendable, CaseIterable {
  case packets = "consul/wan-gossip/packet"
  case stream = "consul/wan-gossip/stream"
}
