import NIOSSL
import SwiftASN1
import X509

extension [NIOSSLCertificate] {
  /// The earliest expiry among the CAs in a certificate's chain, in seconds since 1970. The list may also contain
  /// former CAs, unrelated CAs, and both the old and the new certificate of a renewed CA.
  ///
  /// - Returns: nil if no CA in the list issued the certificate.
  func expiry(ofIssuersOf leaf: NIOSSLCertificate) -> Int? {
    func parsed(_ certificate: NIOSSLCertificate) -> Certificate? {
      try? Certificate(derEncoded: certificate.toDERBytes())
    }
    var candidates = compactMap { one in parsed(one).map { (certificate: $0, expiry: Int(one.notValidAfter)) } }
    candidates.sort { $0.expiry > $1.expiry }
    var expiries: [Int] = []
    var next = parsed(leaf)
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
