import SwiftASN1
import X509

/// Verifies that certificates belong to a mesh, and extracts their identities.
package struct MeshTrust: Sendable {
  /// Which end of a connection presented the certificate.
  package enum Role: Sendable {
    case client
    case server
  }

  /// Why a certificate is not accepted.
  package struct Refusal: Error, CustomStringConvertible {
    package let description: String
  }

  /// A leaf, intermediates and cross-signed roots. Longer chains would only make the search for a path expensive.
  private static let chainMax = 10

  private let roots: CertificateStore
  private let trustDomain: String

  /// - Parameter roots: in DER.
  package init(roots: [[UInt8]], trustDomain: String) throws {
    self.roots = CertificateStore(try roots.map { try Certificate(derEncoded: $0) })
    self.trustDomain = trustDomain
  }

  /// The SPIFFE ID of a certificate that is valid now and comes from one of the roots.
  ///
  /// - Parameter chain: in DER, the leaf first.
  package func identity(of chain: [[UInt8]], as role: Role) async throws(Refusal) -> String {
    guard chain.count <= Self.chainMax, let certificates = try? chain.map({ try Certificate(derEncoded: $0) }),
      let leaf = certificates.first
    else { throw .init(description: "the peer's certificates cannot be read") }
    var verifier = Verifier(rootCertificates: roots) {
      RFC5280Policy()
      PurposePolicy(purpose: role == .client ? .clientAuth : .serverAuth)
    }
    let result = await verifier.validate(leaf: leaf, intermediates: CertificateStore(certificates.dropFirst()))
    if case .couldNotValidate(let failures) = result {
      let reason = failures.first.map { "\($0.policyFailureReason)" } ?? "it is from an unknown authority"
      throw .init(description: "the peer's certificate is not valid: \(reason)")
    }
    let names = (try? leaf.extensions.subjectAlternativeNames) ?? SubjectAlternativeNames()
    let uris = names.compactMap { name -> String? in
      guard case .uniformResourceIdentifier(let uri) = name else { return nil }
      return uri
    }
    guard uris.count == 1, uris[0].lowercased().hasPrefix("spiffe://\(trustDomain.lowercased())/") else {
      throw .init(description: "the peer has no identity in this mesh")
    }
    return uris[0]
  }
}

/// Certificates that name their purposes must name this one (RFC 5280, section 4.2.1.12).
private struct PurposePolicy: VerifierPolicy {
  let purpose: ExtendedKeyUsage.Usage

  /// The names are critical in a leaf without a subject; `MeshTrust` checks them.
  let verifyingCriticalExtensions: [ASN1ObjectIdentifier] = [
    .X509ExtensionID.extendedKeyUsage, .X509ExtensionID.subjectAlternativeName,
  ]

  func chainMeetsPolicyRequirements(chain: UnverifiedCertificateChain) -> PolicyEvaluationResult {
    let isAllowed = try? chain.allSatisfy { try $0.extensions.extendedKeyUsage?.contains(purpose) ?? true }
    return isAllowed == true ? .meetsPolicy : .failsToMeetPolicy(reason: "it is not meant for this end of TLS")
  }
}
