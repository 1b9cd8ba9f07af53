import Basics
import Logging
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulStore

/// One change of the roots or the configuration, made by the leader. The steps that primary and secondary datacenters share are
/// here.
struct AuthorityChange: Sendable {
  let settings: AuthoritySettings
  let providers: CAProviders
  let log: CALog
  let logger: Logger
  /// Names the outdated servers that keep a command out of the log.
  let obstacle: @Sendable (Command) -> String?

  var state: StateSnapshot { log.state }

  func provider(for configuration: CAConfiguration) throws -> any CAProvider {
    try providers.provider(for: configuration, log)
  }

  /// Fails before a provider creates anything that could not be stored.
  func requireSupport(for configuration: CAConfiguration) throws(ServerError) {
    var request = CARequest(.setConfiguration)
    request.config = configuration
    if let reason = obstacle(Command(request)) { throw .rejected(reason) }
  }

  /// Changes the configuration. If it is refused, the one in force goes on as it was.
  ///
  /// - Parameter prepare: has the new provider make what it needs, and returns the roots; nil if they stay.
  func replace(
    _ current: CAConfiguration, by wanted: CAConfiguration,
    prepare: (_ provider: any CAProvider, _ former: (any CAProvider)?) async throws -> [CARoot]?
  ) async throws {
    try requireSupport(for: wanted)
    let before = state
    // A configuration that no longer works must not keep the operator from replacing it.
    let former = try? provider(for: current)
    let provider = try providers.candidate(for: wanted, replacing: current, log)
    var new = wanted
    let roots: [CARoot]?
    do {
      roots = try await prepare(provider, former)
      if wanted.isExternal, let root = roots?.first(where: \.active) ?? before.activeCARoot {
        try await signTrial(provider, under: root, wanted)
      }
    } catch {
      providers.dropCandidate()
      await tidy { try await provider.abandon() }
      throw error
    }
    new.state = provider.state
    // After a failure nobody knows whether the command is in the log, so what was prepared stays.
    try await commit(roots, basedOn: before, configuration: new)
    await activate(provider, after: before)
    if let former, let root = before.activeCARoot { await tidy { try await former.retire(root, for: new) } }
    if new.provider != current.provider {
      logger.info("changed the CA provider", metadata: ["from": "\(current.provider)", "to": "\(new.provider)"])
    }
  }

  /// Shows that an external provider signs leaf certificates before the mesh depends on it. The key is discarded.
  private func signTrial(_ provider: any CAProvider, under root: CARoot, _ configuration: CAConfiguration) async throws
  {
    guard let chain = try await provider.signingChain(under: root) else { throw CAProviderError.lostKey }
    let trustDomain = "\(configuration.clusterID).consul"
    let request = try LeafSigningRequest(
      serverIn: providers.datacenter, trustDomain: trustDomain, domain: settings.domain,
      key: try PrivateKey.generate(.p256))
    let lifetime = try chain.leafLifetime(try configuration.options.leafLifetime, now: WallClock.now().unixSeconds)
    let order = LeafOrder(
      request: request, hosts: [], trustDomain: trustDomain, domain: settings.domain, lifetime: lifetime, isOwn: true)
    try order.check(try await provider.sign(order, with: chain), signedBy: chain)
  }

  /// Stores roots, a configuration, or both at once.
  func commit(_ roots: [CARoot]?, basedOn before: StateSnapshot, configuration: CAConfiguration?) async throws {
    guard let roots else {
      if let configuration { try await log.commit(.setConfiguration) { $0.config = configuration } }
      return
    }
    try await log.commit(configuration == nil ? .setRoots : .setRootsAndConfiguration) {
      $0.index = before.caRoots.index
      $0.roots = roots.map { Row($0) }
      $0.config = configuration
    }
  }

  /// Stops trusting all roots but the active one, although certificates that they signed may not have expired.
  func dropFormerRoots() async throws {
    let before = state
    guard let active = before.activeCARoot else { throw ServerError.authorityNotInitialized }
    guard before.caRoots.value.count > 1 else { return }
    try await commit([active], basedOn: before, configuration: nil)
    logger.info("stopped trusting the former roots of the certificate authority", metadata: ["active": "\(active.id)"])
  }

  /// Tells a provider that its change is committed.
  func activate(_ provider: any CAProvider, after before: StateSnapshot) async {
    guard let root = state.activeCARoot else { return }
    let former = before.activeCARoot.flatMap { try? SigningChain(recordedIn: $0) }
    await tidy { try await provider.activate(root, replacing: former?.certificate) }
  }

  /// Has a provider make a new intermediate under a root.
  ///
  /// - Parameter sign: turns a CSR in PEM into a certificate.
  func intermediate(
    of provider: any CAProvider, under root: CARoot, sign: (String) async throws -> SignedCertificate
  ) async throws -> SigningChain {
    let request = try await provider.requestIntermediate(under: root)
    let known = providers.unimported.flatMap { (try? root.check(intermediate: $0, for: request)) == nil ? nil : $0 }
    let certificate = if let known { known } else { try await sign(request) }
    try root.check(intermediate: certificate, for: request)
    providers.unimported = certificate
    try await provider.importIntermediate(certificate, under: root)
    providers.unimported = nil
    return try SigningChain(certificate, under: root)
  }

  /// Work whose failure does not undo the change.
  private func tidy(_ work: () async throws -> Void) async {
    do {
      try await work()
    } catch {
      logger.warning("failed to tidy up after a change of the CA", metadata: ["error": "\(error)"])
    }
  }
}
