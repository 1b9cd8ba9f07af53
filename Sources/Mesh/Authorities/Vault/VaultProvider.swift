import Model
import ProconsulCA
import ProconsulCertificates
import ProconsulMeshRules
import Synchronization

/// The provider `vault`: the root is in one PKI secrets engine, and each datacenter's intermediate in another.
final class VaultProvider: CAProvider {
  private struct State {
    /// The intermediate in force.
    var issuer: IntermediateMount.Issuer?
    var hasRole = false
    /// A key without a certificate. It is offered again, so that retries do not fill the mount with keys.
    var pending: (request: String, keyID: String)?
    /// An intermediate that is not committed yet.
    var imported: IntermediateMount.Issuer?
    var hasMounted = false
  }

  private let options: VaultOptions
  private let context: CAProviderContext
  private let session: VaultSession
  private let roots: RootMount
  private let intermediates: IntermediateMount
  private let memory = Mutex(State())

  init(_ options: VaultOptions, _ context: CAProviderContext, session: VaultSession) {
    self.options = options
    self.context = context
    self.session = session
    roots = RootMount(mount: options.root, session: session)
    intermediates = IntermediateMount(mount: options.intermediate, session: session)
  }

  var usesIntermediate: Bool { true }
  var canCrossSign: Bool { true }
  var state: StringMap { StringMap() }

  /// The name and the key of a new CA.
  private var newAuthority: Dynamic {
    [
      "common_name": .string(context.commonName(provider: "vault")), "exclude_cn_from_sans": true,
      "uri_sans": .string("spiffe://\(context.trustDomain)"), "key_type": .string(context.options.keyType),
      "key_bits": .int(Int64(context.options.keyBits)),
    ]
  }

  // MARK: Changes

  func makeRoot() async throws -> String {
    // Vault shows roots to everybody, so this is where a bad token is noticed before anything else happens.
    _ = try await session.maintain()
    return try await roots.ensure(newAuthority, lifetime: context.options.rootLifetime)
  }

  func requestIntermediate(under root: CARoot) async throws -> String {
    if try await intermediates.ensure(lifetime: context.options.intermediateLifetime) {
      memory.withLock { $0 = State(hasMounted: true) }
    }
    try await writeRole()
    if let pending = memory.withLock({ $0.pending }) { return pending.request }
    let pending = try await intermediates.generate(newAuthority)
    memory.withLock { $0.pending = pending }
    return pending.request
  }

  func importIntermediate(_ certificate: SignedCertificate, under root: CARoot) async throws {
    try await intermediates.add(certificate)
    let issuer = try await intermediates.find(certificate)
    memory.withLock { state in
      state.pending = nil
      state.imported = issuer
    }
    guard issuer == nil else { return }
    throw CAProviderError(
      .other, "Vault has lost the key of the new intermediate",
      remedy: "make sure that nothing else changes \(options.intermediate.path)")
  }

  func activate(_ root: CARoot, replacing former: SignedCertificate?) async throws {
    let imported = memory.withLock { state in
      defer { state.imported = nil }
      state.hasMounted = false
      return state.imported
    }
    guard let imported, imported.certificate.der == (try SigningChain(recordedIn: root)).certificate.der else { return }
    try await intermediates.makeDefault(imported)
    if let former, let old = try await intermediates.find(former), old.keyID != imported.keyID {
      try await intermediates.delete(old)
    }
    try await intermediates.tune(lifetime: context.options.intermediateLifetime)
  }

  func retire(_ root: CARoot, for successor: CAConfiguration) async throws {
    if successor.provider == context.configuration.provider {
      let next = try VaultOptions(successor.config, isPrimary: context.isPrimary)
      // Another address or namespace may be another way to the same mount.
      if [next.intermediate.path, next.root.path].contains(options.intermediate.path) { return }
    }
    try await intermediates.unmount()
  }

  func abandon() async throws {
    let prepared = memory.withLock { state in
      defer { state = State() }
      return state
    }
    if prepared.hasMounted { return try await intermediates.unmount() }
    if let issuer = prepared.imported { try await intermediates.delete(issuer) }
    if let pending = prepared.pending { try await intermediates.delete(key: pending.keyID) }
  }

  func maintain(root: CARoot?) async throws -> CAUpkeep {
    var upkeep = try await session.maintain()
    if let root, try await !holds(root) { upkeep.warning = replacedRoot }
    return upkeep
  }

  private func holds(_ root: CARoot) async throws -> Bool { try await roots.certificate()?.der == root.certificate.der }

  private var replacedRoot: CAProviderError {
    CAProviderError(
      .other, "\(options.root.path) in Vault no longer has the mesh's root, so no intermediate can be renewed",
      remedy: "restore it, or change to a new root by setting the configuration again with ForceWithoutCrossSigning")
  }

  private func writeRole() async throws {
    try await intermediates.writeRole()
    memory.withLock { $0.hasRole = true }
  }

  // MARK: Signing

  func signingChain(under root: CARoot) async throws -> SigningChain? {
    let chain = try SigningChain(recordedIn: root)
    guard chain.isIntermediate, try await find(chain.certificate) != nil else { return nil }
    return chain
  }

  private func find(_ certificate: SignedCertificate) async throws -> IntermediateMount.Issuer? {
    let issuer = try await intermediates.find(certificate, known: known(certificate))
    if let issuer { memory.withLock { $0.issuer = issuer } }
    return issuer
  }

  private func known(_ certificate: SignedCertificate) -> IntermediateMount.Issuer? {
    memory.withLock { $0.issuer?.certificate.der == certificate.der ? $0.issuer : nil }
  }

  func sign(_ order: LeafOrder, with chain: SigningChain) async throws -> SignedCertificate {
    var issuer = known(chain.certificate)
    if issuer == nil { issuer = try await find(chain.certificate) }
    guard let issuer else { throw CAProviderError.lostKey }
    // A mount that Consul has prepared does not have the role yet.
    if !memory.withLock({ $0.hasRole }) { try await writeRole() }
    do {
      return try await intermediates.sign(order, by: issuer)
    } catch let error as CAProviderError where error.kind == .other {
      // Somebody may have deleted or changed it.
      memory.withLock { $0.hasRole = false }
      throw error
    }
  }

  func sign(_ request: IntermediateSigningRequest, with root: CARoot) async throws -> SignedCertificate {
    guard try await holds(root) else { throw replacedRoot }
    return try await roots.sign(
      request.request, lifetime: context.options.intermediateLifetime, under: root.certificate)
  }

  func crossSign(_ new: SignedCertificate, with root: CARoot) async throws -> SignedCertificate {
    guard try await holds(root) else { throw replacedRoot }
    return try await roots.crossSign(new)
  }
}
