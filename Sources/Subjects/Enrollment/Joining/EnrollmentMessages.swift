package import Model

/// The request with which a machine joins, and later renews its certificate and learns of new keys.
package struct EnrollmentCall: Record {
  package static let method = "Enrollment.Enroll"
  /// The method that lists the agent CAs. It needs no secret, so a machine can call it before it has verified the server.
  package static let authoritiesMethod = "Enrollment.Authorities"
  /// Ends that list on a provisional server. Any other response comes from an existing datacenter.
  package static let provisionalMark = "provisional"

  package var node = ""
  package var partition = ""
  package var nodeID = ""
  package var isServer = false
  /// The machine's own secret. The machine stores it on disk before the first call, so a repeated join uses the token
  /// only once.
  package var secret = Secret()
  package var joinTokenID = ""
  package var joinSecret = Secret()
  /// The machine's current certificate, in PEM; "" if it has none yet.
  package var certificate = ""
  /// A CSR in PEM. Only its key is used, since the servers choose the names. Servers send no CSR.
  package var signingRequest = ""
  /// The `ExtraNames` that a client agent wants in its certificate.
  package var extraNames: [String] = []

  package init() {}

  package static let schema = Schema<EnrollmentCall>("EnrollmentCall") {
    $0.field("Node", \.node)
    $0.field("Partition", \.partition)
    $0.field("NodeID", \.nodeID)
    $0.field("Server", \.isServer)
    $0.field("Secret", \.secret)
    $0.field("JoinTokenID", \.joinTokenID)
    $0.field("JoinSecret", \.joinSecret)
    $0.field("Certificate", \.certificate)
    $0.field("CSR", \.signingRequest)
    $0.field("ExtraNames", \.extraNames)
  }
}

/// The response to an `EnrollmentCall`. It contains either a grant or a refusal.
package struct EnrollmentAnswer: Record {
  package var grant: Grant?
  /// The certificate chain in PEM; "" for a server.
  package var certificate = ""
  /// A sentence for each of the `ExtraNames` that the certificate lacks.
  package var refusedNames: [String] = []
  /// Whether the server had caught up with the leader.
  package var isCurrent = false
  package var refusal: EnrollmentRefusal?

  package init() {}

  package static let schema = Schema<EnrollmentAnswer>("EnrollmentAnswer") {
    $0.field("Grant", \.grant)
    $0.field("Certificate", \.certificate)
    $0.field("RefusedNames", \.refusedNames)
    $0.field("Current", \.isCurrent)
    $0.field("Refusal", \.refusal)
  }
}

package struct EnrollmentRefusal: Record, Error, CustomStringConvertible {
  package enum Kind: String, FieldChoice {
    /// The same call may succeed later, or at another server.
    case later
    case denied
    case unknownToken = "unknown-token"
    case expelled
  }

  package var kind = Kind.later
  package var description = ""

  package init() {}

  package init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }

  package static let schema = Schema<EnrollmentRefusal>("EnrollmentRefusal") {
    $0.field("Kind", \.kind)
    $0.field("Reason", \.description)
  }
}
