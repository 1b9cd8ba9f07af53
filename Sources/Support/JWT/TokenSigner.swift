import Crypto
import CryptoExtras
package import ProconsulCodec

/// Signs tokens with RS256, by which a client proves its identity to a token endpoint (RFC 7523).
package struct TokenSigner: Sendable {
  private let key: _RSA.Signing.PrivateKey

  /// Nil unless the text is an RSA private key of at least 2048 bits.
  package init?(pem: String) {
    guard let key = try? _RSA.Signing.PrivateKey(pemRepresentation: pem) else { return nil }
    self.key = key
  }

  package func sign(_ claims: Dynamic, keyID: String? = nil) throws -> String {
    var header = DynamicObject([("alg", "RS256"), ("typ", "JWT")])
    header["kid"] = keyID.map(Dynamic.string)
    let message = [.object(header), claims].map { Base64URL.encode(Array($0.json.utf8)) }.joined(separator: ".")
    let signature = try key.signature(for: Array(message.utf8), padding: .insecurePKCS1v1_5)
    return message + "." + Base64URL.encode(signature.rawRepresentation)
  }
}
