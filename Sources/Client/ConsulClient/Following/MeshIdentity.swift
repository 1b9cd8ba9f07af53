#if TLS
  import Model
  import NIOCore
  public import NIOSSL
  import Synchronization
  import TransportSecurity

  /// Mutual TLS for a service that is part of the mesh without a proxy (`connect { native = true }`). It watches the service's
  /// certificate and the roots, so new connections always use current ones.
  public final class MeshIdentity: Sendable {
    /// Why a handshake was rejected.
    public struct Refusal: Error, Equatable, CustomStringConvertible {
      public let description: String
    }

    /// A certificate and roots, decoded once for all connections.
    private struct Credentials {
      let leaf: Consul.LeafCertificate
      let roots: Consul.Roots
      let options: TLSContext.Options
      let trust: MeshTrust
    }

    private let client: ConsulClient
    private let service: String
    private let onFailure: @Sendable (any Error) -> Void
    private let leaf: LiveValue<Consul.LeafCertificate>
    private let roots: LiveValue<Consul.Roots>
    private let cached = Mutex<Credentials?>(nil)

    /// Needs a token with `service:write`. `onFailure` receives failed renewals and the reasons for rejecting peers.
    public init(_ client: ConsulClient, service: String, onFailure: @escaping @Sendable (any Error) -> Void = { _ in })
      async throws
    {
      self.client = client
      self.service = service
      self.onFailure = onFailure
      leaf = try await LiveValue(client.watch({ try await client.mesh.leaf(for: service, $0) }, onFailure: onFailure))
      roots = try await LiveValue(client.watch({ try await client.mesh.roots($0) }, onFailure: onFailure))
    }

    /// The first handler of an accepted connection. Nothing passes it until the agent has confirmed that intentions allow the
    /// caller; if the agent does not answer, the connection is refused.
    public func serverHandler() throws -> NIOSSLServerHandler {
      let credentials = try credentials()
      let verification = verification(by: credentials.trust, as: .client) { [self] identity in
        let decision = try await client.mesh.authorize(identity, toCall: service)
        guard decision.isAllowed else { throw Refusal(description: decision.reason) }
      }
      // A resumed session would skip the verification. Tickets belong to a context, so each connection gets its own.
      return try TLSContext(.server, credentials.options).serverHandler(verification: verification)
    }

    /// The first handler of a connection to another service, or to its sidecar. Nothing is sent unless the peer is that
    /// service.
    ///
    /// - Parameters:
    ///   - namespace: the destination's namespace; nil for this service's own.
    ///   - partition: the destination's partition; nil for this service's own.
    public func clientHandler(to destination: String, in namespace: String? = nil, partition: String? = nil) throws
      -> NIOSSLClientHandler
    {
      let credentials = try credentials()
      let scope = credentials.leaf.scope.changed(namespace: namespace ?? "", partition: partition ?? "")
      let verification = verification(by: credentials.trust, as: .server) { identity in
        guard SPIFFEIdentity(uri: identity)?.service == ServiceName(destination, in: scope) else {
          throw Refusal(description: "the peer is \(identity), not the service \(destination)")
        }
      }
      return try TLSContext(.client, credentials.options).clientHandlerWithoutNameCheck(
        .any, verification: verification)
    }

    /// Replaces the TLS library's verification, which cannot call the agent to check intentions.
    private func verification(
      by trust: MeshTrust, as role: TLSRole, admit: @escaping @Sendable (String) async throws -> Void
    ) -> NIOSSLCustomVerificationCallback {
      { [onFailure] chain, verdict in
        verdict.completeWithTask {
          do {
            try await admit(trust.identity(of: chain.map { try $0.toDERBytes() }, as: role))
            return .certificateVerified
          } catch {
            onFailure(error)
            return .failed
          }
        }
      }
    }

    private func credentials() throws -> Credentials {
      let leaf = leaf.value
      let roots = roots.value
      if let known = cached.withLock({ $0 }), known.leaf == leaf, known.roots == roots { return known }
      let certificate = try CertificatePair(pem: leaf.certPEM, key: leaf.privateKeyPEM.revealed)
      // A trust store requires a certificate in both directions. `MeshTrust` has the roots.
      let options = TLSContext.Options(trust: TrustStore([]), certificate: certificate)
      let authorities = try roots.roots.flatMap { try NIOSSLCertificate.fromPEMBytes(Array($0.rootCert.utf8)) }
      let trust = try MeshTrust(roots: authorities.map { try $0.toDERBytes() }, trustDomain: roots.trustDomain)
      let credentials = Credentials(leaf: leaf, roots: roots, options: options, trust: trust)
      cached.withLock { $0 = credentials }
      return credentials
    }
  }
#endif
