import Basics
import SwiftASN1
import X509

/// Verifies a chain where the TLS library cannot: a handshake is verified either by the library or by a callback, never by both.
struct ChainVerifier: Sendable {
  /// A leaf, intermediates and cross-signed roots. Longer chains would only make the search for a path expensive.
  static let chainMax = 10

  private let authorities: CertificateStore

  init(authorities: [Certificate]) { self.authorities = CertificateStore(authorities) }

  /// - Parameter chain: in DER, the leaf first.
  /// - Throws: unless the leaf is valid now and comes from one of the authorities.
  func verify(_ chain: [[UInt8]], as role: TLSRole) async throws(ConnectionFailure) {
    guard chain.count <= Self.chainMax, let certificates = try? chain.map({ try Certificate(derEncoded: $0) }),
      let leaf = certificates.first
    else { throw ConnectionFailure(.certificate, "the peer's certificates cannot be read") }
    var verifier = Verifier(rootCertificates: authorities) {
      RFC5280Policy()
      PurposePolicy(purpose: .init(oid: role.purpose))
    }
    // The policy does not look at the key usage of an issuer.
    let intermediates = zip(chain, certificates).dropFirst().filter {
      CertificateFields(der: $0.0)?.isAuthority == true
    }
    let result = await verifier.validate(leaf: leaf, intermediates: CertificateStore(intermediates.map(\.1)))
    guard case .couldNotValidate(let failures) = result else { return }
    let reason = failures.first.map { "\($0.policyFailureReason)" } ?? "it is from an unknown authority"
    throw ConnectionFailure(.certificate, "the peer's certificate is not valid: \(reason)")
  }
}

/// Certificates that name their purposes must name this one (RFC 5280, section 4.2.1.12).
private struct PurposePolicy: VerifierPolicy {
  let purpose: ExtendedKeyUsage.Usage

  /// The names are critical in a leaf without a subject; the caller checks them.
  let verifyingCriticalExtensions: [ASN1ObjectIdentifier] = [
    .X509ExtensionID.extendedKeyUsage, .X509ExtensionID.subjectAlternativeName,
  ]

  func chainMeetsPolicyRequirements(chain: UnverifiedCertificateChain) -> PolicyEvaluationResult {
    let isAllowed = try? chain.allSatisfy { try $0.extensions.extendedKeyUsage?.contains(purpose) ?? true }
    return isAllowed == true ? .meetsPolicy : .failsToMeetPolicy(reason: "it is not meant for this end of TLS")
  }
}
