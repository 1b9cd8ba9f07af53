import Model
import NIOCore
import ProconsulAuthorization
import ProconsulKernel
import ProconsulRPCFraming
import Testing

@testable import ProconsulRPC

struct RemoteErrorTests {
  static let fixed: [ServerError] = [
    .noLeader, .noServers, .noPathToDatacenter(""), .datacenterUnreachable(""), .tokenNotFound, .notBootstrapped,
    .shuttingDown, .rateLimited(elsewhere: true), .rateLimited(elsewhere: false), .overloaded(elsewhere: true),
    .overloaded(elsewhere: false), .throttled, .signingLimit, .meshDisabled, .tooManyCalls,
  ]

  static let misleading =
    (fixed.map(\.description) + ["EOF", "stream closed", MatchedPhrase.notLeader, MatchedPhrase.overBudget])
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
      .storage(text),
      .peerRefused(text), .peerUnreachable(text),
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
    for text in ["invalid session \"\(name)\"", "invalid config entry kind: \(name)", "failed to find '\(name)'"] {
      #expect(RemoteError(text).meaning == .rejected("rpc error making call: \(text)"))
      #expect(!isRetried(RemoteError(text)))
    }
  }

  @Test func `The text decides if the code is that of a later release`() {
    var coded = CodedError(.noLeader)
    coded.code = "electing"
    #expect(RemoteError(MatchedPhrase.noLeader, coded: coded).meaning == .noLeader)
  }
}
