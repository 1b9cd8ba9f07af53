import Model
import NIOCore
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulRaft
import ProconsulRoutes
import Testing

@testable import ProconsulRPC

struct RemoteErrorTests {
  static let fixed: [ServerError] = [
    .noLeader, .noServers, .noPathToDatacenter(""), .datacenterUnreachable(""), .tokenNotFound, .notBootstrapped,
    .shuttingDown, .rateLimited(elsewhere: true), .rateLimited(elsewhere: false), .overloaded(elsewhere: true),
    .overloaded(elsewhere: false), .throttled, .signingLimit, .meshDisabled, .tooManyCalls, .lockout,
  ]

  /// Each error that has a text of its own, with the code that earlier releases know it by, and its HTTP status.
  static func worded(naming name: String) -> [(error: ServerError, code: String, status: Int)] {
    return [
      (NamespaceRefusal.missing(.partition(name)).serverError, "rejected", 400),
      (NamespaceRefusal.beingDeleted(.partition(name)).serverError, "rejected", 400),
      (NamespaceRefusal.overBudget(.partition(name), of: "keys", limit: 1).serverError, "rejected", 507),
      (NamespaceRefusal.overWriteRate(.partition(name), limit: 1).serverError, "rejected", 429),
      (StateError.unknownService(id: name, check: name).serverError, "rejected", 500),
      (StateError.invalidSession(id: name).serverError, "rejected", 500),
      (StateError.incompleteNode.serverError, "rejected", 500),
      (ServerError(RaftError.leadershipLost), "rejected", 500), (ServerError(RPCError.timeout), "rejected", 500),
      (
        ServerError(RPCError.connecting(.init(.unreachable, "dial tcp 192.0.2.1:8300: connection refused"))),
        "rejected", 500
      ),
      (.unknownMethod(RPCFailure.unknownMethod(name).text), "rejected", 500),
      (.unknownEntryKind("\(MatchedPhrase.unknownEntryKind): \(name)"), "invalid", 500),
      (.foreignTrustDomain("the CSR is for a different trust domain, \(name): use another"), "invalid", 500),
      (.objectNotFound(MatchedPhrase.queryNotFound), "invalid", 500),
      (.objectNotFound(MatchedPhrase.intentionNotFound), "invalid", 500),
      (.objectNotFound(MatchedPhrase.groupNotFound), "invalid", 500),
      (ForwardingContext.needsTokenReplication, "invalid", 500), (.lockout, "invalid", 409),
    ]
  }

  static let misleading =
    ((fixed + worded(naming: "a").map(\.error)).map(\.description) + ["EOF", "stream closed", MatchedPhrase.notLeader])
    .flatMap { [$0, "a: \($0)", "\": failed: \($0)"] }

  private func denial(of key: String) -> ServerError {
    .denied(AccessRefusal(.keyRead(key), accessor: "a", isAnonymous: false))
  }

  private func received(_ failure: RPCFailure) throws -> RemoteError {
    RemoteError(
      failure.text, coded: try CodedError(decoding: ByteBuffer(bytes: failure.coded?.messagePack ?? RPCBody.empty)))
  }

  private func isRetried(_ error: RemoteError) -> Bool {
    RouteError.remote(.remote(error)).allowsRetry(
      of: RouteRequirements("KVS.Get", QueryOptions(in: .default)), byClient: true)
  }

  @Test(arguments: fixed)
  func `An error with a fixed message is recognised with and without its code`(error: ServerError) throws {
    #expect(try received(RPCFailure(error)).meaning == error)
    #expect(RemoteError("rpc error making call: raft apply failed: \(error)").meaning == error)
    #expect(RemoteError("rpc error: code = Unknown desc = \(error)").meaning == error)
  }

  @Test(arguments: misleading)
  func `A coded error is the same after two hops, whatever it says`(text: String) throws {
    let errors: [ServerError] = [
      denial(of: text), .permissionDenied(text), .accessObjectNotFound(text), .invalid(text), .rejected(text),
      .storage(text), .peerRefused(text), .peerUnreachable(text), .interrupted(text), .objectNotFound(text),
      .featureUnavailable(text), .unknownMethod(text), .unknownEntryKind(text), .unwritableNamespace(text),
      .overBudget(text), .overWriteRate(text), .nodeRefused(text), .unknownService(text), .foreignTrustDomain(text),
    ]
    for error in errors {
      let forwarded = try received(RPCFailure(forwarded: .remote(try received(RPCFailure(error)))))
      #expect(forwarded.meaning == error)
      #expect(!isRetried(forwarded) && !forwarded.isLostConnection)
    }
  }

  @Test(arguments: misleading)
  func `What an error without a code quotes is not its type`(name: String) {
    #expect(RemoteError("rpc error making call: \(denial(of: name))").meaning == denial(of: name))
    for text in ["invalid session \"\(name)\"", "invalid node name: \(name)", "failed to find '\(name)'"] {
      #expect(RemoteError(text).meaning == .rejected("rpc error making call: \(text)"))
      #expect(!isRetried(RemoteError(text)))
    }
  }

  @Test(arguments: misleading)
  func `An error keeps its type and status from this release, an earlier one and Consul`(name: String) throws {
    for (error, code, status) in Self.worded(naming: name) {
      #expect(HTTPError(error).status.code == status)
      #expect(try received(RPCFailure(error)).meaning == error)
      #expect(CodedError(error).code == code)
      #expect(RemoteError("\(error)", coded: CodedError(code: code, message: "\(error)")).meaning == error)
      let uncoded = RemoteError("rpc error making call: \(error)").meaning
      #expect(CodedError(uncoded).kind == CodedError(error).kind && HTTPError(uncoded).status.code == status)
      #expect(uncoded.description.hasSuffix(error.description))
    }
  }

  @Test(arguments: [
    RPCError.broken(.init(.other, "connection reset by peer")), .broken(.closed), .timeout,
    .connecting(.init(.unreachable, "refused")),
  ])
  func `A call that a follower lost is interrupted for its client, too`(error: RPCError) throws {
    let failure = RPCFailure(forwarded: error)
    #expect(try received(failure).meaning == .interrupted("rpc error making call: \(failure.text)"))
  }

  @Test func `Only a complaint about a CSR is one`() {
    for text in ["SPIFFE ID in CSR must be an agent ID", "the CSR has 2 URI SANs", "CSR asks for the name of a server"]
    {
      #expect(RemoteError(text, prefix: "").meaning == .invalid(text))
    }
    #expect(RemoteError("Unknown node CSR-1", prefix: "").meaning == .rejected("Unknown node CSR-1"))
  }

  @Test func `The code decides if the kind is that of a later release`() {
    var coded = CodedError(.invalid("no"))
    coded.kind = "too-late"
    #expect(RemoteError("no", coded: coded).meaning == .invalid("no"))
  }

  @Test func `The text decides if the code is that of a later release`() {
    var coded = CodedError(.noLeader)
    coded.code = "electing"
    #expect(RemoteError(MatchedPhrase.noLeader, coded: coded).meaning == .noLeader)
  }
}
