import Basics
import Logging
import Model
import NIOCore
import ProconsulCertificates
import ProconsulKernel
import ProconsulStore

/// The CA of a secondary datacenter, run by its leader: replicates the primary's roots, and has the primary sign the
/// intermediate certificate that signs this datacenter's leaf certificates.
///
/// While the primary is unreachable, `CAManager` continues to sign with the stored intermediate.
final class SecondaryAuthority: Sendable {
  private let settings: AuthoritySettings
  private let secondary: SecondaryDatacenter
  private let store: StateStore
  private let loop: any EventLoop
  private let logger: Logger
  private let proposals: LeaderProposals
  private let rounds: ReplicationRounds

  init(
    _ settings: AuthoritySettings, _ secondary: SecondaryDatacenter, store: StateStore, loop: any EventLoop,
    logger: Logger, proposals: LeaderProposals
  ) {
    self.settings = settings
    self.secondary = secondary
    self.store = store
    self.loop = loop
    self.logger = logger
    self.proposals = proposals
    rounds = ReplicationRounds(
      secondary, of: "ca-roots", failure: "failed to follow the certificate authority of the primary datacenter",
      logger: logger)
  }

  func startLeading() {
    rounds.start { (index, token) async throws(ServerError) in try await self.round(since: index, token: token) }
  }

  func stopLeading() { rounds.stop() }

  /// Waits for the roots to change, for at most ten minutes, so that the intermediate certificate is checked that often.
  private func round(since index: UInt64, token: Secret) async throws(ServerError) -> UInt64 {
    var options = QueryOptions()
    options.token = token.revealed
    options.minIndex = index
    options.maxTime = BlockingTime.maximumWait
    let call = CancellableCall<Answer<CARoots>>()
    let answer = try await call.result { [options] completion in
      self.secondary.query(ConnectCARoots(), options, on: self.loop, completion)
    }
    try await follow(answer.value)
    return answer.index
  }

  private func follow(_ primary: CARoots) async throws(ServerError) {
    guard let active = primary.roots.first(where: { $0.value.active })?.value else {
      throw .rejected("the primary datacenter has no root certificate yet")
    }
    let current = store.current
    var configuration = current.caConfiguration ?? settings.initialConfiguration
    // The trust domain is that of the primary: `CLUSTER.consul`.
    configuration.clusterID = String(primary.trustDomain.prefix { $0 != "." })
    try configuration.requireBuiltInProvider()
    let options = try ProviderOptions(configuration.config)

    var signing = SigningRoot(active, in: current)
    var refusal: ServerError?
    if signing?.isDue(at: WallClock.now().unixSeconds) ?? true {
      do throws(ServerError) {
        signing = SigningRoot(active, try await certified(under: active, trustDomain: primary.trustDomain, options))
      } catch {
        refusal = error
      }
    }
    // A root is trusted immediately, even before this datacenter has an intermediate under it.
    if signing == nil, let old = current.activeCARoot {
      signing = SigningRoot(old, in: current)
      if let known = current.caConfiguration { configuration = known }
    }
    if let signing { try await install(primary.roots, signing, configuration, options) }
    if let refusal { throw refusal }
  }

