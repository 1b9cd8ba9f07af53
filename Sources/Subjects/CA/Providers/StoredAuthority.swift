import Model
import ProconsulCertificates
package import ProconsulKernel
package import ProconsulStore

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

extension StateSnapshot {
  /// The command that also stores the root's key where older releases of Consul look for it; nil if none is needed.
  /// Without it, such a server could not lead after a rotation. Later releases would take that copy for the key of any
  /// new configuration, so it is made only for a server that needs it.
  package func keyCopy(for servers: [ServerSoftware]) -> Command? {
    guard servers.contains(where: { $0.own == nil && $0.consul < ReleaseNumber(1, 11) }),
      let configuration = caConfiguration, !configuration.isExternal, let options = try? configuration.options,
      let root = activeCARoot, var stored = caProviderState(options.providerID), stored.rootCert == root.rootCert,
      stored.intermediateCert.isEmpty, caProviderState(options.olderProviderID)?.rootCert != root.rootCert
    else { return nil }
    stored.id = options.olderProviderID
    var request = CARequest(.setProviderState)
    request.providerState = stored
    return Command(request)
  }
}
