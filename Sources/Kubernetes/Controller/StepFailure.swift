import ConsulClient

/// Why a step for one object has not succeeded. Every failure is retried.
struct StepFailure: Error, Equatable {
  enum Cause {
    /// The object has to change.
    case invalid
    /// The API server or the servers have refused the request with a 4xx status.
    case refused
    /// Status 500, which the servers return both for conflicts between entries and for their own problems.
    case serverError
    /// Overload, a timeout or a concurrent change, which say nothing about the object.
    case temporary
  }

  static let unanswered = StepFailure(.temporary, "the API server has not answered yet")

  let cause: Cause
  let message: String

  init(_ cause: Cause, _ message: String) {
    self.cause = cause
    self.message = message
  }

  init(_ error: any Error) {
    switch error {
    case let problem as ObjectProblem: self.init(.invalid, problem.description)
    case ClientError.unexpectedStatus(500, let body): self.init(.serverError, body)
    case ClientError.unexpectedStatus(let code, let body):
      self.init(code > 500 || [401, 408, 409, 429].contains(code) ? .temporary : .refused, body)
    default: self.init(.temporary, "\(error)")
    }
  }

  /// Whether the requests for all other objects would fail too.
  static func isOutage(_ error: any Error) -> Bool {
    switch error {
    case is CancellationError, ClientError.noResponse: true
    default: [.noLeader, .noServers, .unknownDatacenter].contains(FailureKind(error))
    }
  }

  /// Whether the same request is certain to fail again until somebody changes something.
  var isVerdict: Bool { cause == .invalid || cause == .refused }

  /// The reason for a condition that tells whether the servers have an object's configuration.
  var reason: String {
    switch cause {
    case .invalid: "InvalidSpec"
    case .refused, .serverError: "ConsulAgentError"
    case .temporary: Condition.pending
    }
  }
}

extension Result {
  var failure: Failure? { if case .failure(let failure) = self { failure } else { nil } }
}