  /// Generates a key and has the primary sign its certificate.
  private func certified(
    under root: CARoot, trustDomain: String, _ options: ProviderOptions
  ) async throws(ServerError) -> StoredAuthority {
    let key: PrivateKey
    let request: SigningRequest
    do throws(CertificatesError) {
      key = try PrivateKey.generate(options.keyKind ?? .p256)
      request = try SigningRequest(
        subject: SubjectName([]),
        names: AlternativeNames(uris: [SPIFFEIdentity(trustDomain: trustDomain, .authority).uri]),
        key: key, isAuthority: true)
    } catch {
      throw .rejected("\(error)")
    }
    let call = CancellableCall<String>()
    let answer = try await call.result { completion in
      self.secondary.write(ConnectCASignIntermediate(signingRequest: request.pem), on: self.loop, completion)
      return nil
    }
    let authority: CertificateAuthority
    do throws(CertificatesError) {
      let certificate = try SignedCertificate(pem: answer)
      guard certificate.isAuthority, certificate.isSigned(by: try SignedCertificate(pem: root.rootCert)) else {
        throw .signing(reason: "the primary datacenter signed with another root, or did not issue a CA certificate")
      }
      authority = try CertificateAuthority(certificate, key: key)
    } catch {
      throw .rejected("\(error)")
    }
    var state = CAProviderState()
    // A separate id, so that the current key stays in use until the roots refer to the new one.
    state.id = HexadecimalPairs.text(authority.certificate.keyIdentifier)
    state.privateKey = Secret(key.pem)
    state.rootCert = root.rootCert
    state.intermediateCert = authority.certificate.pem
    try await commit(.setProviderState) { $0.providerState = state }
    logger.info(
      "the primary datacenter signed a new intermediate certificate",
      metadata: ["primary": "\(secondary.primary.name)", "root": "\(root.id)"])
    return StoredAuthority(id: state.id, authority: authority, isIntermediate: true)
  }

  private func install(
    _ primary: [Row<CARoot>], _ signing: SigningRoot, _ configuration: CAConfiguration, _ options: ProviderOptions
  ) async throws(ServerError) {
    let current = store.current
    let local = current.caRoots
    let wanted = signing.roots(
      primary: primary.map(\.value), local: local.value.map(\.value), leafLifetime: options.leafLifetime,
      now: WallClock.now())
    if configuration != current.caConfiguration {
      try await commit(.setRootsAndConfiguration) {
        $0.index = local.index
        $0.roots = wanted.map { Row($0) }
        $0.config = configuration
      }
    } else if wanted != local.value.map(\.value.withoutIndexes) {
      try await commit(.setRoots) {
        $0.index = local.index
        $0.roots = wanted.map { Row($0) }
      }
    }
    for old in current.caProviderStates where old.id != signing.stored.id {
      try await commit(.deleteProviderState) {
        $0.providerState = CAProviderState()
        $0.providerState?.id = old.id
      }
    }
  }

  private func commit(
    _ operation: CARequest.Operation, _ fill: (inout CARequest) -> Void
  ) async throws(ServerError) {
    var request = CARequest(operation)
    fill(&request)
    guard try await proposals.commit(Command(request)) else {
      throw .rejected("the certificate authority was changed at the same time")
    }
  }
}

/// A root of the primary datacenter with this datacenter's intermediate under it. Pure.
struct SigningRoot: Sendable {
  let root: CARoot
  let stored: StoredAuthority

  init(_ root: CARoot, _ stored: StoredAuthority) {
    self.root = root
    self.stored = stored
  }

  /// Nil if this datacenter has no intermediate under the root.
  init?(_ root: CARoot, in state: StateSnapshot) {
    guard let stored = try? state.storedAuthority(under: root) else { return nil }
    self.init(root, stored)
  }

  /// Whether half of the intermediate certificate's lifetime has passed. The other half covers outages of the primary.
  func isDue(at now: Int64) -> Bool {
    let certificate = stored.authority.certificate
    return now >= certificate.notBefore + (certificate.notAfter - certificate.notBefore) / 2
  }

  /// The trusted roots, sorted by id: the primary's, and old ones whose certificates may still be valid.
  func roots(primary: [CARoot], local: [CARoot], leafLifetime: GoDuration, now: Timestamp) -> [CARoot] {
    let known = Set(primary.map(\.id))
    let others = local.filter { !known.contains($0.id) }.map { $0.id == root.id ? $0 : $0.retired(at: now) }
    return (primary + others.filter { $0.isNeeded(at: now, leafLifetime: leafLifetime) }).map { other in
      var new = other.withoutIndexes
      new.active = other.id == root.id
      if new.active {
        new.signingKeyID = HexadecimalPairs.text(stored.authority.certificate.keyIdentifier)
        new.intermediateCerts = stored.chain(under: other)
      }
      return new
    }.sorted { $0.id < $1.id }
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
