import Model
import NIOSSL
import ProconsulMeshRules
import ProconsulProxySpec
import TransportSecurity

/// What a listener does with the connections that match: TLS, intentions, and then either TCP proxying or HTTP filters.
final class FilterChain {
  /// A peered cluster can make up any number of identities.
  private static let policiesMax = 16_384

  let settings: ListenerChain
  let direction: TrafficDirection
  let matcher: FilterChainMatcher
  /// Nil for plaintext, and also if TLS is required but its certificate is unusable.
  let tls: TLSContext?
  /// Nil for TCP.
  let http: HTTPFilterChain?
  let authorizers: [ExternalAuthorizer]
  private let worker: Worker
  /// Nil if no peers may call.
  private let verifier: CallerVerifier?
  /// Compiled intentions, by the SPIFFE ID of the client.
  private var policies: [String: RBACPolicy] = [:]

  init(
    _ settings: ListenerChain, direction: TrafficDirection, tls: TLSContext?, authorizers: [ExternalAuthorizer],
    worker: Worker
  ) {
    self.authorizers = authorizers
    self.settings = settings
    self.direction = direction
    self.tls = tls
    self.worker = worker
    verifier = settings.tls.flatMap {
      $0.peerRoots.isEmpty ? nil : CallerVerifier($0, in: worker.configuration.snapshot)
    }
    matcher = FilterChainMatcher(settings.match)
    http = HTTPFilterChain(settings, isTLS: tls != nil, authorizers: authorizers, worker: worker)
  }

  var isTCP: Bool { http == nil }
  var requiresClientCertificate: Bool { settings.tls?.requiresCaller == true }

  /// The requests of peers come through a local mesh gateway.
  var acceptsMeshGateway: Bool { settings.http?.forwardedCaller == .kept }

  /// Whether the client belongs to a peered cluster that may call.
  func isOfPeer(_ client: PeerIdentity) -> Bool {
    settings.tls?.peerRoots.keys.contains { $0.asciiLowercased == client.trustDomain } ?? false
  }

  /// Nil if the certificate is unusable.
  func makeTLSHandler() -> NIOSSLServerHandler? {
    tls?.serverHandler(verification: verifier?.verification)
  }

  /// The limit on a request's headers, in bytes.
  var maxHeadSize: Int {
    guard let limit = settings.http?.maxRequestHeadersKB, limit > 0 else { return Head.sizeMax }
    return min(limit, RequestHeaderLimit.maximum) << 10
  }

  /// What a client may do; nil if the chain does not enforce intentions.
  func policy(for peer: PeerIdentity?) -> RBACPolicy? {
    guard let intentions = settings.callers else { return nil }
    guard let peer else { return .denyAll }
    if peer.service == nil {
      guard acceptsMeshGateway, peer.partition == intentions.partition, !isOfPeer(peer) else { return .denyAll }
      return RBACPolicy { [self] caller in isOfPeer(caller) ? compiled(intentions, for: caller) : .denyAll }
    }
    // A peer's service that came directly has bypassed the routes of the mesh gateway.
    return isOfPeer(peer) && !isTCP ? .denyAll : compiled(intentions, for: peer)
  }

  private func compiled(_ intentions: CallerPolicy, for peer: PeerIdentity) -> RBACPolicy {
    if let cached = policies[peer.uri] { return cached }
    do throws(Pattern.Invalid) {
      let policy = try RBACPolicy.audited(intentions, for: peer, trustDomain: worker.configuration.snapshot.trustDomain)
      if policies.count >= Self.policiesMax { policies.removeAll() }
      policies[peer.uri] = policy
      return policy
    } catch {
      worker.logThrottled("denying access because an intention is invalid", ["error": error.reason])
      return .denyAll
    }
  }

  /// A service may tap its own proxy unless an intention denies it access to itself. A default of deny does not count,
  /// because a tap is not a call.
  func allowsTap(by peer: PeerIdentity) -> Bool {
    guard var intentions = settings.callers else { return false }
    intentions.allowsByDefault = true
    let trustDomain = worker.configuration.snapshot.trustDomain
    guard let policy = try? RBACPolicy(intentions, for: peer, trustDomain: trustDomain) else { return false }
    return !policy.deniesEverything
  }

  /// Whether a connection that was accepted by another chain can continue under this one.
  func isCompatible(with other: FilterChain) -> Bool {
    settings.tls?.requiresCaller == other.settings.tls?.requiresCaller && isTCP == other.isTCP
      && maxHeadSize == other.maxHeadSize
      // A TCP connection is authorized only when it begins.
      && (!isTCP || authorizers.map(\.settings) == other.authorizers.map(\.settings))
  }
}
