package import Model
package import ProconsulCertificates
package import ProconsulKernel

/// A leaf certificate that a provider is to sign. Pure.
package struct LeafOrder: Sendable {
  package let request: LeafSigningRequest
  /// The DNS names that a service may have.
  let hosts: [String]
  let trustDomain: String
  /// The cluster's DNS domain.
  let domain: String
  package let lifetime: GoDuration
  /// Whether a server signs for itself, possibly without a leader.
  let isOwn: Bool

  /// The names that the certificate gets. The CSR may ask for more.
  package var names: AlternativeNames { request.names(hosts: hosts, trustDomain: trustDomain) }

  /// For providers that copy the subject and the names from the CSR.
  ///
  /// - Throws: `ServerError.invalid` if the CSR asks for a name that it is not entitled to.
  package func requireVerbatim() throws(ServerError) {
    let servers = ServerNames(domain: domain)
    let excess = excess(in: request.request.names) + request.request.commonNames.filter(servers.areCovered)
    guard let name = excess.first else { return }
    throw .invalid("the CSR asks for \(name.goQuoted), which its identity may not have: remove that name")
  }

  /// - Throws: `ServerError.rejected` unless a provider has signed what was ordered, and no more.
  func check(_ leaf: SignedCertificate, signedBy chain: SigningChain) throws(ServerError) {
    let identities = leaf.names.uris.map { SPIFFEIdentity(uri: $0) }
    let wanted = [request.identity, SPIFFEIdentity(trustDomain: trustDomain, request.identity.kind)]
    guard identities.count == 1, wanted.contains(where: { $0 == identities[0] }), excess(in: leaf.names).isEmpty,
      leaf.publicKey == request.request.publicKey, !leaf.isAuthority
    else { throw .rejected("the CA provider returned a certificate that differs from the request") }
    guard leaf.isSigned(by: chain.certificate) else {
      throw .rejected("the CA provider signed with a key that the mesh does not know")
    }
  }

  private func excess(in other: AlternativeNames) -> [String] {
    let permitted = Set((names.dnsNames + names.addresses).map { $0.lowercased() })
    return (other.dnsNames + other.addresses).filter { !permitted.contains($0.lowercased()) }
  }
}
