package import Model
import ProconsulCertificates

/// The servers' record of a join token.
package struct JoinTokenRecord: Record {
  package enum Status: String, FieldChoice {
    case valid, expired, revoked
    case usedUp = "used-up"
  }

  static let countMax = 10_000
  static let lifetimeMax = GoDuration.hours(8760)
  /// How long an expired token is remembered, so that its holder is told why it no longer works.
  static let memory = GoDuration.hours(7 * 24)

  package var id = ""
  package var description = ""
  package var isServer = false
  /// The only node name under which a machine may join; "" for any.
  package var node = ""
  /// The partition that machines may join; "" for the default partition.
  package var partition = ""
  /// Distinguishes the partition from a later partition with the same name.
  var partitionID = ""
  /// The maximum number of uses; 0 for unlimited.
  package var usesMax = 0
  package var uses = 0
  /// How long the token's machines may be gone before they are forgotten; zero if they stay enrolled.
  package var forgetAfter = GoDuration.zero
  package var createdAt = Timestamp()
  package var expiresAt = Timestamp()
  /// The stored status is only `valid` or `revoked`; see `status(at:)`.
  package var status = Status.valid
  /// The hash of the token's secret. It never leaves the servers.
  var secretHash = ""

  package init() {}

  package var isEphemeral: Bool { forgetAfter > .zero }

  func status(at now: Timestamp) -> Status {
    if status == .revoked { return .revoked }
    if now >= expiresAt { return .expired }
    return usesMax > 0 && uses >= usesMax ? .usedUp : .valid
  }

  /// Gives the record its ID and secret.
  ///
  /// - Returns: the token's text, which cannot be derived from the record later.
  mutating func issue(in enrolled: EnrolledDatacenter, servers: [String]) throws(CertificatesError) -> Secret {
    let token = try JoinToken(for: self, enrolled, servers: servers)
    id = token.id
    secretHash = token.secret.digest
    return token.text
  }

  /// The record as it is shown to operators.
  func shown(at now: Timestamp) -> JoinTokenRecord {
    var shown = self
    shown.status = status(at: now)
    shown.secretHash = ""
    return shown
  }

  package static let schema = Schema<JoinTokenRecord>("JoinTokenRecord") {
    $0.field("ID", \.id)
    $0.field("Description", \.description)
    $0.field("Server", \.isServer)
    $0.field("Node", \.node)
    $0.field("Partition", \.partition)
    $0.field("PartitionID", \.partitionID, .omitEmpty)
    $0.field("MaxUses", \.usesMax)
    $0.field("Uses", \.uses)
    $0.field("ForgetAfter", \.forgetAfter, [.omitEmpty, .durationText])
    $0.field("CreateTime", \.createdAt)
    $0.field("ExpirationTime", \.expiresAt)
    $0.field("Status", \.status)
    $0.field("SecretHash", \.secretHash, .omitEmpty)
  }
}
