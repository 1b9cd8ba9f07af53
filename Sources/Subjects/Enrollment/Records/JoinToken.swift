import Basics
import Crypto
package import Model
import ProconsulCertificates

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
  /// The addresses of the server ports, as `host:port`. A token that was created offline may have none.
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
    let envelope = try TokenEnvelope(text, version: Self.version)
    let content = envelope.content
    let fields = String(decoding: content.dropFirst(Self.secretSize + Self.pinSize), as: UTF8.self)
      .split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    guard fields.count > 6, let expiry = UInt32(fields[1]) else { throw .damaged }
    id = envelope.id
    secretBytes = Array(content.prefix(Self.secretSize))
    pin = Array(content.dropFirst(Self.secretSize).prefix(Self.pinSize))
    isServer = fields[0] == "s"
    expiresAt = Timestamp(unixSeconds: Int64(expiry))
    datacenter = fields[2]
    domain = fields[3]
    partition = fields[4]
    node = fields[5]
    servers = fields[6...].filter { !$0.isEmpty }
  }

  var text: Secret {
    let limits = [isServer ? "s" : "c", String(expiresAt.unixSeconds), datacenter, domain, partition, node]
    let fields = (limits + [servers.joined(separator: ",")]).joined(separator: ",")
    return TokenEnvelope(version: Self.version, id: id, content: secretBytes + pin + Array(fields.utf8)).text
  }

  /// The CAs among `authorities`, in PEM, that the token trusts: those with the pinned key, and for a server also one
  /// that comes with the `endorsement` of this token.
  package func pinned(among authorities: [String]) -> [String] {
    authorities.compactMap { text in
      guard let authority = try? SignedCertificate(pem: text) else { return nil }
      let isEndorsed = isServer && authorities.contains(Self.endorsement(of: text, secretHash: secret.digest))
      return isEndorsed || authority.publicKey.identifier == pin ? authority.pem : nil
    }
  }

  /// Proves to the holder of a token that a CA comes from someone who knows the token's record. Unlike the pin, this
  /// works after any number of rotations. It is not for tokens of client agents, whose holders could deceive each other.
  static func endorsement(of authority: String, secretHash: String) -> String {
    let key = SymmetricKey(data: Array(secretHash.utf8))
    return Hexadecimal.text(Array(HMAC<SHA256>.authenticationCode(for: Array(authority.utf8), using: key)))
  }
}
