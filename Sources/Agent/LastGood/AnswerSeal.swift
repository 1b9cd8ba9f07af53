import Crypto
import Model

/// Derives names for one token's data, and encrypts that data. Without the token's secret, neither its answers nor its
/// queries can be read.
struct AnswerSeal: Sendable {
  /// Identifies the token without revealing it.
  let tokenName: Bytes
  private let nameKey: SymmetricKey
  private let contentKey: SymmetricKey

  /// - Parameter salt: random bytes, which are stored with the answers.
  init(token: String, salt: Bytes) {
    func key(for purpose: String) -> SymmetricKey {
      HKDF<SHA256>.deriveKey(
        inputKeyMaterial: SymmetricKey(data: Array("token:\(token)".utf8)), salt: salt.bytes, info: Array(purpose.utf8),
        outputByteCount: 32)
    }
    tokenName = key(for: "token").withUnsafeBytes { Bytes(Array($0)) }
    nameKey = key(for: "name")
    contentKey = key(for: "content")
  }

  func name(of storedName: [UInt8]) -> Bytes {
    Bytes(Array(HMAC<SHA256>.authenticationCode(for: storedName, using: nameKey)))
  }

  func seal(_ content: [UInt8], named name: Bytes) -> Bytes? {
    (try? AES.GCM.seal(content, using: contentKey, authenticating: name.bytes))?.combined.map { Bytes(Array($0)) }
  }

  /// Decrypts sealed data; nil if the data was modified, or was sealed for another token or name.
  func open(_ sealed: Bytes, named name: Bytes) -> [UInt8]? {
    try? Array(AES.GCM.open(AES.GCM.SealedBox(combined: sealed.bytes), using: contentKey, authenticating: name.bytes))
  }
}
