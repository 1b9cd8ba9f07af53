package import NIOSSL

/// A certificate with its intermediates, and its private key.
package struct CertificatePair: Sendable {
  /// The leaf first.
  package let chain: [NIOSSLCertificate]
  package let key: NIOSSLPrivateKey

  package init(chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) {
    self.chain = chain
    self.key = key
  }

  /// - Throws: `TLSError.certificate(.malformed)` unless both are PEM.
  package init(pem certificate: String, key: String) throws(TLSError) {
    guard let chain = PEMFiles.certificates(in: Array(certificate.utf8)),
      let key = try? NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem)
    else { throw .certificate(.malformed) }
    self.init(chain: chain, key: key)
  }

  package init(file: String, keyFile: String) throws(PEMFileError) {
    self.init(chain: try PEMFiles.certificates(file), key: try PEMFiles.privateKey(keyFile))
  }

  /// The pair with only the first certificates of its chain.
  func shortened(to length: Int) -> CertificatePair { CertificatePair(chain: Array(chain.prefix(length)), key: key) }

  /// Whether the key belongs to the certificate, and TLS can use its kind.
  package var isUsable: Bool { (try? TLSContext(.server, TLSContext.Options(trust: nil, certificate: self))) != nil }
}
