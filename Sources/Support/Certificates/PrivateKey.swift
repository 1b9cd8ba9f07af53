import Crypto
import CryptoExtras
import SwiftASN1
import X509

/// A private key.
package struct PrivateKey: Sendable {
  package enum Kind: Sendable, Hashable {
    case p256
    case p384
    case p521
    /// 2048 bits or more, a multiple of 8.
    case rsa(bits: Int)
  }

  enum Backing: Sendable {
    case p256(P256.Signing.PrivateKey)
    case p384(P384.Signing.PrivateKey)
    case p521(P521.Signing.PrivateKey)
    case rsa(_RSA.Signing.PrivateKey)
  }

  let backing: Backing

  private init(_ backing: Backing) { self.backing = backing }

  /// Generates a key. RSA takes some tenths of a second, more with more bits.
  ///
  /// - Throws: `CertificatesError.signing` for unsupported RSA sizes.
  package static func generate(_ kind: Kind) throws(CertificatesError) -> PrivateKey {
    switch kind {
    case .p256: return PrivateKey(.p256(P256.Signing.PrivateKey()))
    case .p384: return PrivateKey(.p384(P384.Signing.PrivateKey()))
    case .p521: return PrivateKey(.p521(P521.Signing.PrivateKey()))
    case .rsa(let bits):
      guard (2048...16384).contains(bits), bits.isMultiple(of: 8) else {
        throw .signing(reason: "RSA keys have 2048 to 16384 bits, not \(bits)")
      }
      do {
        return PrivateKey(.rsa(try _RSA.Signing.PrivateKey(keySize: .init(bitCount: bits))))
      } catch {
        throw .signing(reason: CertificatesError.reason(of: error))
      }
    }
  }

  /// Reads a key from PEM: SEC 1 (`EC PRIVATE KEY`), PKCS #1 (`RSA PRIVATE KEY`) or PKCS #8 (`PRIVATE KEY`). Other blocks are
  /// skipped.
  ///
  /// - Throws: `CertificatesError.malformed` if there is no such block, the key is encrypted, or its kind is not in `Kind`.
  package init(pem: String) throws(CertificatesError) {
    let documents = try PEMText.blocks(pem, what: "private key")
    guard let document = documents.first(where: { $0.discriminator.hasSuffix("PRIVATE KEY") }) else {
      throw .malformed(what: "private key", reason: "no private key in the PEM text")
    }
    let text = document.pemString
    if let key = try? P256.Signing.PrivateKey(pemRepresentation: text) {
      backing = .p256(key)
    } else if let key = try? P384.Signing.PrivateKey(pemRepresentation: text) {
      backing = .p384(key)
    } else if let key = try? P521.Signing.PrivateKey(pemRepresentation: text) {
      backing = .p521(key)
    } else if let key = try? _RSA.Signing.PrivateKey(pemRepresentation: text) {
      backing = .rsa(key)
    } else {
      throw .malformed(what: "private key", reason: "neither EC (P-256, P-384, P-521) nor RSA of at least 2048 bits")
    }
  }

  /// The size in bits of an RSA key that is too short; nil for all other keys.
  package static func weakBits(pem: String) -> Int? {
    guard let blocks = try? PEMText.blocks(pem, what: "private key"),
      let document = blocks.first(where: { $0.discriminator.hasSuffix("PRIVATE KEY") }),
      let key = try? _RSA.Signing.PrivateKey(unsafePEMRepresentation: document.pemString), key.keySizeInBits < 2048
    else { return nil }
    return key.keySizeInBits
  }

  package var kind: Kind {
    switch backing {
    case .p256: .p256
    case .p384: .p384
    case .p521: .p521
    case .rsa(let key): .rsa(bits: key.keySizeInBits)
    }
  }

  package var publicKey: PublicKey { PublicKey(signer.publicKey) }

  /// SEC 1 for elliptic curves and PKCS #1 for RSA: the forms every tool reads.
  package var pem: String {
    switch backing {
    case .p256(let key):
      sec1(key.rawRepresentation, key.publicKey.x963Representation, curve: [1, 2, 840, 10045, 3, 1, 7])
    case .p384(let key): sec1(key.rawRepresentation, key.publicKey.x963Representation, curve: [1, 3, 132, 0, 34])
    case .p521(let key): sec1(key.rawRepresentation, key.publicKey.x963Representation, curve: [1, 3, 132, 0, 35])
    case .rsa(let key): key.pemRepresentation + "\n"
    }
  }

  var signer: Certificate.PrivateKey {
    switch backing {
    case .p256(let key): Certificate.PrivateKey(key)
    case .p384(let key): Certificate.PrivateKey(key)
    case .p521(let key): Certificate.PrivateKey(key)
    case .rsa(let key): Certificate.PrivateKey(key)
    }
  }

  /// `ECPrivateKey` of SEC 1 (RFC 5915).
  private func sec1(
    _ secret: some Collection<UInt8>, _ point: some Collection<UInt8>, curve: ASN1ObjectIdentifier
  ) -> String {
    var coder = DER.Serializer()
    do {
      try coder.appendConstructedNode(identifier: .sequence) { coder in
        try coder.serialize(1)
        try coder.serialize(ASN1OctetString(contentBytes: Array(secret)[...]))
        try coder.serialize(explicitlyTaggedWithTagNumber: 0, tagClass: .contextSpecific) { try $0.serialize(curve) }
        try coder.serialize(explicitlyTaggedWithTagNumber: 1, tagClass: .contextSpecific) {
          try $0.serialize(ASN1BitString(bytes: Array(point)[...]))
        }
      }
    } catch {
      // The encoder rejects only out-of-range values, which cannot occur here.
      return ""
    }
    return PEMDocument(type: "EC PRIVATE KEY", derBytes: coder.serializedBytes).pemString + "\n"
  }
}

