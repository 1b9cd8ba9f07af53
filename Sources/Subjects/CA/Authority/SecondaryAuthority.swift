import Basics
import Logging
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulStore

/// The changes that the leader of a secondary datacenter makes: it replicates the primary's roots, and has the primary sign the
/// intermediate certificate that signs this datacenter's leaf certificates.
///
/// While the primary is unreachable, the stored intermediate goes on signing.
struct SecondaryAuthority: Sendable {
  let change: AuthorityChange
  let link: PrimaryLink

  private var state: StateSnapshot { change.state }

  func follow(_ primary: CARoots) async throws {
    let active = try primary.activeRoot
    let before = state
    var configuration = Self.configuration(before.caConfiguration ?? change.settings.initialConfiguration, primary)
    let leafLifetime = try configuration.options.leafLifetime
    try change.requireSupport(for: configuration)
    let provider = try change.provider(for: configuration)

    var signing: SigningRoot?
    var refusal: (any Error)?
    var isNew = false
    do {
      let local = before.caRoots.value.first { $0.value.id == active.id }?.value
      signing = try await provider.signingChain(under: local ?? active).map { SigningRoot(root: active, chain: $0) }
      if signing?.chain.isDue(at: WallClock.now().unixSeconds, under: active) ?? true {
        signing = try await certified(provider, under: active)
        isNew = true
      }
    } catch {
      refusal = error
    }
    // The provider may have stored its state in the meantime.
    if let stored = state.caConfiguration { configuration = Self.configuration(stored, primary) }
    // A root is trusted immediately, even before this datacenter has an intermediate under it.
    if signing == nil, let old = before.activeCARoot {
      signing = SigningRoot(root: old, chain: try SigningChain(recordedIn: old))
      configuration = state.caConfiguration ?? configuration
    }
    if let signing {
      configuration.state = provider.state
      let roots = roots(primary, signing, leafLifetime: leafLifetime)
      let isSame = configuration == state.caConfiguration
      let differs = !isSame || roots != before.caRoots.value.map(\.value.withoutIndexes)
      if differs { try await change.commit(roots, basedOn: before, configuration: isSame ? nil : configuration) }
      if refusal == nil, differs || isNew { await change.activate(provider, after: before) }
    }
    if let refusal { throw refusal }
  }

  /// Makes sure that this datacenter signs under the primary's root, and that the primary trusts no other root.
  func followFinishedRotation() async throws {
    let primary = try await link.roots().value
    guard primary.roots.count == 1 else {
      throw ServerError.invalid("the primary datacenter still trusts former roots: finish the rotation there first")
    }
    try await follow(primary)
  }

  /// Changes this datacenter's provider or its options, with a new intermediate. The root stays that of the primary.
  func configure(_ new: CAConfiguration, replacing current: CAConfiguration) async throws {
    if new.hasOptions(of: current), state.activeCARoot != nil, !new.isExternal { return }
    let primary = try await link.roots().value
    let leafLifetime = try new.options.leafLifetime
    try await change.replace(current, by: Self.configuration(new, primary)) { provider, _ in
      roots(primary, try await certified(provider, under: try primary.activeRoot), leafLifetime: leafLifetime)
    }
  }

  /// The trust domain is that of the primary: `CLUSTER.consul`.
  private static func configuration(_ own: CAConfiguration, _ primary: CARoots) -> CAConfiguration {
    var configuration = own
    configuration.clusterID = String(primary.trustDomain.prefix { $0 != "." })
    return configuration
  }

  private func certified(_ provider: any CAProvider, under root: CARoot) async throws -> SigningRoot {
    let chain = try await change.intermediate(of: provider, under: root) { try await link.sign($0) }
    change.logger.info(
      "the primary datacenter signed a new intermediate certificate",
      metadata: ["primary": "\(link.name)", "root": "\(root.id)"])
    return SigningRoot(root: root, chain: chain)
  }

  private func roots(_ primary: CARoots, _ signing: SigningRoot, leafLifetime: GoDuration) -> [CARoot] {
    signing.roots(
      primary: primary.roots.map(\.value), local: state.caRoots.value.map(\.value), leafLifetime: leafLifetime,
      now: WallClock.now())
  }
}

/// A root of the primary datacenter with this datacenter's intermediate under it. Pure.
struct SigningRoot: Sendable {
  let root: CARoot
  let chain: SigningChain

  /// The trusted roots, sorted by id: the primary's, and old ones whose certificates may still be valid.
  func roots(primary: [CARoot], local: [CARoot], leafLifetime: GoDuration, now: Timestamp) -> [CARoot] {
    let known = Set(primary.map(\.id))
    let others = local.filter { !known.contains($0.id) }.map { $0.id == root.id ? $0 : $0.retired(at: now) }
    return (primary + others.filter { $0.isNeeded(at: now, leafLifetime: leafLifetime) }).map { other in
      var new = other.withoutIndexes
      new.active = other.id == root.id
      guard new.active else { return new }
      return new.signing(with: (try? SigningChain(chain.certificate, under: other)) ?? chain)
    }.sorted { $0.id < $1.id }
  }
}

extension CARoots {
  fileprivate var activeRoot: CARoot {
    get throws(ServerError) {
      guard let active = roots.first(where: { $0.value.active })?.value else {
        throw .rejected("the primary datacenter has no root certificate yet")
      }
      return active
    }
  }
}

extension CARoot {
  fileprivate var withoutIndexes: CARoot {
    var root = self
    root.createIndex = 0
    root.modifyIndex = 0
    return root
  }
}
