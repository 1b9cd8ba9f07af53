import Crypto

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// # Age
///
/// The encrypted files of the program `age` (https://c2sp.org/age), for keys of the type X25519. Files are written and read in
/// pieces, so their size is not limited by memory.
package struct AgeError: Error, Equatable, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }
}

/// A public key, `age1…`.
package struct AgeRecipient: Sendable, Equatable {
  let bytes: [UInt8]

  package init(_ text: String) throws(AgeError) {
    // The text is not shown: it may be a private key.
    if text.hasPrefix("AGE-SECRET-KEY-") {
      throw AgeError("a recipient is a private key; `age-keygen -y` prints its public key")
    }
    guard let bytes = Bech32.decode(text, prefix: "age"), bytes.count == 32 else {
      throw AgeError("a recipient is not an X25519 key of age; SSH, plugin and post-quantum keys are not supported")
    }
    self.bytes = bytes
  }

  fileprivate init(bytes: [UInt8]) { self.bytes = bytes }

  /// Parses all keys in a recipients file.
  package static func all(in file: String) throws(AgeError) -> [AgeRecipient] { try keyLines(file).map(Self.init) }

  func stanza(for fileKey: [UInt8]) throws -> AgeHeader.Stanza {
    let ephemeral = Curve25519.KeyAgreement.PrivateKey()
    let share = Array(ephemeral.publicKey.rawRepresentation)
    let secret = try ephemeral.sharedSecretFromKeyAgreement(with: .init(rawRepresentation: bytes))
    if secret.isZero { throw AgeError("a recipient is a weak key, for which anybody could decrypt the file") }
    let box = try ChaChaPoly.seal(
      fileKey, using: wrapKey(secret, share: share), nonce: .init(data: Self.nonce))
    return AgeHeader.Stanza(arguments: [Self.type, AgeHeader.text(share)], body: Array(box.ciphertext) + box.tag)
  }

  fileprivate static let type = "X25519"
  /// The nonce can be constant, because each wrap key is used only once.
  fileprivate static let nonce = [UInt8](repeating: 0, count: 12)

  fileprivate func wrapKey(_ secret: SharedSecret, share: [UInt8]) -> SymmetricKey {
    secret.hkdfDerivedSymmetricKey(
      using: SHA256.self, salt: share + bytes, sharedInfo: Array("age-encryption.org/v1/X25519".utf8),
      outputByteCount: 32)
  }
}

/// A private key, `AGE-SECRET-KEY-1…`.
package struct AgeIdentity: Sendable {
  private let key: Curve25519.KeyAgreement.PrivateKey

  package init(_ text: String) throws(AgeError) {
    guard let bytes = Bech32.decode(text, prefix: "AGE-SECRET-KEY-"),
      let key = try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: bytes)
    else { throw AgeError("an identity is not an X25519 key from age-keygen, or is protected by a passphrase") }
    self.key = key
  }

  /// Parses all keys in an identity file.
  package static func all(in file: String) throws(AgeError) -> [AgeIdentity] { try keyLines(file).map(Self.init) }

  package var recipient: AgeRecipient { AgeRecipient(bytes: Array(key.publicKey.rawRepresentation)) }

  /// Unwraps the file key; nil if the stanza is for another identity.
  func fileKey(in stanza: AgeHeader.Stanza) throws(AgeError) -> [UInt8]? {
    guard stanza.arguments.first == AgeRecipient.type else { return nil }
    guard stanza.arguments.count == 2, stanza.body.count == 32, let share = AgeHeader.bytes(stanza.arguments[1]),
      let secret = try? key.sharedSecretFromKeyAgreement(with: .init(rawRepresentation: share)), !secret.isZero
    else { throw AgeHeader.malformed }
    let box = try? ChaChaPoly.SealedBox(combined: AgeRecipient.nonce + stanza.body)
    return box.flatMap { try? ChaChaPoly.open($0, using: recipient.wrapKey(secret, share: share)) }.map(Array.init)
  }
}

extension SharedSecret {
  /// Whether the secret is all zeros. A low-order point yields this secret with any key, and the library does not
  /// reject it.
  fileprivate var isZero: Bool { SymmetricKey(data: self) == SymmetricKey(data: [UInt8](repeating: 0, count: 32)) }
}

/// Splits a key file into its keys. The file has one key per line, and comments that begin with `#`.
private func keyLines(_ file: String) throws(AgeError) -> [String] {
  let lines = file.split(whereSeparator: \.isNewline)
  let keys = lines.map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }.filter {
    !$0.isEmpty && $0.first != "#"
  }
  if keys.isEmpty { throw AgeError("the file has no key") }
  return keys
}
