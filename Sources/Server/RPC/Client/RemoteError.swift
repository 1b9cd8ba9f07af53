import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulRaft

/// An error that another server returned. This is the only place that classifies such errors (wire/rpc.md, section 6).
package struct RemoteError: Sendable, Equatable {
  /// The prefix that each forwarding server adds to an error.
  static let hopPrefix = "rpc error making call: "

  /// The error text exactly as it was received.
  let text: String
  /// The structured error. Nil from Consul, and if a server failed to forward the call.
  let coded: CodedError?
  let meaning: ServerError

  /// - Parameter prefix: what Consul's agent would put before the text.
  init(_ text: String, coded: CodedError? = nil, prefix: String = hopPrefix) {
    self.text = text
    self.coded = coded?.code.isEmpty == false ? coded : nil
    meaning = self.coded?.meaning ?? Self.meaning(of: prefix + text)
  }

  /// Whether a Consul server lost the leadership before it logged the request.
  var asksForRetry: Bool {
    coded == nil && [MatchedPhrase.notLeader, MatchedPhrase.resubmitChunks].contains(where: ErrorChain(text).has)
  }

  /// Whether a Consul server lost its own connection to another server.
  var isLostConnection: Bool {
    coded == nil && ["EOF", "unexpected EOF", "stream closed", "session shutdown"].contains(ErrorChain(text).root)
  }

  private static func meaning(of text: String) -> ServerError {
    let chain = ErrorChain(text)
    if let text = chain.cause(MatchedPhrase.permissionDenied) {
      return AccessRefusal(described: text).map { .denied($0) } ?? .permissionDenied(described: text)
    }
    if let text = chain.cause("\(MatchedPhrase.aclNotFound): ") { return .accessObjectNotFound(described: text) }
    if let error = ServerError.withFixedMessages.first(where: { chain.has($0.description) }) { return error }
    if chain.has(MatchedPhrase.rateLimitExceeded) { return .rateLimited(elsewhere: false) }
    if let error = ServerError.byPhrase(text) { return error }
    if chain.mentions(MatchedPhrase.differentTrustDomain) { return .foreignTrustDomain(text) }
    return ["CSR ", "the CSR", "SPIFFE ID in CSR"].contains(where: chain.has) ? .invalid(text) : .rejected(text)
  }
}

/// The body of an error response, which Consul ignores. It describes the error as it arose on the original server.
struct CodedError: Record {
  var code = ""
  /// Refines `code`.
  var kind = ""
  var message = ""

  init() {}

  init(code: String, message: String) {
    self.code = code
    self.message = message
  }

  init(_ error: ServerError) {
    self.init(code: error.code, message: error.description)
    kind = ServerError.kinds.first { $0.error(message) == error }?.name ?? ""
  }

  /// The error that the code stands for; nil for a code that only a later release knows.
  var meaning: ServerError? {
    let refined = ServerError.kinds.first { $0.name == kind }?.error(message) ?? .byPhrase(message)
    if let refined, refined.code == code { return refined }
    let refusal = AccessRefusal(described: message).flatMap { $0.description == message ? $0 : nil }
    let candidates: [ServerError] = [
      refusal.map { .denied($0) } ?? .permissionDenied(described: message), .accessObjectNotFound(described: message),
      .invalid(message), .rejected(message), .storage(message), .peerRefused(message), .peerUnreachable(message),
    ]
    return (candidates + ServerError.withFixedMessages).first { $0.code == code }
  }

  static let schema = Schema<CodedError>("CodedError") {
    $0.field("Code", \.code)
    $0.field("Kind", \.kind)
    $0.field("Message", \.message)
  }
}

