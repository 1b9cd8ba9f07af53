import Crypto

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// The chunks after the header. Each is authenticated with its position, and with whether it is the last.
private struct Payload {
  static let nonceSize = 16
  static let chunkSize = 64 << 10
  static let tagSize = 16

  private let key: SymmetricKey
  private var counter: UInt64 = 0

  init(fileKey: [UInt8], nonce: [UInt8]) {
    key = HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: fileKey), salt: nonce, info: Array("payload".utf8), outputByteCount: 32)
  }

  private mutating func nextNonce(isLast: Bool) -> [UInt8] {
    defer { counter += 1 }
    return (0..<11).reversed().map { UInt8(truncatingIfNeeded: counter >> (8 * $0)) } + [isLast ? 1 : 0]
  }

  mutating func seal(_ chunk: ArraySlice<UInt8>, isLast: Bool) throws -> [UInt8] {
    precondition(
      chunk.count == Self.chunkSize || (isLast && chunk.count < Self.chunkSize), "only the last chunk may be short")
    let box = try ChaChaPoly.seal(chunk, using: key, nonce: .init(data: nextNonce(isLast: isLast)))
    return Array(box.ciphertext) + box.tag
  }

  mutating func open(_ chunk: ArraySlice<UInt8>, isLast: Bool) throws(AgeError) -> [UInt8] {
    let mayBeEmpty = counter == 0
    guard let box = try? ChaChaPoly.SealedBox(combined: nextNonce(isLast: isLast) + chunk),
      let content = try? ChaChaPoly.open(box, using: key), mayBeEmpty || !content.isEmpty
    else { throw AgeError("the encrypted file is damaged or incomplete") }
    return Array(content)
  }
}

/// Encrypts one file.
package struct AgeEncryptor {
  private let fileKey = Self.random(count: 16)
  private var payload: Payload
  /// The header, which is sent before the first chunk.
  private var header: [UInt8]
  /// The bytes not yet encrypted. A chunk is sealed only once it is known whether it is the last.
  private var pending: [UInt8] = []

  package init(to recipients: [AgeRecipient]) throws {
    let nonce = Self.random(count: Payload.nonceSize)
    let stanzas = try recipients.map { [fileKey] in try $0.stanza(for: fileKey) }
    header = AgeHeader.encode(stanzas, fileKey: fileKey) + nonce
    payload = Payload(fileKey: fileKey, nonce: nonce)
    guard !stanzas.isEmpty, header.count <= AgeHeader.sizeMax else {
      throw AgeError("a file needs 1 to 600 recipients")
    }
  }

  private static func random(count: Int) -> [UInt8] { (0..<count).map { _ in .random(in: .min ... .max) } }

  /// A decryptor for this file that needs no identity, so that the writer can verify its output.
  package var decryptor: AgeDecryptor { AgeDecryptor { [fileKey] _ in fileKey } }

  /// - Returns: the next bytes of the encrypted file.
  package mutating func consume(_ bytes: [UInt8]) throws -> [UInt8] {
    var output = exchange(&header, with: [])
    var rest = (exchange(&pending, with: []) + bytes)[...]
    while rest.count > Payload.chunkSize {
      output += try payload.seal(rest.prefix(Payload.chunkSize), isLast: false)
      rest = rest.dropFirst(Payload.chunkSize)
    }
    pending = Array(rest)
    return output
  }

  package mutating func finish() throws -> [UInt8] { try header + payload.seal(pending[...], isLast: true) }
}

/// Decrypts one file. Its output is authentic, but complete only once `finish` has returned.
package struct AgeDecryptor {
  private let fileKey: (AgeHeader) throws(AgeError) -> [UInt8]?
  /// Nil until the header is complete.
  private var payload: Payload?
  private var pending: [UInt8] = []

  fileprivate init(fileKey: @escaping (AgeHeader) throws(AgeError) -> [UInt8]?) { self.fileKey = fileKey }

  package init(with identities: [AgeIdentity]) {
    self.init { header throws(AgeError) in
      for stanza in header.stanzas {
        for identity in identities {
          if let key = try identity.fileKey(in: stanza) { return key }
        }
      }
      return nil
    }
  }

  /// Whether a file that begins with these bytes is an `age` file, binary or armored.
  package static func isEncrypted(beginning bytes: some Collection<UInt8>) -> Bool {
    bytes.starts(with: AgeHeader.version.utf8) || bytes.starts(with: armor)
  }

  private static let armor = Array("-----BEGIN AGE ENCRYPTED FILE-----".utf8)

  /// - Returns: the next bytes of the content.
  package mutating func consume(_ bytes: [UInt8]) throws(AgeError) -> [UInt8] {
    pending += bytes
    if payload == nil { payload = try begin() }
    guard var payload else { return [] }
    var output: [UInt8] = []
    var rest = pending[...]
    let size = Payload.chunkSize + Payload.tagSize
    while rest.count > size {
      output += try payload.open(rest.prefix(size), isLast: false)
      rest = rest.dropFirst(size)
    }
    pending = Array(rest)
    self.payload = payload
    return output
  }

  package mutating func finish() throws(AgeError) -> [UInt8] {
    guard var payload else { throw AgeHeader.malformed }
    return try payload.open(pending[...], isLast: true)
  }

  /// Consumes the header and the nonce from `pending`; nil until both have arrived.
  private mutating func begin() throws(AgeError) -> Payload? {
    if pending.starts(with: Self.armor) { throw AgeError("armored files are not supported; use `age --decrypt` first") }
    guard let header = try AgeHeader(beginning: pending), pending.count >= header.size + Payload.nonceSize else {
      return nil
    }
    guard let key = try fileKey(header) else {
      throw AgeError("the file is not encrypted to any of the given identities")
    }
    guard header.isAuthentic(fileKey: key) else { throw AgeHeader.malformed }
    let nonce = Array(pending[header.size...].prefix(Payload.nonceSize))
    pending.removeFirst(header.size + nonce.count)
    return Payload(fileKey: key, nonce: nonce)
  }
}
