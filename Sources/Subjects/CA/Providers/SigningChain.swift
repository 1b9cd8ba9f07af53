package import Model
package import ProconsulCertificates
import ProconsulKernel

/// The certificate that signs a datacenter's leaf certificates, and the way from it to the trusted roots. Pure.
package struct SigningChain: Sendable {
  package let certificate: SignedCertificate
  /// False if the root itself signs.
  package let isIntermediate: Bool
  /// The root as earlier roots have certified it; PEM.
  let crossSigned: [String]

  /// - Throws: `CertificatesError` for an unreadable root.
  package init(_ certificate: SignedCertificate, under root: CARoot) throws(CertificatesError) {
    let rootKey = try root.certificate.publicKey
    self.certificate = certificate
    isIntermediate = certificate.publicKey != rootKey
    crossSigned = root.intermediateCerts.filter { (try? SignedCertificate(pem: $0))?.publicKey == rootKey }
  }

  /// The chain that a root's record names. Consul keeps former intermediates in the record, too, with the newest last.
  package init(recordedIn root: CARoot) throws(CertificatesError) {
    let named = root.intermediateCerts.compactMap { try? SignedCertificate(pem: $0) }
      .last { HexadecimalPairs.text($0.keyIdentifier) == root.signingKeyID }
    let own = try root.certificate
    try self.init(named.flatMap { $0.publicKey == own.publicKey ? nil : $0 } ?? own, under: root)
  }

  /// The certificates that follow a leaf certificate, in order; PEM.
  var pems: [String] { (isIntermediate ? [certificate.pem] : []) + crossSigned }

  /// When half of the certificate's lifetime has passed, in seconds since 1970. The other half covers outages.
  var renewalTime: Int64 { certificate.notBefore + (certificate.notAfter - certificate.notBefore) / 2 }

  /// Whether to replace an intermediate. One that ends with its root cannot be outlived by another.
  func isDue(at now: Int64, under root: CARoot) -> Bool {
    isIntermediate && now >= renewalTime && certificate.notAfter != root.notAfter.unixSeconds
  }

  /// Whether an intermediate has been due for a tenth of its lifetime.
  package func isOverdue(at now: Int64) -> Bool {
    isIntermediate && now >= renewalTime + (certificate.notAfter - certificate.notBefore) / 10
  }

  /// The lifetime of a leaf certificate signed now, capped at the expiry of an intermediate.
  func leafLifetime(_ wanted: GoDuration, now: Int64) throws(ServerError) -> GoDuration {
    guard isIntermediate else { return wanted }
    guard certificate.notAfter > now else {
      throw .rejected(
        "this datacenter's intermediate certificate has expired: `consul operator diagnose` says why it is not renewed")
    }
    return .seconds(Int(min(wanted.wholeSeconds, certificate.notAfter - now)))
  }
}

extension CARoot {
  /// The record of a new root of the primary datacenter.
  ///
  /// - Parameter pem: the root, followed by the certificates above it.
  init(pem: String, clusterID: String) throws(CertificatesError) {
    self.init()
    rootCert = pem
    let certificate = try self.certificate
    id = HexadecimalPairs.text(certificate.fingerprint)
    name = MatchedPhrase.Stored.primaryRootName
    // The field has room for the last 64 bits.
    serialNumber =
      certificate.serial.map { UInt64(clamping: $0.value) }
      ?? certificate.serialBytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    signingKeyID = HexadecimalPairs.text(certificate.keyIdentifier)
    externalTrustDomain = clusterID
    notBefore = Timestamp(unixSeconds: certificate.notBefore)
    notAfter = Timestamp(unixSeconds: certificate.notAfter)
    active = true
    switch certificate.publicKey.kind {
    case .rsa(let bits):
      privateKeyType = "rsa"
      privateKeyBits = bits
    case .p256:
      privateKeyType = "ec"
      privateKeyBits = 256
    case .p384:
      privateKeyType = "ec"
      privateKeyBits = 384
    case .p521:
      privateKeyType = "ec"
      privateKeyBits = 521
    case nil: throw .malformed(what: "root certificate", reason: "its key is neither an EC nor an RSA key")
    }
  }

  /// The first certificate of `rootCert`, which signs the intermediates.
  package var certificate: SignedCertificate {
    get throws(CertificatesError) { try SignedCertificate(pem: rootCert) }
  }

  /// The record of a root under which this chain signs.
  func signing(with chain: SigningChain) -> CARoot {
    var root = self
    root.signingKeyID = HexadecimalPairs.text(chain.certificate.keyIdentifier)
    root.intermediateCerts = chain.pems
    return root
  }

  /// - Throws: `ServerError.rejected` unless the certificate is that of a CA directly under this root, for the key of the CSR.
  func check(intermediate: SignedCertificate, for request: String) throws {
    guard intermediate.isAuthority, intermediate.isSigned(by: try certificate),
      intermediate.publicKey == (try SigningRequest(pem: request).publicKey)
    else {
      throw ServerError.rejected("the new intermediate certificate is not that of a CA under the active root")
    }
  }
}
