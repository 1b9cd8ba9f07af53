import SwiftASN1
import X509

/// A certificate signing request (PKCS #10, RFC 2986).
package struct SigningRequest: Sendable {
  package let der: [UInt8]
  /// The requester's key. The signature proves possession of the private key.
  package let publicKey: PublicKey
  /// The requested names.
  package let names: AlternativeNames
  let subject: DistinguishedName

  /// Creates a request signed by `key`.
  ///
  /// - Parameter isAuthority: whether the certificate is to sign others.
  package init(
    subject: SubjectName, names: AlternativeNames, key: PrivateKey, isAuthority: Bool = false
  ) throws(CertificatesError) {
    let general = try names.general
    let name = try subject.distinguishedName
    do {
      var attributes = CertificateSigningRequest.Attributes()
      var wanted = Certificate.Extensions()
      if isAuthority {
        try wanted.append(
          Certificate.Extension(BasicConstraints.isCertificateAuthority(maxPathLength: nil), critical: true))
      }
      if !names.isEmpty { try wanted.append(Certificate.Extension(general, critical: false)) }
      if !wanted.isEmpty {
        attributes.insert(try CertificateSigningRequest.Attribute(ExtensionRequest(extensions: wanted)))
      }
      let request = try CertificateSigningRequest(
        version: .v1, subject: name, privateKey: key.signer, attributes: attributes)
      var coder = DER.Serializer()
      try coder.serialize(request)
      der = coder.serializedBytes
    } catch {
      throw .signing(reason: CertificatesError.reason(of: error))
    }
    publicKey = key.publicKey
    self.names = names
    self.subject = name
  }

  /// Parses a request and verifies its signature.
  ///
  /// - Throws: `CertificatesError.malformed`, `CertificatesError.badSignature`
  package init(pem: String) throws(CertificatesError) {
    let blocks = try PEMText.blocks(pem, what: "certificate request")
    guard let document = blocks.first(where: { $0.discriminator.hasSuffix("CERTIFICATE REQUEST") }) else {
      throw .malformed(what: "certificate request", reason: "no request in the PEM text")
    }
    let request: CertificateSigningRequest
    do {
      request = try CertificateSigningRequest(derEncoded: document.derBytes)
      let wanted = try request.attributes.extensionRequest?.extensions.subjectAlternativeNames
      names = wanted.map { AlternativeNames($0) } ?? AlternativeNames()
    } catch {
      throw .malformed(what: "certificate request", reason: CertificatesError.reason(of: error))
    }
    guard request.publicKey.isValidSignature(request.signature, for: request) else { throw .badSignature }
    der = document.derBytes
    publicKey = PublicKey(request.publicKey)
    subject = request.subject
  }

  /// The common names in the subject.
  package var commonNames: [String] {
    subject.flatMap { $0 }.filter { $0.type == .RDNAttributeType.commonName }.map { $0.value.description }
  }

  package var pem: String { PEMDocument(type: "CERTIFICATE REQUEST", derBytes: der).pemString + "\n" }
}
