import Model
import ProconsulCertificates
import ProconsulKernel

/// Creates the root certificates of the built-in provider. Pure: time and serial numbers are passed in.
struct RootCertificateBuilder: Sendable {
  /// The lifetime of a cross-signed certificate in seconds: a week.
  private static let crossLifetime: Int64 = 7 * 86400

  var clusterID: String
  var options: ProviderOptions

  var trustDomain: String { "\(clusterID).consul" }

  /// A root with its key: generated, or taken from the options.
  func make(serial: UInt64, now: Int64) throws(ServerError) -> CertificateAuthority {
    let key = try key()
    do throws(CertificatesError) {
      if !options.rootCertificate.isEmpty {
        return try CertificateAuthority(try SignedCertificate(pem: options.rootCertificate), key: key)
      }
      var template = template(try validity(now))
      template.serial = CertificateSerial(UInt128(serial))
      return try CertificateAuthority.root(template, key: key)
    } catch {
      throw .rejected("cannot create the root certificate: \(error)")
    }
  }

  private func validity(_ now: Int64) throws(CertificatesError) -> Validity {
    try Validity(notBefore: now, notAfter: now &+ options.rootLifetime.wholeSeconds)
  }

  private func key() throws(ServerError) -> PrivateKey {
    let prefix = "cannot create the root certificate: "
    do throws(CertificatesError) {
      if options.privateKey.isEmpty {
        guard let kind = options.keyKind else {
          throw .signing(reason: "\(options.keyType) keys of \(options.keyBits) bits are not supported")
        }
        return try PrivateKey.generate(kind)
      }
      guard options.privateKey.contains("-----BEGIN") else {
        throw .malformed(what: "private key", reason: "no PEM-encoded data found")
      }
      return try PrivateKey(pem: options.privateKey)
    } catch CertificatesError.malformed(_, let reason) {
      throw .rejected("\(prefix)PrivateKey \"\(Self.shown(options.privateKey))\" is unreadable: \(reason)")
    } catch {
      throw .rejected("\(prefix)\(error)")
    }
  }

  /// Keeps private keys out of error messages.
  private static func shown(_ text: String) -> String { text.contains("PRIVATE KEY") ? "<hidden>" : text }

  private func template(_ validity: Validity) -> CertificateTemplate {
    let name = Self.commonName(isPrimary: true, provider: "consul", clusterID: clusterID)
    var template = CertificateTemplate(
      .authority(pathLengthMax: nil), subject: SubjectName(commonName: name), validity: validity,
      usages: [.digitalSignature, .certificateSigning, .revocationListSigning])
    template.names = AlternativeNames(uris: [SPIFFEIdentity(trustDomain: trustDomain, .authority).uri])
    return template
  }

  /// Each CA gets another name, so that verifiers do not mistake one for its predecessor.
  static func commonName(isPrimary: Bool, provider: String, clusterID: String) -> String {
    "\(isPrimary ? "pri" : "sec")-\(randomWord()).\(provider).ca.\(clusterID.prefix(8)).consul"
  }

  private static func randomWord() -> String {
    let letters = Array("abcdefghijklmnopqrstuvwxyz0123456789")
    return String((0..<8).compactMap { _ in letters.randomElement() })
  }

  /// Cross-signs the new root with the old one, so that clients that trust only the old root accept certificates of the new
  /// one.
  func crossSign(
    _ new: SignedCertificate, by old: CertificateAuthority, serial: UInt64, now: Int64
  ) throws(ServerError) -> SignedCertificate {
    do throws(CertificatesError) {
      let from = now &- LeafSigningRequest.clockSkew
      let validity = try Validity(notBefore: from, notAfter: from &+ Self.crossLifetime)
      var template = template(validity)
      template.names = new.names
      template.serial = CertificateSerial(UInt128(serial))
      return try old.crossSign(new, template)
    } catch {
      throw .rejected("cannot cross-sign the new root: \(error)")
    }
  }
}
