import Basics
import Crypto
import Model
import NIOCore
import NIOSSL
import NIOTLS
import ProconsulProxySpec
import TransportSecurity

/// A client's connection to a listener: selects its filter chain, authenticates the client, and enforces intentions for as
/// long as it stays open.
final class DownstreamConnection {
  private enum State {
    /// No filter chain is selected yet. Connections to the admin endpoint stay in this state.
    case accepted
    case handshaking(FilterChain)
    /// Carrying TCP or HTTP.
    case proxying(FilterChain)
    /// Carrying the WebSocket that `request` opened.
    case upgraded(FilterChain, request: StreamInfo)
    /// Streaming events to `consul connect tap`.
    case tapping(FilterChain)

    var filterChain: FilterChain? {
      switch self {
      case .accepted: nil
      case .handshaking(let chain), .proxying(let chain), .upgraded(let chain, _), .tapping(let chain): chain
      }
    }

    func moved(to chain: FilterChain) -> State {
      switch self {
      case .accepted: .accepted
      case .handshaking: .handshaking(chain)
      case .proxying: .proxying(chain)
      case .upgraded(_, let request): .upgraded(chain, request: request)
      case .tapping: .tapping(chain)
      }
    }
  }

  let connection: Connection
  let connectionInfo: ConnectionInfo
  let address: ListenAddress
  /// Those of its filter chain, once it is proxied.
  private(set) var stats: TrafficStats?
  /// The record of a TCP connection, which reaches the statistics only at its end.
  private(set) var tunnel: StreamInfo?
  private let worker: Worker
  private var state = State.accepted
  /// Set if the caller can reuse this connection for successive tunnels.
  private var persistent: PersistentConnection?
  /// The TLS context of the handshake. It represents this proxy's certificate and the roots that verified the caller.
  private var handshakeContext: TLSContext?
  /// Nil if the listener does not enforce intentions.
  private(set) var policy: RBACPolicy?
  /// The requests in flight that `policy` has allowed, by their `StreamInfo`.
  private var authorizedRequests: [ObjectIdentifier: ProxiedRequest] = [:]

  init(_ channel: any Channel, at address: ListenAddress, worker: Worker) throws {
    self.worker = worker
    self.address = address
    connectionInfo = ConnectionInfo(localAddress: channel.localAddress, remoteAddress: channel.remoteAddress)
    connection = try Connection(channel, worker: worker)
    connection.closeAtLatest(in: Timeouts.handshake + Worker.tickInterval)
    connection.onClose.append { self.closed() }
    worker.downstreams[ObjectIdentifier(self)] = self
  }

  // MARK: Selecting a filter chain

  func start() throws {
    if worker.configuration.adminAddresses.contains(address) {
      connection.deadline = .distantFuture
      let server = HTTP1Server(connection) { [worker] in $0.delegate = AdminHandler($0, worker: worker) }
      connection.setDelegate(server)
      return
    }
    guard let listener = worker.listeners[address] else {
      connection.abort()
      return
    }
    worker.downstreamStats.listeners[address]?.accepted += 1
    if listener.settings.isRedirected { connectionInfo.originalDestination = connection.channel.originalDestination }
    if listener.needsServerName(for: connectionInfo) {
      try inspectClientHello()
    } else {
      selectFilterChain()
    }
  }

  private func inspectClientHello() throws {
    let inspector = SNIHandler { [self] result in
      if case .hostname(let name) = result { connectionInfo.serverName = name.asciiLowercased }
      connection.setDelegate(nil)
      selectFilterChain()
      return worker.loop.makeSucceededVoidFuture()
    }
    // The inspector holds back all bytes. Meanwhile this delegate closes the connection if the client leaves.
    connection.setDelegate(ProtocolDetector(connection) { _ in nil })
    try connection.channel.pipeline.syncOperations.addHandler(
      ByteToMessageHandler(inspector, maximumBufferSize: 1 << 20), position: .first)
  }

  private func selectFilterChain() {
    guard let chain = worker.listeners[address]?.filterChain(for: connectionInfo) else {
      reject(.noChain, "no filter chain matches")
      return
    }
    if chain.settings.connectionsMax > 0 {
      let counter = worker.configuration.inboundConnections
      guard counter.acquire(limit: chain.settings.connectionsMax) else {
        worker.downstreamStats.listeners[address]?.overLimit += 1
        reject(.tooManyConnections, "max_inbound_connections is reached")
        return
      }
      connection.onClose.append(counter.release)
    }
    if chain.settings.tls == nil {
      startProxying(chain)
    } else {
      startHandshake(chain)
    }
  }

  // MARK: Authenticating

  private func startHandshake(_ chain: FilterChain) {
    state = .handshaking(chain)
    handshakeContext = chain.tls
    connection.onHandshake = { self.handshakeCompleted(negotiated: $0) }
    guard let handler = chain.makeTLSHandler(), (try? connection.startTLS(handler)) != nil else {
      reject(.handshake, "the listener has no usable certificate")
      return
    }
  }

