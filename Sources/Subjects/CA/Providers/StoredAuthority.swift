import Model
import ProconsulCertificates
import ProconsulStore

/// The stored certificate and key with which the built-in provider signs leaf certificates: the root in the primary
/// datacenter, an intermediate in the others.
struct StoredAuthority: Sendable {
  /// The id of the provider's state.
  var id: String
  var authority: CertificateAuthority
}

extension StateSnapshot {
  /// The stored signing key for a root; nil if this provider has none.
  ///
  /// The id of a provider state is a digest of its options, and its computation differs between releases. Snapshots and logs
  /// may contain either form, so the root is matched by its key, and the id is left unchanged for servers that use it.
  ///
  /// - Throws: `CertificatesError` for an unreadable root.
  func storedAuthority(under root: CARoot) throws(CertificatesError) -> StoredAuthority? {
    let certificate = try SignedCertificate(pem: root.rootCert)
    // The newest first: a renewed intermediate certificate is stored beside the one that it replaces.
    for stored in caProviderStates.sorted(by: { $0.modifyIndex > $1.modifyIndex }) {
      guard let key = try? PrivateKey(pem: stored.privateKey.revealed) else { continue }
      if let authority = try? CertificateAuthority(certificate, key: key) {
        return StoredAuthority(id: stored.id, authority: authority)
      }
      if !stored.intermediateCert.isEmpty, let intermediate = try? SignedCertificate(pem: stored.intermediateCert),
        intermediate.isSigned(by: certificate), let authority = try? CertificateAuthority(intermediate, key: key)
      {
        return StoredAuthority(id: stored.id, authority: authority)
      }
    }
    return nil
  }
}
