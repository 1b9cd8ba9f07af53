import NIOSSL
import SwiftASN1
import X509

extension [NIOSSLCertificate] {
  /// The earliest expiry among the CAs in a certificate's chain, in seconds since 1970. The list may also contain
  /// former CAs, unrelated CAs, and both the old and the new certificate of a renewed CA.
  ///
  /// - Returns: nil if no CA in the list issued the certificate.
  func expiry(ofIssuersOf leaf: NIOSSLCertificate) -> Int? {
    var candidates = compactMap { one in one.parsed.map { (certificate: $0, expiry: Int(one.notValidAfter)) } }
    candidates.sort { $0.expiry > $1.expiry }
    var expiries: [Int] = []
    var next = leaf.parsed
    while let child = next, child.issuer != child.subject,
      let place = candidates.firstIndex(where: {
        $0.certificate.subject == child.issuer && $0.certificate.publicKey.isValidSignature(child.signature, for: child)
      })
    {
      let issuer = candidates.remove(at: place)
      expiries.append(issuer.expiry)
      next = issuer.certificate
    }
    return expiries.min()
  }
}

extension NIOSSLCertificate {
  /// False also for a kind of signature that swift-certificates cannot represent.
  func isSigned(by issuer: NIOSSLCertificate) -> Bool {
    guard let own = parsed, let issuer = issuer.parsed else { return false }
    return issuer.publicKey.isValidSignature(own.signature, for: own)
  }

  var parsed: Certificate? { try? Certificate(derEncoded: toDERBytes()) }
}
