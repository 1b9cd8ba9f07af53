package import NIOCore
package import NIOSSL

extension TLSContext {
  /// What one end of TLS connections offers and demands.
  package struct Options: Sendable {
    /// Nil accepts any peer, and asks a client for no certificate.
    package var trust: TrustStore?
    package var certificate: CertificatePair?
    /// Chooses a server's certificate by the name that the client asks for (SNI); nil stands for `certificate`.
    package var certificateByName: (@Sendable (String?) -> CertificatePair?)?
    /// For ALPN, the preferred one first.
    package var protocols: [String]
    package var minimumVersion = TLSVersion.tlsv12
    package var maximumVersion: TLSVersion?
    /// The names of cipher suites up to TLS 1.2; empty for all that are not known to be weak.
    package var cipherSuites: [String] = []
    /// The preferred one first; empty for all.
    package var curves: [NIOTLSCurve] = []
    /// Whether a server names its CAs, by which browsers choose their client certificate.
    package var namesAuthorities = false
    /// How long a closing connection waits for the peer's close_notify.
    package var shutdownTimeout = TimeAmount.seconds(1)

    /// The TLS library's defaults leave out the curve P-521, and signatures by P-521 and Ed25519 keys. Go accepts them.
    private static let allCurves: [NIOTLSCurve] = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    private static let allSignatures: [SignatureAlgorithm] = [
      .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ed25519, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
      .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .rsaPkcs1Sha1,
    ]

    package init(trust: TrustStore?, certificate: CertificatePair? = nil, protocols: [String] = []) {
      self.trust = trust
      self.certificate = certificate
      self.protocols = protocols
    }

    /// The library verifies only the chain. It would accept the socket's address in place of the expected name, and refuse
    /// names with an underscore, so `ClientTLS` compares the names.
    func configuration(authorities: [NIOSSLCertificate]) -> TLSConfiguration {
      var it = TLSConfiguration.makeClientConfiguration()
      it.certificateVerification = trust == nil ? .none : .noHostnameVerification
      it.trustRoots = trust === TrustStore.keychain ? .default : .certificates(authorities)
      it.sendCANameList = namesAuthorities
      it.certificateChain = certificate?.chain.map { .certificate($0) } ?? []
      it.privateKey = certificate.map { .privateKey($0.key) }
      it.applicationProtocols = protocols
      it.minimumTLSVersion = minimumVersion
      it.maximumTLSVersion = maximumVersion
      if !cipherSuites.isEmpty { it.cipherSuites = cipherSuites.joined(separator: ":") }
      it.curves = curves.isEmpty ? Self.allCurves : curves
      it.verifySignatureAlgorithms = Self.allSignatures
      it.shutdownTimeout = shutdownTimeout
      if let certificateByName {
        it.sslContextCallback = { hello, promise in
          var choice = NIOSSLContextConfigurationOverride.noChanges
          if let pair = certificateByName(hello.serverHostname) {
            choice.certificateChain = pair.chain.map { .certificate($0) }
            choice.privateKey = .privateKey(pair.key)
          }
          promise.succeed(choice)
        }
      }
      return it
    }
  }
}
