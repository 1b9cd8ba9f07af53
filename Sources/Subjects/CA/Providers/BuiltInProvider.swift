import Basics
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulMeshRules
import ProconsulStore
import Synchronization

/// The provider `consul`, which keeps its keys in the replicated state and takes serial numbers from the Raft log.
final class BuiltInProvider: CAProvider {
  private struct State {
    /// The id of a provider state whose key is not in use yet.
    var prepared: String?
    /// The key of the last CSR.
    var pendingKey: PrivateKey?
    /// From the last `signingChain`.
    var signing: CertificateAuthority?
  }

  private let context: CAProviderContext
  private let log: CALog
  private let memory = Mutex(State())

  init(_ context: CAProviderContext, log: CALog) {
    self.context = context
    self.log = log
  }

  var usesIntermediate: Bool { false }
  var canCrossSign: Bool { true }
  /// It has none of its own, and stores what it is given.
  var state: StringMap { replacesExternal ? StringMap() : context.configuration.state }

  private var replacesExternal: Bool { context.former?.isExternal ?? false }
  private var now: Int64 { WallClock.now().unixSeconds }

  private var builder: RootCertificateBuilder {
    RootCertificateBuilder(clusterID: context.configuration.clusterID, options: context.options)
  }

  // MARK: Changes

  func makeRoot() async throws -> String {
    if let unchanged { return unchanged.rootCert }
    return try await makeRoot(storedAs: context.options.providerID)
  }

  /// A new root for the same options. It gets their id only once it is active, since the present key has that id.
  func makeSuccessor() async throws -> String { try await makeRoot(storedAs: Identifier.random()) }

  private func makeRoot(storedAs id: String) async throws -> String {
    var stored = CAProviderState()
    stored.id = id
    // Serial numbers start above the index of this command.
    if log.state.caProviderState(stored.id) == nil { try await save(stored) }
    let serial = try await log.nextSerial()
    let authority = try await offloaded { [self] in try builder.make(serial: serial, now: now) }
    stored.privateKey = Secret(authority.key.pem)
    stored.rootCert = authority.certificate.pem
    try await save(stored)
    memory.withLock { $0.prepared = stored.id }
    return authority.certificate.pem
  }

  /// The active root, if the options that determine it stay the same.
  private var unchanged: CARoot? {
    guard let former = context.former, !former.isExternal, let active = log.state.activeCARoot,
      (try? ProviderOptions(former.config))?.providerID == context.options.providerID,
      (try? log.state.storedAuthority(under: active)) != nil
    else { return nil }
    return active
  }

  func requestIntermediate(under root: CARoot) async throws -> String {
    let key = try await offloaded { [self] in try PrivateKey.generate(context.options.keyKind ?? .p256) }
    memory.withLock { $0.pendingKey = key }
    let names = AlternativeNames(uris: [SPIFFEIdentity(trustDomain: context.trustDomain, .authority).uri])
    return try SigningRequest(subject: SubjectName([]), names: names, key: key, isAuthority: true).pem
  }

  func importIntermediate(_ certificate: SignedCertificate, under root: CARoot) async throws {
    guard let key = memory.withLock({ $0.pendingKey }) else { throw CertificatesError.keyMismatch }
    var stored = CAProviderState()
    // A separate id, so that the current key stays in use until the roots refer to the new one.
    stored.id = HexadecimalPairs.text(certificate.keyIdentifier)
    stored.privateKey = Secret(key.pem)
    stored.rootCert = root.rootCert
    stored.intermediateCert = certificate.pem
    try await save(stored)
    memory.withLock { $0.prepared = stored.id }
  }

  func activate(_ root: CARoot, replacing former: SignedCertificate?) async throws {
    let prepared = memory.withLock { $0.prepared.take() }
    if context.isPrimary { return try await storeUnderOwnID(prepared) }
    guard let used = try log.state.storedAuthority(under: root) else { return }
    for old in log.state.caProviderStates where old.id != used.id { try await delete(old.id) }
  }

  /// Moves a successor's key to the id of the options, where Consul looks for it. This erases the former key.
  private func storeUnderOwnID(_ id: String?) async throws {
    guard let id, id != context.options.providerID, var stored = log.state.caProviderState(id) else { return }
    stored.id = context.options.providerID
    try await save(stored)
    try await delete(id)
  }

  func retire(_ root: CARoot, for successor: CAConfiguration) async throws {
    let states = log.state.caProviderStates
    if successor.isExternal {
      for old in states { try await delete(old.id) }
    } else if context.isPrimary, log.state.activeCARoot?.id != root.id {
      let kept = try ProviderOptions(successor.config).providerID
      let own = [try log.state.storedAuthority(under: root)?.id, context.options.providerID]
      for old in states where old.id != kept && (own.contains(old.id) || old.rootCert == root.rootCert) {
        try await delete(old.id)
      }
    }
  }

  func abandon() async throws {
    guard let id = memory.withLock({ $0.prepared }) else { return }
    try await delete(id)
  }

  func maintain(root: CARoot?) -> CAUpkeep { CAUpkeep() }

  private func save(_ stored: CAProviderState) async throws {
    try await log.commit(.setProviderState) { $0.providerState = stored }
  }

  private func delete(_ id: String) async throws {
    var stored = CAProviderState()
    stored.id = id
    try await log.commit(.deleteProviderState) { $0.providerState = stored }
  }

  // MARK: Signing

  func signingChain(under root: CARoot) throws -> SigningChain? {
    guard let stored = try log.state.storedAuthority(under: root) else { return nil }
    memory.withLock { $0.signing = stored.authority }
    return try SigningChain(stored.authority.certificate, under: root)
  }

  func sign(_ order: LeafOrder, with chain: SigningChain) async throws -> SignedCertificate {
    let authority = try authority(of: chain.certificate)
    // A server's own serial number cannot collide with those from the log, which are far smaller.
    let serial = order.isOwn ? UInt64.random(in: (1 << 62)...(.max >> 1)) : try await log.nextSerial()
    return try await offloaded { [self] in
      try order.request.sign(
        authority, hosts: order.hosts, trustDomain: order.trustDomain, lifetime: order.lifetime, serial: serial,
        now: now)
    }
  }

  func sign(_ request: IntermediateSigningRequest, with root: CARoot) async throws -> SignedCertificate {
    let authority = try authority(of: try root.certificate)
    let serial = try await log.nextSerial()
    return try request.sign(
      authority, trustDomain: context.trustDomain, lifetime: context.options.intermediateLifetime, serial: serial,
      now: now)
  }

  func crossSign(_ new: SignedCertificate, with root: CARoot) async throws -> SignedCertificate {
    let authority = try authority(of: try root.certificate)
    return try builder.crossSign(new, by: authority, serial: try await log.nextSerial(), now: now)
  }

  private func authority(of certificate: SignedCertificate) throws -> CertificateAuthority {
    if let known = memory.withLock({ $0.signing }), known.certificate.der == certificate.der { return known }
    for stored in log.state.caProviderStates {
      guard let key = try? PrivateKey(pem: stored.privateKey.revealed) else { continue }
      if let authority = try? CertificateAuthority(certificate, key: key) { return authority }
    }
    throw ServerError.unknownAuthorityKey
  }
}

extension ServerError {
  static let unknownAuthorityKey = ServerError.rejected("the certificate authority's key is not known")
}