  private func handshakeCompleted(negotiated: String?) {
    guard case .handshaking(let chain) = state else { return }
    guard chain.requiresClientCertificate else {
      startProxying(chain)
      return
    }
    guard let certificate = connection.peerCertificate, let peer = PeerIdentity(uris: certificate.uris),
      peer.uri.isVisible, peer.service != nil || chain.acceptsMeshGateway
    else {
      reject(.wrongIdentity, "the client certificate does not identify a service")
      return
    }
    connectionInfo.peer = peer
    connectionInfo.peerCertificate = certificate
    // TLS does not check the expiry again when it resumes a session.
    let secondsLeft = Int64(certificate.notValidAfter) - worker.environment.unixSeconds
    guard secondsLeft >= 0 else {
      reject(.handshake, "the client certificate has expired")
      return
    }
    if negotiated == Tap.applicationProtocol {
      startTap(chain, for: peer, lifetime: .seconds(min(secondsLeft, 1 << 30)))
      return
    }
    if !chain.isTCP { connectionInfo.forwardedClientCert = describe(certificate, of: peer) }
    startProxying(chain)
  }

  /// In the format of `x-forwarded-client-cert`.
  private func describe(_ certificate: NIOSSLCertificate, of peer: PeerIdentity) -> String {
    let hash = Hexadecimal.text(SHA256.hash(data: (try? certificate.toDERBytes()) ?? []))
    let needsQuotes = peer.uri.contains { ",;=".contains($0) }
    return "By=\(worker.configuration.identity);Hash=\(hash);URI=\(needsQuotes ? peer.uri.goQuoted : peer.uri)"
  }

  // MARK: Serving

  private func startTap(_ chain: FilterChain, for peer: PeerIdentity, lifetime: TimeAmount) {
    guard peer.uri == worker.configuration.identity else {
      reject(.denied, "only the service itself may tap its proxy")
      return
    }
    state = .tapping(chain)
    authorize(by: chain)
    guard connection.isOpen else { return }
    connection.deadline = worker.coarseNow + lifetime
    worker.shared.tap.subscribe(connection)
  }

  private func startProxying(_ chain: FilterChain) {
    state = .proxying(chain)
    stats = worker.downstreamStats.chains[DownstreamStats.Chain(chain)]
    stats?.connections += 1
    connection.deadline = .distantFuture
    authorize(by: chain)
    guard connection.isOpen else { return }
    if chain.isTCP {
      startTCPProxy(
        chain,
        from: connection.applicationProtocol == PersistentConnection.applicationProtocol
          ? startPersistentConnection() : connection)
      return
    }
    let detector = ProtocolDetector.http(connection, maxHeadSize: chain.maxHeadSize) { [self] stream in
      stream.delegate = ProxiedRequest(downstream: stream, source: self, worker: worker)
    }
    connection.setDelegate(detector)
    if worker.isDraining { connection.drain() }
  }

  private func startPersistentConnection() -> FramedTunnel {
    let role = PersistentConnection.Role.callee { [self] in
      admitsAnotherTunnel
    } begin: { [self] tunnel in
      guard let chain = state.filterChain else { return tunnel.abort() }
      stats = worker.downstreamStats.chains[DownstreamStats.Chain(chain)]
      stats?.connections += 1
      startTCPProxy(chain, from: tunnel)
    }
    let persistent = PersistentConnection(connection, as: role)
    self.persistent = persistent
    return persistent.start()
  }

  /// Another tunnel is admitted only if a new connection would also be accepted. Intentions are enforced on this
  /// connection whenever they change.
  private var admitsAnotherTunnel: Bool {
    guard case .proxying(let chain) = state, let certificate = connectionInfo.peerCertificate else { return false }
    // With a connection limit, idle persistent connections would use it up.
    return chain.tls === handshakeContext && chain.settings.connectionsMax <= 0 && !worker.isDraining
      && worker.environment.unixSeconds < Int64(certificate.notValidAfter)
  }

  private func startTCPProxy(_ chain: FilterChain, from caller: any TunnelEnd) {
    let info = StreamInfo(connection: connectionInfo, start: worker.loop.now)
    tunnel = info
    if let call = policy?.auditedCall(nil, isNew: true) { worker.shared.note(call) }
    caller.onClose.append { [self] in
      info.end = worker.loop.now
      streamEnded(info)
      tunnel = nil
      stats = nil
    }
    let cluster =
      chain.settings.goesByServerName
      ? worker.clustersByServerName[connectionInfo.serverName] : worker.clusters[chain.settings.cluster ?? ""]
    chain.authorizers[...].authorizeConnection(info) { [self] failure in
      guard caller.isOpen else { return }
      if let failure {
        info.failure = failure
        reject(.denied, failure.rawValue)
      } else {
        TCPProxy(downstream: caller, cluster: cluster, info: info).connect()
      }
    }
  }

