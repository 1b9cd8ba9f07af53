import Basics
import Crypto
import Model
import ProconsulJWT

/// The text of a token: `VERSION.ID.CONTENT.CHECKSUM` (wire/rpc.md, "Enrollment").
struct TokenEnvelope {
  private static let checksumDigits = 8

  let version: String
  let id: String
  let content: [UInt8]

  var text: Secret {
    let checked = "\(version).\(id).\(Base64URL.encode(content))"
    return Secret("\(checked).\(Self.checksum(of: checked))")
  }

  /// The checksum detects copying mistakes. It provides no security.
  private static func checksum(of text: String) -> String {
    Hexadecimal.text(SHA256.hash(data: Array(text.utf8)).prefix(checksumDigits / 2))
  }
}

extension TokenEnvelope {
  init(_ text: String, version: String) throws(JoinToken.Problem) {
    let parts = text.filter { !$0.isWhitespace }.split(separator: ".", omittingEmptySubsequences: false)
    guard parts[0] == version else { throw .notAToken }
    guard parts.count >= 4, parts[3].count >= Self.checksumDigits else { throw .cutOff }
    guard parts.count == 4, parts[3] == Self.checksum(of: parts.prefix(3).joined(separator: ".")),
      let content = Base64URL.decode(String(parts[2]))
    else { throw .damaged }
    self.init(version: version, id: String(parts[1]), content: content)
  }
}
