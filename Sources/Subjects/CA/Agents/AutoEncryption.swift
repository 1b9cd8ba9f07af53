import Basics
package import Logging
package import Model
package import NIOCore
package import ProconsulCertificates
package import ProconsulKernel
import Synchronization
package import TransportSecurity

/// Requests a client agent's certificate from the servers and renews it (`auto_encrypt.tls`, `auto_config`). The first request
/// uses a connection without a certificate; renewals use the current one.
package final class AutoEncryption: Sendable {
  /// The names in the agent's certificate.
  package struct Names: Sendable {
    package var datacenter: String
    package var node: String
    package var partition = Scope.defaultName
    /// In addition to `localhost` (`auto_encrypt.dns_san`, `auto_config.dns_sans`).
    package var dnsNames: [String] = []
    /// In addition to the loopback addresses.
    package var addresses: [String] = []

    package init(datacenter: String, node: String) {
      self.datacenter = datacenter
      self.node = node
    }

    /// The CSR in PEM.
    ///
    /// - Parameter trustDomain: the cluster's trust domain, if known.
    package func signingRequest(
      _ key: PrivateKey, trustDomain: String = SPIFFEIdentity.unknownTrustDomain
    ) throws(CertificatesError) -> String {
      let identity = SPIFFEIdentity(
        trustDomain: trustDomain, .agent(datacenter: datacenter, node: node), partition: partition)
      let names = AlternativeNames(
        dnsNames: ["localhost"] + dnsNames, addresses: ["127.0.0.1", "::1"] + addresses, uris: [identity.uri])
      return try SigningRequest(subject: SubjectName([]), names: names, key: key).pem
    }
  }

  /// Requests the first certificate from a server (`host:port`) with a CSR and an ACL token.
  package typealias FirstCertificate =
    @Sendable (_ request: String, _ server: String, _ token: String) async throws -> AgentCertificate

  package struct Settings: Sendable {
    package var names: Names
    /// Finds server addresses (`host:port`), again for each attempt.
    package var candidates: @Sendable () async -> [String] = { [] }
    package var token: @Sendable () -> String = { "" }
    package var firstCertificate: FirstCertificate
    /// Called with every new certificate, so that it can be stored.
    package var observe: @Sendable (AgentCertificate, PrivateKey) -> Void = { _, _ in }
    /// Fetches the CAs in a server's TLS files, in PEM, after a pause that scales with the cluster's size. Returns nil
    /// if no server provides them.
    package var nextManualAuthorities: (@Sendable () async -> [String]?)?
    /// The prefix of log messages.
    package var feature = "auto_encrypt"
    /// The first delay after all servers failed; doubles up to `retryMax`.
    package var retryMin = TimeAmount.seconds(1)
    package var retryMax = TimeAmount.minutes(10)

    package init(_ names: Names, firstCertificate: @escaping FirstCertificate) {
      self.names = names
      self.firstCertificate = firstCertificate
    }
  }

  /// The certificate in use.
  private struct ActiveCertificate {
    var certificate: AgentCertificate
    var key: PrivateKey
  }

  private enum State {
    case idle
    case asking
    case active(ActiveCertificate)
    case stopped
  }

  /// The state that only the event loop may access.
  private final class Confined {
    var state = State.idle
    var failures = 0
    var timer: Scheduled<Void>?
    var following: (any PendingQuery)?
    var search: Task<Void, Never>?
    var polling: Task<Void, Never>?
    var isRenewing = false
    var observers: [@Sendable () -> Void] = []
  }

  /// Limits the attempts with callers' tokens. Callers choose their tokens, and must not be able to make the agent open
  /// unlimited connections.
  private static let borrowedAttemptsMax = 4

  private let borrowedAttempts = Mutex(0)
  private let settings: Settings
  private let backend: any Backend
  private let security: TransportSecurity
  private let loop: any EventLoop
  private let logger: Logger
  private let box: NIOLoopBoundBox<Confined>
  private var confined: Confined { box.value }

  package init(
    _ settings: Settings, backend: any Backend, security: TransportSecurity, on loop: any EventLoop, logger: Logger
  ) {
    self.settings = settings
    self.backend = backend
    self.security = security
    self.loop = loop
    self.logger = logger
    box = .makeBoxSendingValue(Confined(), eventLoop: loop)
  }

  package func start() { loop.execute { self.ask() } }

  /// Starts with an existing certificate, even an expired one.
  package func start(with certificate: AgentCertificate, _ key: PrivateKey) {
    loop.execute { [self] in
      if use(ActiveCertificate(certificate: certificate, key: key)) { follow() } else { ask() }
    }
  }

  /// Calls `observer` whenever the agent obtains a certificate after having none, and once now if it already has one.
  package func observeCertified(_ observer: @escaping @Sendable () -> Void) {
    loop.execute { [self] in
      confined.observers.append(observer)
      if case .active = confined.state { observer() }
    }
  }

  package func stop() {
    loop.execute { [self] in
      confined.state = .stopped
      confined.timer?.cancel()
      confined.search?.cancel()
      confined.polling?.cancel()
      confined.following?.cancel()
    }
  }

  // MARK: The first certificate

  /// Requests the first certificate with a caller's token, unless the agent has a certificate. An agent without a
  /// certificate cannot look up any token on the servers, so it would deny even the request that sets its own token.
  ///
  /// - Parameter done: called on any thread, whatever the outcome.
  package func certify(with token: String, _ done: @escaping @Sendable () -> Void) {
    guard !token.isEmpty, security.awaitsAutomaticCertificate else { return done() }
    let isAdmitted = borrowedAttempts.withLock { count in
      if count < Self.borrowedAttemptsMax { count += 1 } else { return false }
      return true
    }
    guard isAdmitted else { return done() }
    Task { [self] in
      defer { borrowedAttempts.withLock { $0 -= 1 } }
      guard let key = try? PrivateKey.generate(.p256), let request = try? settings.names.signingRequest(key) else {
        return done()
      }
      for server in await settings.candidates().shuffled() {
        guard let certificate = try? await settings.firstCertificate(request, server, token) else { continue }
        return loop.execute { [self] in
          switch confined.state {
          case .idle, .asking: take(certificate, key, from: server)
          case .active, .stopped: break
          }
          done()
        }
      }
      done()
    }
  }

  private func ask() {
    guard case .idle = confined.state else { return }
    confined.state = .asking
    do throws(CertificatesError) {
      let key = try PrivateKey.generate(.p256)
      let request = try settings.names.signingRequest(key)
      confined.search = Task { [self] in
        let servers = await settings.candidates().shuffled()
        // The loop may have shut down since.
        if Task.isCancelled { return }
        loop.execute { self.ask(servers[...], request, key) }
      }
    } catch {
      failed("\(error)")
    }
  }

  /// Tries the servers one by one until one issues a certificate.
  private func ask(_ servers: ArraySlice<String>, _ request: String, _ key: PrivateKey) {
    guard case .asking = confined.state else { return }
    guard let server = servers.first else { return failed("no server is known") }
    let settings = settings
    loop.makeFutureWithTask { try await settings.firstCertificate(request, server, settings.token()) }.whenComplete {
      [self] result in
      guard case .asking = confined.state else { return }
      switch result {
      case .success(let certificate): take(certificate, key, from: server)
      case .failure(let error):
        logger.warning(
          "\(settings.feature): a server issued no certificate", metadata: ["server": "\(server)", "error": "\(error)"])
        if servers.count > 1 { ask(servers.dropFirst(), request, key) } else { failed(nil) }
      }
    }
  }

  private func failed(_ reason: String?) {
    if let reason { logger.warning("\(settings.feature): no certificate yet", metadata: ["error": "\(reason)"]) }
    if case .stopped = confined.state { return }
    confined.state = .idle
    confined.failures += 1
    let backoff = Backoff(from: Duration(settings.retryMin), upTo: Duration(settings.retryMax))
    let delay = TimeAmount(backoff.delay(after: confined.failures, jitter: 1...1.25))
    confined.timer = loop.scheduleTask(in: delay) { [weak self] in self?.ask() }
  }

  private func take(_ certificate: AgentCertificate, _ key: PrivateKey, from server: String) {
    let active = ActiveCertificate(certificate: certificate, key: key)
    guard use(active) else { return failed(nil) }
    confined.failures = 0
    logger.info(
      "\(settings.feature): received a certificate",
      metadata: ["server": "\(server)", "until": "\(active.certificate.issued.validBefore)"])
    follow()
    for observer in confined.observers { observer() }
  }

  /// Installs a certificate.
  private func use(_ active: ActiveCertificate) -> Bool {
    do {
      try security.setAutomaticCertificate(
        AutomaticCertificate(
          chain: active.certificate.issued.certPEM, key: active.key.pem,
          authorities: active.certificate.roots.certificates + active.certificate.manualAuthorities,
          verifiesServerHostname: active.certificate.verifiesServerHostname))
    } catch {
      logger.error("\(settings.feature): the certificate cannot be used", metadata: ["error": "\(error)"])
      return false
    }
    confined.state = .active(active)
    settings.observe(active.certificate, active.key)
    renew(in: active.certificate.issued.untilRenewal(at: 0.6...0.9))
    return true
  }

  // MARK: Renewals

  private func renew(in delay: TimeAmount) {
    confined.timer?.cancel()
    confined.timer = loop.scheduleTask(in: delay) { [weak self] in self?.renew() }
  }

  private func renew() {
    guard case .active(let active) = confined.state, !confined.isRenewing else { return }
    if WallClock.now().since(active.certificate.issued.validBefore) >= .seconds(10) {
      // The certificate has expired, so connections using it fail: request a new first one.
      confined.following?.cancel()
      confined.state = .idle
      return ask()
    }
    let (key, text): (PrivateKey, String)
    do throws(CertificatesError) {
      key = try PrivateKey.generate(.p256)
      text = try settings.names.signingRequest(key, trustDomain: active.certificate.roots.trustDomain)
    } catch {
      return renew(in: .seconds(10))
    }
    confined.isRenewing = true
    backend.write(ConnectCASign(signingRequest: text), in: .default, datacenter: "", token: settings.token(), on: loop)
    {
      [weak self] result in
      guard let self else { return }
      confined.isRenewing = false
      guard case .active(var active) = confined.state else { return }
      switch result {
      case .failure(let error):
        logger.warning("\(settings.feature): failed to renew the certificate", metadata: ["error": "\(error)"])
        renew(in: .seconds(.random(in: 5...15)))
      case .success(let issued):
        active.certificate.issued = issued
        active.key = key
        if use(active) { logger.info("\(settings.feature): renewed the certificate") }
      }
    }
  }

  /// Keeps the trusted CAs in step with the servers' TLS files. A CA that came with the first certificate must not stay
  /// trusted after its removal, since it may have been compromised.
  private func followManualAuthorities() {
    guard confined.polling == nil, let next = settings.nextManualAuthorities else { return }
    confined.polling = Task { [weak self, loop] in
      while !Task.isCancelled {
        guard let authorities = await next(), !Task.isCancelled, let self else { continue }
        loop.execute { self.trust(authorities) }
      }
    }
  }

  private func trust(_ authorities: [String]) {
    guard case .active(var active) = confined.state, Set(authorities) != Set(active.certificate.manualAuthorities)
    else { return }
    active.certificate.manualAuthorities = authorities
    if use(active) {
      logger.info("\(settings.feature): the servers' CAs have changed", metadata: ["count": "\(authorities.count)"])
    }
  }

  /// Watches the CA roots. New roots are trusted immediately; a new active root requires a new certificate.
  private func follow() {
    guard case .active(let active) = confined.state else { return }
    confined.following?.cancel()
    followManualAuthorities()
    let index = max(active.certificate.rootsIndex, 1)
    confined.following = RepeatedQuery.roots(after: index, backend: backend, on: loop, token: settings.token) {
      [weak self] answer in
      guard let self, case .active(var active) = confined.state else { return }
      let before = active.certificate.roots
      active.certificate.rootsIndex = answer.index
      active.certificate.roots = answer.value
      if before.certificates != answer.value.certificates { _ = use(active) } else { confined.state = .active(active) }
      if before.activeID != answer.value.activeID { renew(in: .milliseconds(.random(in: 0...20_000))) }
    }
  }
}