/// A public key.
package struct PublicKey: Sendable, Hashable {
  let key: Certificate.PublicKey

  init(_ key: Certificate.PublicKey) { self.key = key }

  /// The length of the modulus for RSA; nil for other algorithms.
  package var rsaBits: Int? { _RSA.Signing.PublicKey(key)?.keySizeInBits }

  /// Nil for other algorithms, such as Ed25519.
  package var kind: PrivateKey.Kind? {
    if let rsaBits { return .rsa(bits: rsaBits) }
    if P256.Signing.PublicKey(key) != nil { return .p256 }
    if P384.Signing.PublicKey(key) != nil { return .p384 }
    return P521.Signing.PublicKey(key) == nil ? nil : .p521
  }

  /// The SHA-256 hash of the key with its algorithm (`SubjectPublicKeyInfo` of RFC 5280): used as the key identifier.
  package var identifier: [UInt8] {
    var coder = DER.Serializer()
    // The encoder rejects only out-of-range values, which cannot occur here.
    try? coder.serialize(key)
    return Array(SHA256.hash(data: coder.serializedBytes))
  }
}

/// Texts with any number of PEM blocks.
enum PEMText {
  /// Size limit in bytes, above that of any certificate chain.
  static let sizeMax = 4 << 20

  static func blocks(_ text: String, what: String) throws(CertificatesError) -> [PEMDocument] {
    guard text.utf8.count <= sizeMax else {
      throw .malformed(what: what, reason: "more than \(sizeMax) bytes")
    }
    do {
      return try PEMDocument.parseMultiple(pemString: wrapped(text))
    } catch {
      throw .malformed(what: what, reason: "no PEM text")
    }
  }

  /// Rewraps the blocks of a text to lines of 64 characters. The parser accepts no others, but tools write lines of any length,
  /// and people indent them (RFC 7468, section 3, "laxtextualmsg").
  private static func wrapped(_ text: String) -> String {
    var out: [UInt8] = []
    out.reserveCapacity(text.utf8.count)
    /// Characters in the current line; nil outside blocks.
    var column: Int?
    for line in text.utf8.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) {
      let visible = line.filter { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\t") }
      if visible.starts(with: "-----".utf8) {
        if let column, column > 0 { out.append(UInt8(ascii: "\n")) }
        let marks = String(decoding: line, as: UTF8.self).drop(while: \.isWhitespace)
        let begin = marks.firstRange(of: "-----BEGIN ")?.lowerBound
        // A block may end on the line where the next begins, if files without a final newline were concatenated.
        for mark in [marks[..<(begin ?? marks.endIndex)], marks[(begin ?? marks.endIndex)...]] where !mark.isEmpty {
          out += mark.utf8.prefix(upTo: mark.lastIndex(of: "-").map(mark.index(after:)) ?? mark.endIndex)
          out.append(UInt8(ascii: "\n"))
        }
        column = begin == nil ? nil : 0
      } else if var length = column {
        for byte in visible {
          out.append(byte)
          length += 1
          if length == 64 {
            out.append(UInt8(ascii: "\n"))
            length = 0
          }
        }
        column = length
      }
    }
    return String(decoding: out, as: UTF8.self)
  }
}
