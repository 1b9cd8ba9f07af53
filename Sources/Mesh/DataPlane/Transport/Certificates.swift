import Basics
import Model
import NIOSSL
import ProconsulProxySpec
import TransportSecurity

extension ClusterTLS {
  /// Whether a certificate, whose chain TLS has verified, belongs to the upstream that the proxy meant to reach.
  func accepts(_ certificate: NIOSSLCertificate) -> Bool {
    let names = CertificateNames(certificate)
    let uris = names.uris
    let isInMesh = files == nil
    if isInMesh { return uris.count == 1 && identities.contains(uris[0]) }
    if identities.isEmpty { return true }
    return identities.contains { identity in
      if uris.contains(identity) || names.cover(identity) { return true }
      return IPAddress(identity).map(names.addresses.contains) == true
    }
  }
}

extension NIOSSLCertificate {
  var uris: [String] { CertificateNames(self).uris }
}
