import Basics
import Dispatch
import Logging
import Model
import NIOCore
import ProconsulCertificates
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import Synchronization

/// The leader's part of the cluster's CA: creates the first root, rotates it when the configuration requires it, prunes
/// expired roots, and signs certificates. In a secondary datacenter it only signs; `SecondaryAuthority` does the rest.
///
/// Root changes run one at a time on their own queue, since each takes several commands. Signing does not wait for them.
package final class CAManager: CertificateSigner {
  typealias Propose = @Sendable (Command, @escaping @Sendable (Result<CommandResult, ServerError>) -> Void) -> Void

  /// How often roots are pruned, and the delay after a failed initialization.
  private static let pruneInterval = TimeAmount.minutes(10)
  private static let retryInterval = TimeAmount.seconds(1)

  private struct State {
    var isLeading = false
    var task: Scheduled<Void>?
    var signing: SigningMaterial?
    var limit: SigningLimit?
    /// The generation of the state when the current change of the roots began.
    var generation: UInt64 = 0
  }

  let settings: AuthoritySettings
  let datacenter: String
  package var isPrimary: Bool { settings.isPrimary }
  private let store: StateStore
  private let loop: any EventLoop
  private let logger: Logger
  private let propose: Propose
  private let changes = DispatchQueue(label: "certificate-authority")
  /// An RSA signature takes milliseconds of CPU time, too long for an event loop.
  private let signatures = DispatchQueue(label: "certificate-signatures", attributes: .concurrent)
  private let state = Mutex(State())

  init(
    _ settings: AuthoritySettings, datacenter: String, store: StateStore, loop: any EventLoop, logger: Logger,
    propose: @escaping Propose
  ) {
    self.settings = settings
    self.datacenter = datacenter
    self.store = store
    self.loop = loop
    self.logger = logger
    self.propose = propose
  }

  func startLeading() {
    state.withLock { $0.isLeading = true }
    guard settings.isPrimary else { return }
    change { self.ensureRoot() }
  }

  func stopLeading() {
    state.withLock {
      $0.isLeading = false
      $0.task?.cancel()
      $0.task = nil
    }
  }

  private var isLeading: Bool { state.withLock { $0.isLeading } }

  /// Runs a change of the roots after the earlier ones.
  private func change(_ body: @escaping @Sendable () -> Void) {
    changes.async { [self] in
      state.withLock { $0.generation = store.current.generation }
      body()
    }
  }

  private func schedule(in delay: TimeAmount) {
    state.withLock { state in
      guard state.isLeading else { return }
      state.task?.cancel()
      state.task = loop.scheduleTask(in: delay) { [weak self] in
        guard let self else { return }
        change { self.ensureRoot() }
      }
    }
  }

  /// Creates the active root if there is none, and prunes expired roots.
  private func ensureRoot() {
    guard isLeading else { return }
    do throws(ServerError) {
      if store.current.activeCARoot == nil { try makeFirstRoot() } else { try prune() }
      schedule(in: Self.pruneInterval)
    } catch {
      guard isLeading else { return }
      logger.error("failed to initialize the certificate authority", metadata: ["error": "\(error)"])
      schedule(in: Self.retryInterval)
    }
  }

  private func makeFirstRoot() throws(ServerError) {
    if store.current.caConfiguration == nil {
      var request = CARequest(.setConfiguration)
      request.config = settings.initialConfiguration
      _ = try commit(request)
    }
    guard let configuration = store.current.caConfiguration else { throw .noLeader }
    try configuration.requireBuiltInProvider()
    try install(configuration, options: try ProviderOptions(configuration.config))
    logger.info("initialized the certificate authority", metadata: ["provider": "consul"])
  }

  // MARK: Configuration

  /// Changes the configuration. `completion` runs on a queue of the CA.
  package func configure(
    _ new: CAConfiguration, _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    change {
      do throws(ServerError) {
        try self.configureNow(new)
        completion(.success(()))
      } catch {
        completion(.failure(error))
      }
    }
  }

  private func configureNow(_ wanted: CAConfiguration) throws(ServerError) {
    try wanted.requireBuiltInProvider()
    let options = try ProviderOptions(wanted.config)
    guard let current = store.current.caConfiguration, let active = store.current.activeCARoot else {
      throw .rejected("CA is not initialized yet")
    }
    if wanted.provider == current.provider, wanted.config == current.config { return }
    var new = wanted
    new.clusterID = current.clusterID
    new.modifyIndex = current.modifyIndex
    let before = (try? ProviderOptions(current.config))?.providerID
    let stored = (try? store.current.storedAuthority(under: active))?.id
    if options.providerID == before, stored != nil {
      var request = CARequest(.setConfiguration)
      request.config = new
      guard try commit(request) == .bool(true) else { throw Self.conflict }
      return
    }
    try install(new, options: options, replacing: active, providerID: stored ?? before)
  }

  private static let conflict = ServerError.rejected("the CA was changed concurrently: try again")

  /// Creates a root for a configuration and activates both.
  private func install(
    _ configuration: CAConfiguration, options: ProviderOptions, replacing old: CARoot? = nil,
    providerID oldID: String? = nil
  ) throws(ServerError) {
    var stored = CAProviderState()
    stored.id = options.providerID
    // Serial numbers start above the index of this command.
    if store.current.caProviderState(stored.id) == nil { try save(stored) }
    let builder = RootCertificateBuilder(clusterID: configuration.clusterID, options: options)
    let authority = try builder.make(serial: try nextSerial(), now: WallClock.now().unixSeconds)
    stored.privateKey = Secret(authority.key.pem)
    stored.rootCert = authority.certificate.pem
    try save(stored)
    var crossSigned: [SignedCertificate] = []
    if old != nil, !configuration.forceWithoutCrossSigning {
      let signing = try signingMaterial()
      crossSigned.append(
        try builder.crossSign(
          authority.certificate, by: signing.authority, serial: try nextSerial(), now: WallClock.now().unixSeconds))
    }
    var request = CARequest(.setRootsAndConfiguration)
    let roots = store.current.caRoots
    request.index = roots.index
    request.config = configuration
    request.roots = retired(roots.value) + [Row(builder.record(authority, intermediates: crossSigned))]
    guard try commit(request) == .bool(true) else { throw Self.conflict }
    if let oldID, oldID != stored.id {
      var request = CARequest(.deleteProviderState)
      request.providerState = CAProviderState()
      request.providerState?.id = oldID
      _ = try commit(request)
    }
    if old != nil { logger.info("rotated the root of the certificate authority", metadata: ["id": "\(stored.id)"]) }
  }

  private func save(_ stored: CAProviderState) throws(ServerError) {
    var request = CARequest(.setProviderState)
    request.providerState = stored
    _ = try commit(request)
  }

  private func retired(_ roots: [Row<CARoot>]) -> [Row<CARoot>] {
    roots.map { Row($0.value.retired(at: WallClock.now())) }
  }

  /// Removes roots that were rotated out so long ago that all their certificates have expired.
  private func prune() throws(ServerError) {
    guard let configuration = store.current.caConfiguration else { return }
    let lifetime = (try? ProviderOptions(configuration.config))?.leafLifetime ?? .hours(72)
    let roots = store.current.caRoots
    let now = WallClock.now()
    let remaining = roots.value.filter { $0.value.isNeeded(at: now, leafLifetime: lifetime) }
    guard remaining.count < roots.value.count else { return }
    var request = CARequest(.setRoots)
    request.index = roots.index
    request.roots = remaining
    _ = try commit(request)
  }

  // MARK: Commands

  private func nextSerial() throws(ServerError) -> UInt64 {
    guard case .number(let serial) = try commit(CARequest(.incrementSerial)) else {
      throw .rejected("no serial number could be allocated: try again")
    }
    return serial
  }

  /// Commits a CA command and waits for it. Only for the queue of root changes.
  private func commit(_ request: CARequest) throws(ServerError) -> CommandResult {
    // The rest of a change would overwrite the configuration or the key of a restored authority.
    guard state.withLock({ $0.generation }) == store.current.generation else {
      throw .rejected("the state was restored from a snapshot in the meantime")
    }
    let outcome = Mutex<Result<CommandResult, ServerError>>(.failure(.shuttingDown))
    let done = DispatchSemaphore(value: 0)
    propose(Command(request)) { result in
      outcome.withLock { $0 = result }
      done.signal()
    }
    done.wait()
    let result = try outcome.withLock { $0 }.get()
    if case .failed(let text) = result { throw .rejected(text) }
    return result
  }

  // MARK: Signing

  /// The active root, with the key that signs below it.
  private func signingMaterial() throws(ServerError) -> SigningMaterial {
    let current = store.current
    guard let root = current.activeCARoot, let configuration = current.caConfiguration else {
      throw .rejected("CA is not initialized yet")
    }
    let version = [current.generation, current.caRoots.index, configuration.modifyIndex]
    if let known = state.withLock({ $0.signing }), known.version == version { return known }
    let options = try ProviderOptions(configuration.config)
    let stored: StoredAuthority?
    do throws(CertificatesError) {
      stored = try current.storedAuthority(under: root)
    } catch {
      throw .rejected("the certificate authority cannot be used: \(error)")
    }
    guard let stored else { throw .rejected("the certificate authority's key is not known") }
    let material = SigningMaterial(
      version: version, authority: stored.authority, options: options,
      trustDomain: "\(configuration.clusterID).consul", chain: stored.chain(under: root),
      end: stored.isIntermediate ? stored.authority.certificate.notAfter : nil)
    state.withLock { state in
      state.signing = material
      if state.limit?.options != options { state.limit = SigningLimit(options) }
    }
    return material
  }

  /// Signs a leaf certificate. `completion` runs on any thread.
  package func sign(
    _ request: LeafSigningRequest, _ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void
  ) {
    let material: SigningMaterial
    let lifetime: GoDuration
    do throws(ServerError) {
      material = try signingMaterial()
      lifetime = try material.leafLifetime(now: WallClock.now().unixSeconds)
      try request.check(trustDomain: material.trustDomain, datacenter: datacenter, domain: settings.domain)
    } catch {
      return completion(.failure(error))
    }
    guard state.withLock({ $0.limit?.acquire(now: MonotonicClock.now()) ?? true }) else {
      return completion(.failure(.signingLimit))
    }
    let completion: @Sendable (Result<IssuedCertificate, ServerError>) -> Void = { [self] result in
      state.withLock { $0.limit?.release() }
      completion(result)
    }
    propose(Command(CARequest(.incrementSerial))) { [self] result in
      switch result {
      case .failure(let error): completion(.failure(error))
      case .success(.number(let serial)):
        signatures.async { self.finish(request, material, lifetime, serial: serial, completion) }
      case .success: completion(.failure(.rejected("no serial number could be allocated: try again")))
      }
    }
  }

  /// Signs a certificate for this server itself. The key is in the replicated state, so this needs neither a leader nor a log
  /// entry. `completion` runs on a queue of the CA.
  package func certifyServer(_ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void) {
    signatures.async {
      completion(Result { () throws(ServerError) in try self.certifyServerNow() })
    }
  }

  private func certifyServerNow() throws(ServerError) -> IssuedCertificate {
    let material = try signingMaterial()
    let now = WallClock.now().unixSeconds
    let lifetime = try material.leafLifetime(now: now)
    do throws(CertificatesError) {
      let key = try PrivateKey.generate(.p256)
      let request = try LeafSigningRequest(
        serverIn: datacenter, trustDomain: material.trustDomain, domain: settings.domain, key: key)
      // Cannot collide with the serial numbers from the log, which are far smaller.
      let certificate = try request.sign(
        material.authority, trustDomain: material.trustDomain, lifetime: lifetime,
        serial: .random(in: (1 << 62)...(.max >> 1)), now: now)
      var issued = request.issuedCertificate(certificate, chain: material.chain, trustDomain: material.trustDomain)
      issued.privateKeyPEM = Secret(key.pem)
      return issued
    } catch {
      throw .rejected("\(error)")
    }
  }

  /// Signs the intermediate CA of another datacenter. `completion` runs on a queue of the CA.
  package func certify(
    _ request: IntermediateSigningRequest, _ completion: @escaping @Sendable (Result<String, ServerError>) -> Void
  ) {
    change {
      completion(Result { () throws(ServerError) in try self.certifyNow(request) })
    }
  }

  private func certifyNow(_ request: IntermediateSigningRequest) throws(ServerError) -> String {
    let material = try signingMaterial()
    try request.check(trustDomain: material.trustDomain)
    let serial = try nextSerial()
    do throws(CertificatesError) {
      return try request.sign(
        material.authority, trustDomain: material.trustDomain, lifetime: material.options.intermediateLifetime,
        serial: serial, now: WallClock.now().unixSeconds
      ).pem
    } catch {
      throw .rejected("\(error)")
    }
  }

  /// The DNS names by which external clients reach a service: the hosts of an ingress or API gateway.
  private func hosts(of identity: SPIFFEIdentity) -> [String] {
    guard case .service(_, _, let name) = identity.kind else { return [] }
    return store.current.dnsNames(ofGateway: name, datacenter: datacenter, domain: settings.domain)
  }

  private func finish(
    _ request: LeafSigningRequest, _ material: SigningMaterial, _ lifetime: GoDuration, serial: UInt64,
    _ completion: @escaping @Sendable (Result<IssuedCertificate, ServerError>) -> Void
  ) {
    let issued: IssuedCertificate
    do throws(CertificatesError) {
      let certificate = try request.sign(
        material.authority, hosts: hosts(of: request.identity), trustDomain: material.trustDomain, lifetime: lifetime,
        serial: serial, now: WallClock.now().unixSeconds)
      issued = request.issuedCertificate(certificate, chain: material.chain, trustDomain: material.trustDomain)
    } catch {
      return completion(.failure(.rejected("\(error)")))
    }
    propose(Command(CALeafRequest(datacenter: datacenter))) { result in
      completion(
        result.map { applied in
          var issued = issued
          if case .number(let index) = applied {
            issued.createIndex = index
            issued.modifyIndex = index
          }
          return issued
        })
    }
  }
}

