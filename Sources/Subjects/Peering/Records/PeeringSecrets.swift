import Model

/// The secrets of a peering. The API never shows them.
struct PeeringSecrets: Record, ProtobufMessage {
  struct Establishment: Record, ProtobufMessage {
    var secret = Secret()

    static let schema = Schema<Self>("pbpeering.Establishment") { $0.field("SecretID", \.secret, number: 1) }
    static let layout = schema.message
  }

  struct Stream: Record, ProtobufMessage {
    var active = Secret()
    /// Replaces the active one when the dialer first uses it.
    var pending = Secret()

    static let schema = Schema<Self>("pbpeering.Stream") {
      $0.field("ActiveSecretID", \.active, number: 1)
      $0.field("PendingSecretID", \.pending, number: 2)
    }
    static let layout = schema.message
  }

  var peeringID = ""
  /// The secret in the latest token, until it is used.
  var establishment: Establishment?
  var stream: Stream?

  static let schema = Schema<Self>("pbpeering.PeeringSecrets") {
    $0.field("PeerID", \.peeringID, number: 1)
    $0.field("Establishment", \.establishment, number: 2)
    $0.field("Stream", \.stream, number: 3)
  }
  static let layout = schema.message
}

/// One step in agreeing on a stream secret. Exactly one of the steps is set.
struct SecretsChange: ProtobufMessage, Sendable, Equatable {
  struct Step: ProtobufMessage, Sendable, Equatable {
    var secret = Secret()
    /// Only in an exchange, where `secret` is the establishment secret.
    var pending = Secret()

    static let layout = ProtobufLayout<Self> {
      $0.field(1, \.secret)
      $0.field(2, \.pending)
    }
  }

  var peeringID = ""
  /// The acceptor has generated a token.
  var generate: Step?
  /// The dialer has presented the token, and gets a pending stream secret for it.
  var exchange: Step?
  /// The dialer has used the pending secret.
  var promote: Step?
  /// At the dialer: the acceptor has answered with a stream secret.
  var establish: Step?

  var isEmpty: Bool { (generate ?? exchange ?? promote ?? establish) == nil }

  static let layout = ProtobufLayout<Self> {
    $0.field(1, \.peeringID)
    $0.field(2, \.generate)
    $0.field(3, \.exchange)
    $0.field(4, \.promote)
    $0.field(5, \.establish)
  }
}
