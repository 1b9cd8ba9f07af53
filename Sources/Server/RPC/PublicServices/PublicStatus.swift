import Model
import ProconsulGRPC
import ProconsulKernel
import ProconsulRaft

extension GRPCStatus {
  /// The status of a public call that the servers did not execute. It is the same whether the error arose here or was
  /// received as text.
  ///
  /// - Parameter invalid: the code for a request that they found fault with.
  init(public error: ServerError, invalid: Code = .invalidArgument) {
    let code: Code =
      switch error {
      case .tokenNotFound, .notBootstrapped: .unauthenticated
      case .permissionDenied, .denied, .peerRefused: .permissionDenied
      case .accessObjectNotFound: .invalidArgument
      case .rateLimited, .overloaded, .signingLimit, .tooManyCalls, .throttled: .resourceExhausted
      case .meshDisabled: .failedPrecondition
      case .noLeader, .noServers, .noPathToDatacenter, .datacenterUnreachable, .shuttingDown, .storage,
        .peerUnreachable:
        .unavailable
      case .invalid(let text), .rejected(let text): Self.code(of: text) ?? invalid
      }
    self.init(code, error.description)
  }

  private static func code(of text: String) -> Code? {
    let chain = ErrorChain(text)
    if preconditions.contains(where: chain.has) { return .failedPrecondition }
    return outages.contains(where: chain.has) ? .unavailable : nil
  }

  private static let preconditions = [MatchedPhrase.aclDisabled, ForwardingContext.needsTokenReplication.description]

  private static let outages = [
    MatchedPhrase.notLeader, ServerError(RaftError.leadershipLost).description,
    RPCError.connecting("").description, RPCError.timeout.description, RPCError.uncertainWrite,
    RPCError.broken("EOF").description,
  ]
}
