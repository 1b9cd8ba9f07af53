import Basics
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import Synchronization

/// Has the provider in force sign leaf certificates, within the configured limits.
final class LeafSigner: Sendable {
  private struct State {
    var material: SigningMaterial?
    var limit: SigningLimit?
  }

  private let providers: CAProviders
  private let datacenter: String
  private let domain: String
  private let gatewayHosts: AuthoritySettings.GatewayHosts
  private let state = Mutex(State())

  init(_ providers: CAProviders, datacenter: String, settings: AuthoritySettings) {
    self.providers = providers
    self.datacenter = datacenter
    domain = settings.domain
    gatewayHosts = settings.gatewayHosts
  }

  func sign(_ request: LeafSigningRequest, _ log: CALog) async throws -> IssuedCertificate {
    let material = try await material(log)
    try request.check(trustDomain: material.trustDomain, datacenter: datacenter, domain: domain)
    guard state.withLock({ $0.limit?.acquire(now: MonotonicClock.now()) ?? true }) else {
      throw ServerError.signingLimit
    }
    defer { state.withLock { $0.limit?.release() } }
    var issued = try await issue(request, material, log, isOwn: false)
    if case .number(let index) = try await log.commit(Command(CALeafRequest(datacenter: datacenter))) {
      issued.createIndex = index
      issued.modifyIndex = index
    }
    return issued
  }

  /// A certificate and its key for this server.
  func certifyServer(_ log: CALog) async throws -> IssuedCertificate {
    let material = try await material(log)
    let key = try PrivateKey.generate(.p256)
    let request = try LeafSigningRequest(
      serverIn: datacenter, trustDomain: material.trustDomain, domain: domain, key: key)
    var issued = try await issue(request, material, log, isOwn: true)
    issued.privateKeyPEM = Secret(key.pem)
    return issued
  }

  private func issue(
    _ request: LeafSigningRequest, _ material: SigningMaterial, _ log: CALog, isOwn: Bool
  ) async throws -> IssuedCertificate {
    do {
      return try await issueOnce(request, material, log.state, isOwn: isOwn)
    } catch  where material.version != SigningMaterial.version(of: log.state) {
      // The key was replaced, and then deleted, while the request was on its way.
      let new = try await self.material(log)
      guard new.trustDomain == material.trustDomain else { throw error }
      return try await issueOnce(request, new, log.state, isOwn: isOwn)
    }
  }

  private func issueOnce(
    _ request: LeafSigningRequest, _ material: SigningMaterial, _ state: StateSnapshot, isOwn: Bool
  ) async throws -> IssuedCertificate {
    let order = LeafOrder(
      request: request, hosts: hosts(of: request.identity, in: state), trustDomain: material.trustDomain,
      domain: domain,
      lifetime: try material.chain.leafLifetime(material.options.leafLifetime, now: WallClock.now().unixSeconds),
      isOwn: isOwn)
    let leaf = try await material.provider.sign(order, with: material.chain)
    if material.isExternal { try order.check(leaf, signedBy: material.chain) }
    return request.issuedCertificate(leaf, chain: material.chain.pems, trustDomain: material.trustDomain)
  }

  /// The DNS names by which external clients reach a service: the hosts of an ingress or API gateway.
  private func hosts(of identity: SPIFFEIdentity, in state: StateSnapshot) -> [String] {
    identity.service.map { gatewayHosts($0.name, state.in($0.scope)) } ?? []
  }

  private func material(_ log: CALog) async throws -> SigningMaterial {
    let current = log.state
    guard let root = current.activeCARoot, let configuration = current.caConfiguration else {
      throw ServerError.authorityNotInitialized
    }
    let version = SigningMaterial.version(of: current)
    if let known = state.withLock({ $0.material }), known.version == version { return known }
    let provider = try providers.provider(for: configuration, log)
    guard let chain = try await provider.signingChain(under: root) else {
      throw configuration.isExternal ? CAProviderError.lostKey : ServerError.unknownAuthorityKey
    }
    let options = try configuration.options
    let material = SigningMaterial(
      version: version, provider: provider, isExternal: configuration.isExternal, chain: chain, options: options,
      trustDomain: "\(configuration.clusterID).consul")
    state.withLock { state in
      state.material = material
      if state.limit?.options != options { state.limit = SigningLimit(options) }
    }
    return material
  }
}

/// The provider and settings for signing.
private struct SigningMaterial: Sendable {
  var version: [UInt64]
  var provider: any CAProvider
  var isExternal: Bool
  var chain: SigningChain
  var options: ProviderOptions
  var trustDomain: String

  /// The generation of the state and the indexes of the roots and the configuration. The indexes alone do not identify a CA:
  /// all new clusters create theirs at the same indexes.
  static func version(of state: StateSnapshot) -> [UInt64] {
    [state.generation, state.caRoots.index, state.caConfiguration?.modifyIndex ?? 0]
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
