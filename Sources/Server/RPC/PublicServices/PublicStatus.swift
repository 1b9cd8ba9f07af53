import ProconsulGRPC
import ProconsulKernel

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
      case .meshDisabled, .featureUnavailable: .failedPrecondition
      case .noLeader, .noServers, .noPathToDatacenter, .datacenterUnreachable, .shuttingDown, .storage,
        .peerUnreachable, .interrupted:
        .unavailable
      default: invalid
      }
    self.init(code, error.description)
  }
}
