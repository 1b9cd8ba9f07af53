import Basics
import Model
import NIOCore
import NIOSSL
import ProconsulProxySpec
import TransportSecurity

/// Verifies the certificates of callers at a listener that peers may call. The TLS library would accept any identity from any of
/// the roots, so that one peer could pass as another, or as a local service.
struct CallerVerifier: Sendable {
  /// By trust domain, in lowercase.
  private var trusts: [String: MeshTrust] = [:]

  /// A trust domain whose roots cannot be read is not trusted.
  init(_ tls: ListenerTLS, in snapshot: ProxySnapshot) {
    for (domain, roots) in tls.peerRoots.map({ ($0.key, $0.value) }) + [(snapshot.trustDomain, snapshot.identity.roots)]
    {
      let certificates = try? NIOSSLCertificate.fromPEMBytes(Array(roots.joined(separator: "\n").utf8))
      trusts[domain.asciiLowercased] = try? MeshTrust(
        roots: (certificates ?? []).map { try $0.toDERBytes() }, trustDomain: domain)
    }
  }

  /// The work is done off the event loop.
  var verification: NIOSSLCustomVerificationCallback {
    { chain, verdict in
      guard let caller = chain.first.flatMap({ PeerIdentity(uris: $0.uris) }), let trust = trusts[caller.trustDomain]
      else { return verdict.succeed(.failed) }
      verdict.completeWithTask {
        let identity = try? await trust.identity(of: chain.map { try $0.toDERBytes() }, as: .client)
        return identity == caller.uri ? .certificateVerified : .failed
      }
    }
  }
}
