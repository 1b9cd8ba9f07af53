import Crypto
import ProconsulCodec

/// The text at the start of an encrypted file. It holds the file key, wrapped once for each recipient.
struct AgeHeader {
  struct Stanza {
    let arguments: [String]
    let body: [UInt8]
  }

  static let version = "age-encryption.org/v1"
  static let malformed = AgeError("the header of the encrypted file is damaged")
  /// The maximum size of a header in bytes, which is enough for about 600 recipients.
  static let sizeMax = 64 << 10
  private static let lineLength = 64
  private static let mark = Array("\n---".utf8)

  let stanzas: [Stanza]
  /// The size of the header in bytes.
  let size: Int
  private let signed: [UInt8]
  private let code: [UInt8]

  static func encode(_ stanzas: [Stanza], fileKey: [UInt8]) -> [UInt8] {
    // The body of an X25519 stanza fits on one line.
    let lines = [version] + stanzas.flatMap { ["-> " + $0.arguments.joined(separator: " "), text($0.body)] }
    precondition(stanzas.allSatisfy { $0.body.count < 48 }, "a body is shorter than one line of 64 base64 characters")
    let signed = Array(lines.joined(separator: "\n").utf8) + mark
    let code = HMAC<SHA256>.authenticationCode(for: signed, using: codeKey(fileKey))
    return signed + " \(text(Array(code)))\n".utf8
  }

  /// Parses a header. Returns nil if `bytes` does not contain all of it yet.
  init?(beginning bytes: [UInt8]) throws(AgeError) {
    let head = bytes.prefix(Self.sizeMax)
    guard let mark = head.firstRange(of: Self.mark), let end = head[mark.upperBound...].firstIndex(of: 0x0A) else {
      guard head.count < Self.sizeMax else { throw Self.malformed }
      return nil
    }
    let lastLine = String(decoding: head[mark.upperBound..<end], as: UTF8.self)
    var lines = head[..<mark.lowerBound].split(separator: 0x0A, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }[...]
    guard lines.popFirst() == Self.version, lastLine.first == " ", let code = Self.bytes(String(lastLine.dropFirst()))
    else { throw Self.malformed }
    var stanzas: [Stanza] = []
    while let line = lines.popFirst() {
      let words = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
      guard words.first == "->", words.count > 1,
        words.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy { (0x21...0x7E).contains($0) } }),
        let last = lines.firstIndex(where: { $0.utf8.count != Self.lineLength }),
        lines[last].utf8.count < Self.lineLength,
        let body = Self.bytes(lines[...last].joined())
      else { throw Self.malformed }
      stanzas.append(Stanza(arguments: Array(words.dropFirst()), body: body))
      lines = lines[(last + 1)...]
    }
    // A passphrase also authenticates the file's author, so the format allows no other recipient with it.
    if stanzas.count > 1, stanzas.contains(where: { $0.arguments.first == "scrypt" }) { throw Self.malformed }
    self.stanzas = stanzas
    self.code = code
    signed = Array(head[..<mark.upperBound])
    size = end + 1
  }

  func isAuthentic(fileKey: [UInt8]) -> Bool {
    HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: signed, using: Self.codeKey(fileKey))
  }

  private static func codeKey(_ fileKey: [UInt8]) -> SymmetricKey {
    HKDF<SHA256>.deriveKey(
      inputKeyMaterial: SymmetricKey(data: fileKey), info: Array("header".utf8), outputByteCount: 32)
  }

  /// Base64 without padding.
  static func text(_ bytes: [UInt8]) -> String { Base64.encode(bytes).filter { $0 != "=" } }

  /// Decodes base64 without padding; nil unless the text is in the canonical form that `text` produces.
  static func bytes(_ text: String) -> [UInt8]? {
    Base64.decode(unpadded: text).flatMap { Self.text($0) == text ? $0 : nil }
  }
}