/// The key and settings for signing.
private struct SigningMaterial: Sendable {
  /// The generation of the state and the indexes of the roots and the configuration. The indexes alone do not identify a CA:
  /// all new clusters create theirs at the same indexes.
  var version: [UInt64]
  var authority: CertificateAuthority
  var options: ProviderOptions
  var trustDomain: String
  /// PEM certificates that follow a leaf certificate.
  var chain: [String]
  /// When the intermediate certificate that signs expires, in seconds since 1970; nil for a root.
  var end: Int64?

  /// The lifetime of a leaf certificate signed now, capped at the expiry of the intermediate certificate.
  func leafLifetime(now: Int64) throws(ServerError) -> GoDuration {
    guard let end else { return options.leafLifetime }
    guard end > now else {
      throw .rejected(
        "this datacenter's intermediate certificate has expired: check the connection to the primary")
    }
    return min(options.leafLifetime, .seconds(Int(end - now)))
  }
}

/// Limits signing, so that the renewals of all agents after a root rotation do not overload the leader.
private struct SigningLimit: Sendable {
  let options: ProviderOptions
  private var bucket: TokenBucket
  private var underWay = 0

  init(_ options: ProviderOptions) {
    self.options = options
    bucket = TokenBucket(rate: options.requestsPerSecond, burst: nil, now: MonotonicClock.now())
  }

  mutating func acquire(now: UInt64) -> Bool {
    if options.requestsAtATime > 0 {
      guard underWay < options.requestsAtATime else { return false }
    } else if options.requestsPerSecond > 0, !bucket.take(now: now) {
      return false
    }
    underWay += 1
    return true
  }

  mutating func release() { underWay = max(underWay - 1, 0) }
}
