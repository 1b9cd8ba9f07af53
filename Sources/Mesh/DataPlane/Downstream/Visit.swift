import Basics
import Crypto
import Model
import NIOCore
import NIOSSL
import NIOTLS

/// A caller's connection, from its first byte: which chain takes it, who calls, and what they may do.
final class Visit {
  let worker: Worker
  let connection: Connection
  private(set) var arrival = Arrival()
  private(set) var chain: Chain?
  private(set) var caller: Caller?
  /// Nil where nobody is asked who they are.
  private(set) var grant: Grant?
  /// For `x-forwarded-client-cert`.
  private(set) var introduction: String?
  /// The requests that intentions have allowed and that are under way, by their passage.
  var exchanges: [ObjectIdentifier: (exchange: Exchange, passage: Passage)] = [:]
  /// The request after which the connection carries bytes.
  var upgrade: Passage?
  private var isTap = false
  /// The addresses of both ends, which a closed channel no longer knows.
  let ends: (local: SocketAddress?, remote: SocketAddress?)
  private let place: Place

  init(_ channel: any Channel, at place: Place, _ worker: Worker) throws {
    (self.worker, self.place, ends) = (worker, place, (channel.localAddress, channel.remoteAddress))
    connection = try Connection(channel, worker)
    connection.deadline = worker.second + Patience.greeting + Worker.tickInterval
    arrival.source = channel.remoteAddress?.ipAddress.flatMap { IPAddress($0) }
    worker.visits[ObjectIdentifier(self)] = self
    connection.onClose.append { [self] in
      worker.visits[ObjectIdentifier(self)] = nil
      if connection.hasTimedOut, !worker.isDraining { worker.count(.slowCaller) }
      guard case .handshakeFailed(let reason)? = connection.error as? NIOSSLError else { return }
      // Health checks connect and leave.
      if reason != .sslError([.eofDuringHandshake]) { refuse(.handshake, "\(reason)") }
    }
  }

  func begin() throws {
    if worker.configuration.administration.contains(place) {
      connection.deadline = .distantFuture
      return connection.hand(to: try HTTP1Server(connection) { [worker] in $0.delegate = Administration($0, worker) })
    }
    guard let listener = worker.listeners[place] else { return connection.abort() }
    if listener.settings.isRedirected { arrival.destination = connection.channel.originalDestination }
    // Only where it makes a difference: with other protocols than TLS, the caller may wait to be spoken to.
    let needsName =
      listener.settings.readsServerName
      && listener.chains.contains { chain in
        var named = arrival
        named.serverName = chain.settings.match.serverNames.first?.asciiLowercased ?? ""
        return chain.settings.goesByServerName || (!named.serverName.isEmpty && chain.condition.rank(named) != nil)
      }
    guard needsName else { return choose() }
    let reader = SNIHandler { [self] result in
      if case .hostname(let name) = result { arrival.serverName = name.asciiLowercased }
      connection.hand(to: nil)
      choose()
      return worker.loop.makeSucceededVoidFuture()
    }
    connection.hand(to: Lobby(connection) { _ in nil })
    try connection.channel.pipeline.syncOperations.addHandler(
      ByteToMessageHandler(reader, maximumBufferSize: 1 << 20), position: .first)
  }

  private func choose() {
    guard let chain = worker.listeners[place]?.chain(for: arrival) else {
      return refuse(.noChain, "no chain of the listener fits")
    }
    self.chain = chain
    if chain.settings.connectionsMax > 0 {
      let inbound = worker.configuration.inbound
      guard inbound.add(upTo: chain.settings.connectionsMax) else {
        return refuse(.tooManyConnections, "max_inbound_connections")
      }
      connection.onClose.append(inbound.remove)
    }
    guard chain.settings.tls != nil else { return serve() }
    connection.onHandshake = identify
    guard let tls = chain.tls, (try? connection.secure(with: NIOSSLServerHandler(context: tls))) != nil else {
      return refuse(.handshake, "the listener has no usable certificate")
    }
  }

  private func identify(negotiated: String?) {
    guard chain?.settings.tls?.requiresCaller == true else { return serve() }
    guard let certificate = connection.peerCertificate, let caller = Caller(uris: certificate.uris), caller.uri.isWord
    else {
      return refuse(.wrongIdentity, "its certificate is not that of a service")
    }
    self.caller = caller
    if certificate.hasExpired { return refuse(.handshake, "its certificate has expired") }
    let own = worker.configuration.identity
    if negotiated == Tap.applicationProtocol {
      guard caller.uri == own else { return refuse(.denied, "only the service itself may tap its proxy") }
      isTap = true
      judge(by: chain)
      guard connection.isOpen else { return }
      connection.deadline =
        worker.second + .seconds(Int64(min(certificate.notValidAfter - Int(WallClock.seconds), 1 << 30)))
      return worker.observers.tap.add(connection)
    }
    if chain?.routes != nil {
      let hash = Hexadecimal.text(SHA256.hash(data: (try? certificate.toDERBytes()) ?? []))
      let uri = caller.uri.contains { ",;=".contains($0) } ? caller.uri.goQuoted : caller.uri
      introduction = "By=\(own);Hash=\(hash);URI=\(uri)"
    }
    serve()
  }

