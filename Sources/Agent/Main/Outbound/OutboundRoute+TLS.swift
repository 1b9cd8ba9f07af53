import Model
import NIOPosix
import NIOSSL
import ProconsulOutbound
import ProconsulSystem
import TransportSecurity

extension OutboundRoute {
  /// Reads the files on another thread.
  func tlsContext(offering protocolName: String) async throws -> TLSContext {
    try await NIOThreadPool.singleton.runIfActive {
      try TLSContext(.client, .init(trust: trustStore(), certificate: certificate(), protocols: [protocolName]))
    }
  }

  private func trustStore() throws -> TrustStore? {
    switch trust {
    case .system: .system()
    case .unverified: nil
    case .authorities(let pem): TrustStore(try Self.certificates(pem, "the CA"))
    case .files(let file, let directory):
      try PEMFiles.authorities(file: Self.regular(file), directory: directory).map(TrustStore.init) ?? .system()
    }
  }

  private func certificate() throws -> CertificatePair? {
    switch identity {
    case nil: return nil
    case .pem(let certificate, let key):
      let chain = try Self.certificates(certificate, "the client certificate")
      guard let key = try? NIOSSLPrivateKey(bytes: Array(key.revealed.utf8), format: .pem) else {
        throw OutboundFailure("the client key is not an unencrypted key in PEM")
      }
      return CertificatePair(chain: chain, key: key)
    case .files(let certificate, let key):
      return try CertificatePair(file: Self.regular(certificate), keyFile: Self.regular(key))
    }
  }

  /// Requires a regular file, because reading a pipe or a device might never end.
  private static func regular(_ path: String) throws(OutboundFailure) -> String {
    guard let kind = FileSystem.kind(of: path), kind != .regular else { return path }
    throw OutboundFailure("\(path) is not a regular file")
  }

  private static func certificates(_ pem: String, _ what: String) throws(OutboundFailure) -> [NIOSSLCertificate] {
    guard !pem.isEmpty, let found = try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)), !found.isEmpty else {
      throw OutboundFailure("\(what) is not a certificate in PEM")
    }
    return found
  }
}
