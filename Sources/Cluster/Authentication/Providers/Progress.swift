import Model
import ProconsulOutbound

/// A computation that may need responses from a provider.
package indirect enum Progress<Value: Sendable>: Sendable {
  case done(Value)
  case failed(AuthenticationError)
  case ask(OutboundRequest, @Sendable (Result<OutboundResponse, OutboundFailure>) -> Progress<Value>)

  /// Continues with the value once it is available.
  package func then<Next: Sendable>(
    _ next: @escaping @Sendable (Value) throws(AuthenticationError) -> Progress<Next>
  ) -> Progress<Next> {
    switch self {
    case .done(let value): return .attempt { () throws(AuthenticationError) in try next(value) }
    case .failed(let error): return .failed(error)
    case .ask(let request, let resume): return .ask(request) { resume($0).then(next) }
    }
  }

  package func map<Next: Sendable>(
    _ change: @escaping @Sendable (Value) throws(AuthenticationError) -> Next
  ) -> Progress<Next> {
    then { (value) throws(AuthenticationError) in .done(try change(value)) }
  }

  /// Maps the error.
  package func mapError(
    _ change: @escaping @Sendable (AuthenticationError) -> AuthenticationError
  ) -> Progress<Value> {
    switch self {
    case .done: self
    case .failed(let error): .failed(change(error))
    case .ask(let request, let resume): .ask(request) { resume($0).mapError(change) }
    }
  }

  /// A computation that may throw.
  static func attempt(_ work: () throws(AuthenticationError) -> Progress<Value>) -> Progress<Value> {
    do throws(AuthenticationError) { return try work() } catch { return .failed(error) }
  }

  /// Sends a request and continues with its response, or fails without one.
  static func asking(
    _ request: OutboundRequest, unreachable: @escaping @Sendable (String) -> AuthenticationError = { .provider($0) },
    _ next: @escaping @Sendable (OutboundResponse) throws(AuthenticationError) -> Progress<Value>
  ) -> Progress<Value> {
    .ask(request) { result in
      switch result {
      case .failure(let failure): .failed(unreachable(request.failure(failure)))
      case .success(let response): .attempt { () throws(AuthenticationError) in try next(response) }
      }
    }
  }

  /// Runs the computation, and waits for its value.
  package func value(on transport: any ProviderTransport) async throws(AuthenticationError) -> Value {
    try await withCheckedContinuation { continuation in run(on: transport) { continuation.resume(returning: $0) } }
      .get()
  }

  /// Runs the computation.
  package func run(
    on transport: any ProviderTransport, _ completion: @escaping @Sendable (Result<Value, AuthenticationError>) -> Void
  ) {
    switch self {
    case .done(let value): completion(.success(value))
    case .failed(let error): completion(.failure(error))
    case .ask(let request, let resume): transport.perform(request) { resume($0).run(on: transport, completion) }
    }
  }
}
