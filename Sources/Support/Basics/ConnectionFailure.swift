/// Why a connection could not be opened, or has ended.
public struct ConnectionFailure: Error, Sendable, Equatable, CustomStringConvertible {
  /// Chosen where the failure arises. Advice depends on it alone, because the description quotes host names.
  public enum Kind: Sendable {
    /// The name has no address, or the address refuses the connection or does not respond.
    case unreachable
    /// The peer has closed the connection without a reason.
    case closed
    case timedOut
    /// The peer does not speak TLS.
    case plaintext
    /// This side does not trust the CA of the peer's certificate.
    case unknownAuthority
    /// The peer does not trust this side's certificate.
    case distrusted
    /// A certificate of either side has expired, or is not valid yet.
    case validity
    /// A certificate is missing or revoked, or has the wrong names or purpose.
    case certificate
    /// TLS has failed for another reason.
    case handshake
    case other

    package var concernsCertificate: Bool { [.unknownAuthority, .distrusted, .validity, .certificate].contains(self) }
  }

  package static let closed = ConnectionFailure(.closed, "EOF")

  public let kind: Kind
  /// The reason in one line, in Consul's words where it has any.
  public let description: String

  public init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }

  package init(_ error: any Error) { self = error as? ConnectionFailure ?? ConnectionFailure(.other, "\(error)") }
}