  // MARK: Authorizing

  /// Enforces intentions on the connection and on its requests in flight. This runs before any byte reaches the service,
  /// and again whenever the configuration changes.
  ///
  /// - Parameter rules: the chain whose intentions apply; nil if there is none any more, which denies everything.
  private func authorize(by rules: FilterChain?) {
    if case .tapping = state {
      if let rules, let peer = connectionInfo.peer, rules.allowsTap(by: peer) { return }
      reject(.denied, "an intention denies the service access to itself, which includes taps")
      return
    }
    if let rules {
      policy = rules.policy(for: connectionInfo.peer)
    } else {
      policy = .denyAll
    }
    guard let policy else { return }
    guard isConnectionAllowed(by: policy) else {
      reject(.denied, "denied by intentions")
      return
    }
    for exchange in authorizedRequests.values where !policy.stillAllows(exchange.info) {
      worker.countRejection(.denied)
      exchange.fail(.denied)
    }
  }

  private func isConnectionAllowed(by policy: RBACPolicy) -> Bool {
    switch state {
    case .proxying(let chain) where chain.isTCP: policy.allowsTCP
    // `RBACFilter` checks each request.
    case .proxying: true
    case .upgraded(_, let request): policy.stillAllows(request)
    case .accepted, .handshaking, .tapping: false
    }
  }

  /// Reports the open tunnel or requests, if a denial in audit mode would block them.
  func auditOpenCalls() {
    guard let policy else { return }
    if tunnel != nil, let call = policy.auditedCall(nil, isNew: false) { worker.shared.note(call) }
    var streams = authorizedRequests.values.map(\.info)
    if case .upgraded(_, let request) = state { streams.append(request) }
    for (head, claims) in streams.compactMap(\.authorizedRequest) {
      if let call = policy.auditedCall(head, claims: claims, isNew: false) { worker.shared.note(call) }
    }
  }

  /// Authorizes the connection again, then moves it to its new filter chain, or drains it if there is no compatible one.
  func configurationChanged() {
    worker.assertInEventLoop()
    guard let current = state.filterChain, connection.isOpen else { return }
    if let persistent, persistent.isIdle { return persistent.end() }
    guard !worker.configuration.closedAddresses.contains(address) else {
      connection.abort()
      return
    }
    let next = worker.listeners[address]?.filterChain(for: connectionInfo)
    if let peer = connectionInfo.peer, current.isOfPeer(peer), next?.isOfPeer(peer) != true {
      reject(.denied, "the caller's cluster is no longer trusted")
      return
    }
    if isSubjectToIntentions {
      // If the listener has moved to another port, its connections drain under the intentions that apply there.
      let candidates = next.map { [$0] } ?? worker.listeners.values.flatMap(\.filterChains)
      authorize(by: candidates.first { $0.settings.label == current.settings.label && $0.settings.callers != nil })
    }
    if let next, next.isCompatible(with: current) {
      state = state.moved(to: next)
    } else if case .handshaking = state {
      connection.abort()
    } else {
      connection.closeAtLatest(in: worker.drainTime)
      connection.drain()
    }
  }

  private var isSubjectToIntentions: Bool {
    if case .tapping = state { true } else { policy != nil }
  }

  // MARK: Closing

  private func reject(_ reason: RejectionReason, _ detail: String) {
    worker.countRejection(reason)
    worker.logThrottled("refused a connection", ["from": connectionInfo.clientName, "reason": detail])
    connection.abort()
  }

  private func closed() {
    worker.downstreams[ObjectIdentifier(self)] = nil
    if persistent.take() == nil, connection.hasTimedOut, !worker.isDraining { worker.countRejection(.slowCaller) }
    guard case .handshakeFailed(let cause)? = connection.error as? NIOSSLError else { return }
    // TCP health checks connect and disconnect without a handshake.
    if cause != .sslError([.eofDuringHandshake]) { reject(.handshake, connection.failureText) }
  }
}

extension DownstreamConnection: RequestSource {
  func decide(_ request: Head, info: StreamInfo) -> RequestDecision {
    guard let filters = state.filterChain?.http else { return .reject(.noRoute) }
    return filters.run(request, info: info, policy: policy)
  }

  func exchangeStarted(_ exchange: ProxiedRequest) {
    if policy != nil { authorizedRequests[ObjectIdentifier(exchange.info)] = exchange }
  }

  func upgraded(by request: StreamInfo) {
    if let chain = state.filterChain { state = .upgraded(chain, request: request) }
  }

  func streamEnded(_ info: StreamInfo) {
    if !authorizedRequests.isEmpty { authorizedRequests[ObjectIdentifier(info)] = nil }
    let isInbound = state.filterChain?.direction == .inbound
    info.recordStats()
    stats?.record(info)
    worker.accessLog?.write(info)
    worker.spanExporter?.add(info, isInbound: isInbound)
    worker.shared.tap.publish(info, isInbound: isInbound, worker: worker)
  }
}
