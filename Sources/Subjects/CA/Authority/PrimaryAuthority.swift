import Basics
import Logging
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulStore

/// The changes that the leader of the primary datacenter makes: the first root, rotations, new intermediates, and pruning.
struct PrimaryAuthority: Sendable {
  let change: AuthorityChange

  private var state: StateSnapshot { change.state }
  private var logger: Logger { change.logger }

  func makeFirstRoot() async throws {
    let configuration = try await storeFirstConfiguration()
    try change.requireSupport(for: configuration)
    let before = state
    let provider = try change.provider(for: configuration)
    let roots = try await prepare(provider.makeRoot(), provider, configuration, replacing: nil)
    // The provider may have stored its state in the meantime.
    var stored = state.caConfiguration ?? configuration
    stored.state = provider.state
    try await change.commit(roots, basedOn: before, configuration: stored)
    await change.activate(provider, after: before)
    logger.info("initialized the certificate authority", metadata: ["provider": "\(configuration.provider)"])
  }

  /// Until there is a root, the server's files decide, so that a mistake in them can be corrected there.
  private func storeFirstConfiguration() async throws -> CAConfiguration {
    var wanted = change.settings.initialConfiguration
    if let stored = state.caConfiguration {
      guard stored.isExternal || wanted.isExternal, !stored.hasOptions(of: wanted) else { return stored }
      if !change.settings.hasClusterID { wanted.clusterID = stored.clusterID }
      if stored.provider == wanted.provider { wanted.state = stored.state }
    }
    try await change.log.commit(.setConfiguration) { $0.config = wanted }
    guard let stored = state.caConfiguration else { throw ServerError.noLeader }
    return stored
  }

  /// Setting the configuration in force again adopts the root that an external provider has now.
  func configure(_ new: CAConfiguration, replacing current: CAConfiguration) async throws {
    let active = state.activeCARoot
    if new.hasOptions(of: current), active != nil, !new.isExternal { return }
    try await change.replace(current, by: new) { provider, former in
      if active != nil, former?.canCrossSign == false, new.provider != current.provider, !new.forceWithoutCrossSigning {
        throw Self.crossSigningFailure("the provider \"\(current.provider)\" never does")
      }
      return try await prepare(provider.makeRoot(), provider, new, replacing: former)
    }
    if let active, let root = state.activeCARoot, root.id != active.id {
      logger.info("rotated the root of the certificate authority", metadata: ["id": "\(root.id)"])
    }
  }

  /// Replaces the root by one with a new key, and keeps the configuration.
  func replaceRoot() async throws {
    guard let current = state.caConfiguration, state.activeCARoot != nil else {
      throw ServerError.authorityNotInitialized
    }
    // The stored `ForceWithoutCrossSigning` was meant for an earlier change.
    var new = current
    new.forceWithoutCrossSigning = false
    try await change.replace(current, by: new) { provider, former in
      guard let builtIn = provider as? BuiltInProvider, try new.options.privateKey.isEmpty else {
        throw ServerError.invalid(
          "the CA configuration determines the root's key: change to another root with `consul connect ca set-config`, "
            + "and then run `consul connect ca rotate-root -finish`")
      }
      return try await prepare(builtIn.makeSuccessor(), provider, new, replacing: former)
    }
    logger.info("rotated the root of the certificate authority", metadata: ["id": "\(state.activeCARoot?.id ?? "")"])
  }

  /// The roots once the root in `pem` is active; nil if they stay as they are.
  private func prepare(
    _ pem: String, _ provider: any CAProvider, _ configuration: CAConfiguration, replacing former: (any CAProvider)?
  ) async throws -> [CARoot]? {
    let active = state.activeCARoot
    var root = try CARoot(pem: pem, clusterID: configuration.clusterID)
    if let active, try active.certificate.der == root.certificate.der {
      root = active
    } else if let active, !configuration.forceWithoutCrossSigning {
      root.intermediateCerts = [try await crossSign(root, with: active, former).pem]
    }
    if provider.usesIntermediate {
      root = root.signing(with: try await intermediate(of: provider, under: root))
    } else if try SigningChain(recordedIn: root).isIntermediate {
      root = root.signing(with: try SigningChain(try root.certificate, under: root))
    }
    return root == active ? nil : roots(activating: root)
  }

  /// A root that was rotated out may come back: Vault keeps its roots.
  private func roots(activating root: CARoot) -> [CARoot] {
    state.caRoots.value.map(\.value).filter { $0.id != root.id }.map { $0.retired(at: WallClock.now()) } + [root]
  }

  private func crossSign(
    _ new: CARoot, with old: CARoot, _ provider: (any CAProvider)?
  ) async throws -> SignedCertificate {
    guard let provider else { throw Self.crossSigningFailure("its configuration is unusable") }
    let certificate: SignedCertificate
    do {
      certificate = try await provider.crossSign(try new.certificate, with: old)
    } catch let error as CAProviderError {
      throw Self.crossSigningFailure("\(error)")
    }
    guard try certificate.isSigned(by: old.certificate), try certificate.publicKey == new.certificate.publicKey else {
      throw Self.crossSigningFailure("the provider no longer signs with it")
    }
    return certificate
  }

  private static func crossSigningFailure(_ reason: String) -> ServerError {
    .rejected(
      "the active root cannot cross-sign the new one: \(reason). With ForceWithoutCrossSigning the root changes anyway, "
        + "and connections may fail until all proxies have received it")
  }

  private func intermediate(of provider: any CAProvider, under root: CARoot) async throws -> SigningChain {
    try await change.intermediate(of: provider, under: root) { request in
      try await provider.sign(try IntermediateSigningRequest(pem: request), with: root)
    }
  }

  /// Replaces the intermediate, if the provider has one and half of its life is over, or has lost it.
  ///
  /// - Parameter chain: what the provider signs with now.
  func renew(_ chain: SigningChain?, of provider: any CAProvider) async throws {
    let before = state
    guard let root = before.activeCARoot else { return }
    guard provider.usesIntermediate else {
      if chain == nil { throw ServerError.unknownAuthorityKey }
      return
    }
    guard chain?.isDue(at: WallClock.now().unixSeconds, under: root) ?? true else { return }
    let new = root.signing(with: try await intermediate(of: provider, under: root))
    try await change.commit(roots(activating: new), basedOn: before, configuration: nil)
    await change.activate(provider, after: before)
    logger.info("renewed the intermediate certificate", metadata: ["key": "\(new.signingKeyID)"])
  }

  /// Removes roots that were rotated out so long ago that all their certificates have expired.
  func prune() async throws {
    let before = state
    let lifetime = (try? before.caConfiguration?.options)?.leafLifetime ?? .hours(72)
    let roots = before.caRoots.value.map(\.value)
    let remaining = roots.filter { $0.isNeeded(at: WallClock.now(), leafLifetime: lifetime) }
    if remaining.count < roots.count { try await change.commit(remaining, basedOn: before, configuration: nil) }
  }
}