  private func serve() {
    guard let chain else { return }
    connection.deadline = .distantFuture
    judge(by: chain)
    guard connection.isOpen else { return }
    if chain.routes == nil { return forward(by: chain) }
    let accept: (any Stream) -> Void = { [self] in $0.delegate = Exchange($0, from: self, worker) }
    let lobby = Lobby(connection) { [connection] bytes in
      // HTTP/2 begins with a method that HTTP/1 does not have (RFC 9113 section 3.4).
      guard let start = bytes.getString(at: bytes.readerIndex, length: 4) else { return nil }
      return try start == "PRI " ? HTTP2Connection(connection, accept: accept) : HTTP1Server(connection, accept: accept)
    }
    connection.hand(to: lobby)
    if worker.isDraining { connection.drain() }
  }

  /// Asks the intentions: before anything reaches the service, and again about all that is under way whenever they may have
  /// changed.
  ///
  /// - Parameter chain: nil where the proxy no longer knows the rules, which denies.
  private func judge(by chain: Chain?) {
    if isTap {
      guard let chain, let caller, !chain.forbidsTap(by: caller, worker) else {
        return refuse(.denied, "an intention denies the service itself, and so its taps")
      }
      return
    }
    grant = chain.map { $0.grant(for: caller, worker) } ?? Grant(allows: false)
    guard let grant else { return }
    let isAllowed = self.chain?.routes == nil ? grant.allowsBytes : upgrade.map(grant.stillAllows) ?? true
    guard isAllowed else { return refuse(.denied, "intentions do not allow it") }
    for (exchange, passage) in exchanges.values where !grant.stillAllows(passage) {
      worker.count(.denied)
      exchange.deny()
    }
  }

  func reconfigured() {
    guard let former = chain, connection.isOpen else { return }
    if worker.configuration.closedPlaces.contains(place) { return connection.abort() }
    let next = worker.listeners[place]?.chain(for: arrival)
    if grant != nil || isTap {
      // The listener may have moved to another port. Its connections drain under the rules that hold there.
      let chains = next.map { [$0] } ?? worker.listeners.values.flatMap(\.chains)
      judge(by: chains.first { $0.settings.label == former.settings.label && $0.settings.callers != nil })
    }
    if let next, next.continues(former) { return chain = next }
    if connection.onHandshake != nil { return connection.abort() }
    connection.deadline = min(connection.deadline, worker.second + worker.drainTime)
    connection.drain()
  }

  private func refuse(_ refusal: Refusal, _ reason: String) {
    worker.count(refusal)
    worker.complain("refused a connection", ["from": caller?.service ?? ends.remote?.text ?? "", "reason": reason])
    connection.abort()
  }
}

extension Grant {
  /// Whether a request that is under way would be allowed now.
  fileprivate func stillAllows(_ passage: Passage) -> Bool {
    guard let request = passage.request, let (authority, claims) = passage.judged else { return false }
    let asJudged = Head(request.method, request.target, authority: authority, request.headers)
    asJudged.length = request.length
    asJudged.isUpgrade = request.isUpgrade
    return allows(asJudged, claims: claims)
  }
}

/// Holds a connection until its first bytes tell who is to have it.
private final class Lobby: Receiver {
  private let connection: Connection
  private let choose: (ByteBuffer) throws -> (any Receiver)?
  private var bytes = ByteBuffer()
  private var isDraining = false

  init(_ connection: Connection, choose: @escaping (ByteBuffer) throws -> (any Receiver)?) {
    (self.connection, self.choose) = (connection, choose)
  }

  func received(_ more: ByteBuffer) {
    bytes.writeImmutableBuffer(more)
    do {
      guard let next = try choose(bytes) else { return }
      connection.hand(to: next, unused: bytes)
      if isDraining { next.drain() }
    } catch {
      connection.abort()
    }
  }

  /// Pools of other proxies keep connections that they have not used yet.
  func tick(_ now: NIODeadline) {
    if now > connection.usedAt + (isDraining ? .seconds(2) : Patience.pool * 2) { connection.abort() }
  }

  func inputEnded() { connection.abort() }
  func drain() { isDraining = true }
  func closed() {}
  func congested(_ isCongested: Bool) {}
}
