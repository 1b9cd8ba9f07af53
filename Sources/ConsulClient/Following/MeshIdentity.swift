#if TLS
  import Basics
  import Model
  import NIOCore
  import NIOSSL
  import Synchronization

  /// Mutual TLS for a service that is part of the mesh without a proxy (`connect { native = true }`). It follows the service's
  /// certificate and the roots, so new connections always use current ones.
  public final class MeshIdentity: Sendable {
    /// Why a handshake was ended although the peer's certificate is from the mesh.
    public struct Refusal: Error, Equatable, CustomStringConvertible {
      public let description: String
    }

    private let client: ConsulClient
    private let service: String
    private let leaf: LiveValue<Consul.LeafCertificate>
    private let roots: LiveValue<Consul.Roots>
    private let cached = Mutex<(leaf: Consul.LeafCertificate, roots: Consul.Roots, context: NIOSSLContext)?>(nil)

    /// Needs a token that may write the service. `onFailure` learns of failed renewals.
    public init(_ client: ConsulClient, service: String, onFailure: @escaping @Sendable (any Error) -> Void = { _ in })
      async throws
    {
      (self.client, self.service) = (client, service)
      leaf = try await LiveValue(client.watch({ try await client.mesh.leaf(for: service, $0) }, onFailure: onFailure))
      roots = try await LiveValue(client.watch({ try await client.mesh.roots($0) }, onFailure: onFailure))
    }

    /// The first handler of an accepted connection. Nothing passes it until the agent has confirmed that intentions allow the
    /// caller; if the agent does not answer, the connection is refused.
    public func serverHandler() throws -> NIOSSLServerHandler {
      ._makeSSLServerHandler(context: try context()) { [self] certificate, channel in
        channel.eventLoop.makeFutureWithTask { [self] in
          let decision = try await client.mesh.authorize(try identity(of: certificate), toCall: service)
          guard decision.isAllowed else { throw Refusal(description: decision.reason) }
        }
      }
    }

    /// The first handler of a connection to another service, or to its sidecar. Nothing is sent unless the peer is that service.
    public func clientHandler(to destination: String) throws -> NIOSSLClientHandler {
      try ._makeSSLClientHandler(context: try context(), serverHostname: nil) { [self] certificate, channel in
        channel.eventLoop.makeCompletedFuture {
          let identity = try identity(of: certificate)
          // spiffe://DOMAIN/ns/default/dc/DATACENTER/svc/NAME
          let parts = identity.split(separator: "/", omittingEmptySubsequences: false)
          guard parts.count == 9, parts[3...5] == ["ns", "default", "dc"], parts[7] == "svc", parts[8] == destination
          else {
            throw Refusal(description: "the peer is \(identity), not the service \(destination)")
          }
        }
      }
    }

    private func identity(of certificate: NIOSSLCertificate) throws -> String {
      let uris = certificate._subjectAlternativeNames().filter { $0.nameType == .uri }
        .map { String(decoding: $0.contents, as: UTF8.self) }
      guard uris.count == 1, uris[0].lowercased().hasPrefix("spiffe://\(roots.value.trustDomain.lowercased())/") else {
        throw Refusal(description: "the peer has no identity in this mesh")
      }
      // TLS does not ask this when it resumes a session.
      guard certificate.notValidAfter >= Int(WallClock.seconds) else {
        throw Refusal(description: "the certificate of \(uris[0]) has expired")
      }
      return uris[0]
    }

    private func context() throws -> NIOSSLContext {
      let (leaf, roots) = (leaf.value, roots.value)
      if let known = cached.withLock({ $0 }), known.leaf == leaf, known.roots == roots { return known.context }
      var settings = TLSConfiguration.makeServerConfiguration(
        certificateChain: try NIOSSLCertificate.fromPEMBytes(Array(leaf.certPEM.utf8)).map { .certificate($0) },
        privateKey: .privateKey(try NIOSSLPrivateKey(bytes: Array(leaf.privateKeyPEM.revealed.utf8), format: .pem)))
      settings.trustRoots = .certificates(
        try roots.roots.flatMap { try NIOSSLCertificate.fromPEMBytes(Array($0.rootCert.utf8)) })
      // Requires a certificate from the roots, in both directions.
      settings.certificateVerification = .noHostnameVerification
      settings.minimumTLSVersion = .tlsv12
      let context = try NIOSSLContext(configuration: settings)
      cached.withLock { $0 = (leaf, roots, context) }
      return context
    }
  }
#endif
