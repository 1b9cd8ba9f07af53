import Model

/// The failures that callers tell apart, although HTTP reports them only as text. This is the only place that
/// classifies such texts.
package enum FailureKind: Sendable, Equatable {
  case noAgent, plaintextPort, unknownAuthority
  case noLeader, noServers, unknownDatacenter
  case unknownToken, anonymousDenied
  case unknownMethod, unknownEntryKind, featureDisabled
  case missingNode, repeatedIntention, intentionInEntry, malformedDuration, notAnArchive

  /// Classifies the body of an error response.
  package init?(body: String) {
    let chain = ErrorChain(body)
    let match = Self.leading.first { chain.has($0.phrase) } ?? Self.inner.first { chain.says($0.phrase) }
    guard let match else { return nil }
    self = match.kind
  }

  package init?(_ error: any Error) {
    switch error as? ClientError {
    case .unexpectedStatus(_, let body) where body.hasPrefix(Self.loginPrefix):
      self.init(body: String(body.drop { $0 != ":" }.dropFirst(2)))
    case .unexpectedStatus(_, let body): self.init(body: body)
    case .noResponse(_, _, let cause):
      guard let kind = Self.onConnecting[cause.kind] else { return nil }
      self = kind
    default: return nil
    }
  }

  /// A failed login puts this and the name of its auth method before the body.
  static let loginPrefix = "login with auth method "

  private static let leading: [(phrase: String, kind: FailureKind)] = [
    (MatchedPhrase.noLeader, .noLeader), (MatchedPhrase.noServers, .noServers),
    (MatchedPhrase.noPathToDatacenter, .unknownDatacenter), (MatchedPhrase.aclNotFound, .unknownToken),
    (MatchedPhrase.aclNotBootstrapped, .unknownToken),
    ("\(MatchedPhrase.permissionDenied): anonymous token lacks", .anonymousDenied),
    (MatchedPhrase.unknownMethod, .unknownMethod), (MatchedPhrase.unknownEntryKind, .unknownEntryKind),
    (MatchedPhrase.aclDisabled, .featureDisabled), (MatchedPhrase.meshDisabled, .featureDisabled),
    ("peering must be enabled", .featureDisabled), (MatchedPhrase.Recorded.missingNode, .missingNode),
    ("gzip: invalid header", .notAnArchive),
  ]

  private static let inner: [(phrase: String, kind: FailureKind)] = [
    ("repeats the source", .repeatedIntention), ("are managed as a service-intentions config entry", .intentionInEntry),
    ("time: invalid duration", .malformedDuration), ("time: missing unit", .malformedDuration),
  ]

  private static let onConnecting: [ConnectionFailure.Kind: FailureKind] = [
    .unreachable: .noAgent, .plaintext: .plaintextPort, .unknownAuthority: .unknownAuthority,
  ]
}