extension ServerError {
  /// The error's code on the wire. The codes are part of the protocol between releases.
  fileprivate var code: String {
    switch self {
    case .noLeader: "no-leader"
    case .noServers: "no-servers"
    case .noPathToDatacenter: "unknown-datacenter"
    case .datacenterUnreachable: "datacenter-unreachable"
    case .permissionDenied, .denied: "denied"
    case .tokenNotFound: "unknown-token"
    case .notBootstrapped: "not-bootstrapped"
    case .accessObjectNotFound: "unknown-acl-object"
    case .invalid, .objectNotFound, .featureUnavailable, .unknownEntryKind, .foreignTrustDomain, .lockout: "invalid"
    case .rejected, .interrupted, .unknownMethod, .unwritableNamespace, .overBudget, .overWriteRate,
      .nodeRefused, .unknownService:
      "rejected"
    case .storage: "storage"
    case .shuttingDown: "shutting-down"
    case .rateLimited(let elsewhere): elsewhere ? "server-rate" : "leader-rate"
    case .overloaded(let elsewhere): elsewhere ? "server-overloaded" : "leader-overloaded"
    case .throttled: "throttled"
    case .signingLimit: "signing-rate"
    case .meshDisabled: "mesh-disabled"
    case .tooManyCalls: "agent-rate"
    case .peerRefused: "peer-refused"
    case .peerUnreachable: "peer-unreachable"
    }
  }

  /// The cases that share their code with others, and the phrases that identify them if they arrive without a kind.
  fileprivate static let kinds: [(name: String, error: @Sendable (String) -> ServerError, phrases: [String])] = [
    ("invalid", invalid, []), ("rejected", rejected, []),
    ("unwritable-namespace", unwritableNamespace, [MatchedPhrase.unwritableNamespace]),
    ("over-budget", overBudget, [MatchedPhrase.overBudget]),
    ("over-write-rate", overWriteRate, [MatchedPhrase.overWriteRate]),
    (
      "not-found", objectNotFound,
      [MatchedPhrase.queryNotFound, MatchedPhrase.intentionNotFound, MatchedPhrase.groupNotFound]
    ),
    ("no-feature", featureUnavailable, [MatchedPhrase.aclDisabled, "\(ForwardingContext.needsTokenReplication)"]),
    ("unknown-method", unknownMethod, [MatchedPhrase.unknownMethod]),
    ("unknown-entry-kind", unknownEntryKind, [MatchedPhrase.unknownEntryKind]),
    ("node-refused", nodeRefused, [MatchedPhrase.nodeRejected]),
    ("unknown-service", unknownService, [MatchedPhrase.unknownServiceID, MatchedPhrase.missingService]),
    ("foreign-trust-domain", foreignTrustDomain, ["the CSR is for a \(MatchedPhrase.differentTrustDomain)"]),
    ("lockout", { _ in .lockout }, [MatchedPhrase.lockout]), ("interrupted", interrupted, outages),
  ]

  private static let outages = [
    MatchedPhrase.notLeader, RaftError.leadershipLost.description, RPCError.uncertainWrite,
    RPCError.connecting(.init(.other, "")).description, RPCError.timeout.description,
    RPCError.broken(.closed).description,
  ]

  /// The case of `kinds` whose phrase begins a text. The refusal of a namespace loses its wrappers.
  fileprivate static func byPhrase(_ text: String) -> ServerError? {
    let chain = ErrorChain(text)
    for (_, error, phrases) in kinds {
      guard let cause = phrases.lazy.compactMap(chain.cause).first else { continue }
      return error(error(cause).isNamespaceRefusal ? cause : text)
    }
    return nil
  }

  fileprivate static let withFixedMessages: [ServerError] = [
    .noLeader, .noServers, .noPathToDatacenter(""), .datacenterUnreachable(""), .tokenNotFound, .notBootstrapped,
    .shuttingDown, .rateLimited(elsewhere: true), .rateLimited(elsewhere: false), .overloaded(elsewhere: true),
    .overloaded(elsewhere: false), .throttled, .signingLimit, .meshDisabled, .tooManyCalls,
  ]

  fileprivate static func permissionDenied(described text: String) -> ServerError {
    .permissionDenied(detail(of: text, after: MatchedPhrase.permissionDenied))
  }

  fileprivate static func accessObjectNotFound(described text: String) -> ServerError {
    .accessObjectNotFound(detail(of: text, after: MatchedPhrase.aclNotFound))
  }

  private static func detail(of text: String, after phrase: String) -> String {
    String(text.dropFirst(phrase.count).drop { $0 == ":" || $0 == " " })
  }
}
