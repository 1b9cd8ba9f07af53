package import Basics
import SwiftASN1
import X509

/// Verifies that certificates belong to a mesh, and extracts their identities.
package struct MeshTrust: Sendable {
  private let verifier: ChainVerifier
  private let trustDomain: String

  /// - Parameter roots: in DER.
  package init(roots: [[UInt8]], trustDomain: String) throws {
    verifier = ChainVerifier(authorities: try roots.map { try Certificate(derEncoded: $0) })
    self.trustDomain = trustDomain
  }

  /// The SPIFFE ID of a certificate that is valid now and comes from one of the roots.
  ///
  /// - Parameter chain: in DER, the leaf first.
  package func identity(of chain: [[UInt8]], as role: TLSRole) async throws(ConnectionFailure) -> String {
    try await verifier.verify(chain, as: role)
    let uris = CertificateNames(der: chain[0]).uris
    guard uris.count == 1, uris[0].lowercased().hasPrefix("spiffe://\(trustDomain.lowercased())/") else {
      throw ConnectionFailure(.certificate, "the peer has no identity in this mesh")
    }
    return uris[0]
  }
}
