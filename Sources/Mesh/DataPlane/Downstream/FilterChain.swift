import Model
import NIOSSL
import ProconsulMeshRules
import ProconsulProxySpec

/// What a listener does with the connections that match: TLS, intentions, and then either TCP proxying or HTTP filters.
final class FilterChain {
  let settings: ListenerChain
  let direction: TrafficDirection
  let matcher: FilterChainMatcher
  /// Nil for plaintext, and also if TLS is required but its certificate is unusable.
  let tls: NIOSSLContext?
  /// Nil for TCP.
  let http: HTTPFilterChain?
  private let worker: Worker
  /// Compiled intentions, by the SPIFFE ID of the client.
  private var policies: [String: RBACPolicy] = [:]

  init(_ settings: ListenerChain, direction: TrafficDirection, tls: NIOSSLContext?, worker: Worker) {
    self.settings = settings
    self.direction = direction
    self.tls = tls
    self.worker = worker
    matcher = FilterChainMatcher(settings.match)
    http = HTTPFilterChain(settings, isTLS: tls != nil, worker: worker)
  }

  var isTCP: Bool { http == nil }
  var requiresClientCertificate: Bool { settings.tls?.requiresCaller == true }

  /// The limit on a request's headers, in bytes.
  var maxHeadSize: Int {
    guard let limit = settings.http?.maxRequestHeadersKB, limit > 0 else { return Head.maxSize }
    return min(limit, RequestHeaderLimit.maximum) << 10
  }

  /// What a client may do; nil if the chain does not enforce intentions.
  func policy(for peer: PeerIdentity?) -> RBACPolicy? {
    guard let intentions = settings.callers else { return nil }
    guard let peer else { return .denyAll }
    if let cached = policies[peer.uri] { return cached }
    do throws(Pattern.Invalid) {
      let policy = try RBACPolicy(intentions, for: peer, trustDomain: worker.configuration.snapshot.trustDomain)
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
  }
}