/// A certificate issued to an agent, with the CAs that it needs.
package struct AgentCertificate: Sendable {
  package var issued: IssuedCertificate
  package var roots: CARoots
  package var rootsIndex: UInt64 = 0
  /// The CAs of the servers' own certificates, in PEM.
  package var manualAuthorities: [String]
  /// Whether server certificates are checked for the server's name.
  package var verifiesServerHostname: Bool

  package init(_ reply: AutoEncryptReply) {
    issued = reply.issuedCert
    roots = reply.connectCARoots.value
    rootsIndex = reply.connectCARoots.meta.index
    manualAuthorities = reply.manualCARoots
    verifiesServerHostname = reply.verifyServerHostname
  }

  /// Nil for a response without a certificate.
  package init?(_ response: AutoConfigResponse) {
    guard let certificate = response.certificate, !certificate.certPEM.isEmpty else { return nil }
    issued = certificate
    roots = response.caRoots
    manualAuthorities = response.extraCACertificates
    verifiesServerHostname = response.config.tls?.verifyServerHostname ?? false
  }
}

extension AutoConfigResponse {
  /// Replaces the certificate.
  package mutating func take(_ certificate: AgentCertificate, _ key: PrivateKey) {
    var issued = certificate.issued
    issued.privateKeyPEM = Secret(key.pem)
    self.certificate = issued
    caRoots = certificate.roots
    extraCACertificates = certificate.manualAuthorities
  }
}
