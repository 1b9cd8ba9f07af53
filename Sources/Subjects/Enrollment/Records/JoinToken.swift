import Basics
import Crypto
package import Model
import ProconsulCertificates
import ProconsulJWT

/// The string with which a machine joins: `join1.ID.CONTENT.CHECKSUM` (wire/rpc.md, "Enrollment").
///
/// The servers enforce their own `JoinTokenRecord`. The limits in the string only tell the agent what to ask for.
package struct JoinToken: Sendable, Equatable {
  package enum Problem: Error, Equatable, CustomStringConvertible {
    case notAToken, cutOff, damaged

    package var description: String {
      switch self {
      case .notAToken:
        "this is not a join token: one from `consul operator join-token create` begins with \"\(JoinToken.version).\""
      case .cutOff: "the join token is cut off: copy all of it, on one line"
      case .damaged: "the join token is damaged, because it does not match its checksum: copy it again"
      }
    }
  }

  private static let version = "join1"
  private static let secretSize = 20
  private static let pinSize = 32
  private static let checksumDigits = 8

  package var id = ""
  private var secretBytes: [UInt8] = []
  /// The SHA-256 of the agent CA's public key.
  var pin: [UInt8] = []
  package var isServer = false
  package var expiresAt = Timestamp()
  package var datacenter = ""
  package var domain = ""
  package var partition = ""
  package var node = ""
  /// The addresses of the server ports, as `host:port`.
  package var servers: [String] = []

  package var secret: Secret { Secret(Base64.encode(secretBytes)) }

  /// A token with a new id and secret.
  init(for record: JoinTokenRecord, _ enrolled: EnrolledDatacenter, servers: [String]) throws(CertificatesError) {
    func random(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: 0...255) } }
    id = Hexadecimal.text(random(6))
    secretBytes = random(Self.secretSize)
    pin = try SignedCertificate(pem: enrolled.authority.certificate).publicKey.identifier
    isServer = record.isServer
    expiresAt = record.expiresAt
    datacenter = enrolled.name
    domain = enrolled.domain
    partition = record.partition
    node = record.node
    self.servers = servers
  }

  package init(_ text: String) throws(Problem) {
    let text = text.filter { !$0.isWhitespace }
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    guard parts[0] == Self.version else { throw .notAToken }
    guard parts.count >= 4, parts[3].count >= Self.checksumDigits else { throw .cutOff }
    guard parts.count == 4, parts[3] == Self.checksum(of: parts.prefix(3).joined(separator: ".")),
      let content = Base64URL.decode(String(parts[2]))
    else { throw .damaged }
    let fields = String(decoding: content.dropFirst(Self.secretSize + Self.pinSize), as: UTF8.self)
      .split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    guard fields.count > 6, let expiry = UInt32(fields[1]) else { throw .damaged }
    id = String(parts[1])
    secretBytes = Array(content.prefix(Self.secretSize))
    pin = Array(content.dropFirst(Self.secretSize).prefix(Self.pinSize))
    isServer = fields[0] == "s"
    expiresAt = Timestamp(unixSeconds: Int64(expiry))
    datacenter = fields[2]
    domain = fields[3]
    partition = fields[4]
    node = fields[5]
    servers = Array(fields[6...])
  }

  var text: Secret {
    let fields = [isServer ? "s" : "c", String(expiresAt.unixSeconds), datacenter, domain, partition, node] + servers
    let content = Base64URL.encode(secretBytes + pin + Array(fields.joined(separator: ",").utf8))
    let checked = "\(Self.version).\(id).\(content)"
    return Secret("\(checked).\(Self.checksum(of: checked))")
  }

  /// The checksum detects copying mistakes. It provides no security.
  private static func checksum(of text: String) -> String {
    Hexadecimal.text(SHA256.hash(data: Array(text.utf8)).prefix(checksumDigits / 2))
  }

  /// The CAs among `authorities`, in PEM, that have the pinned key. Only the holder of that key can issue certificates
  /// under them.
  package func pinned(among authorities: [String]) -> [String] {
    authorities.compactMap { try? SignedCertificate(pem: $0) }.filter { $0.publicKey.identifier == pin }.map(\.pem)
  }
}
