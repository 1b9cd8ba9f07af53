/// An error that can say why a request to another service failed.
package protocol ProviderFailure: Error {
  static func provider(_ reason: String) -> Self
}

/// Why another service gave no usable response.
package struct ProviderError: ProviderFailure, Equatable, CustomStringConvertible {
  package let description: String

  package static func provider(_ reason: String) -> ProviderError { ProviderError(description: reason) }
}

package typealias ProviderFlow<Value: Sendable> = RequestFlow<Value, ProviderError>

/// A computation that may need responses from other services. It does no I/O: each request is a value for its caller to send.
package indirect enum RequestFlow<Value: Sendable, Failure: ProviderFailure>: Sendable {
  case done(Value)
  case failed(Failure)
  case ask(OutboundRequest, @Sendable (Result<OutboundResponse, OutboundFailure>) -> RequestFlow<Value, Failure>)

  /// Continues with the value once it is available.
  package func then<Next: Sendable>(
    _ next: @escaping @Sendable (Value) throws(Failure) -> RequestFlow<Next, Failure>
  ) -> RequestFlow<Next, Failure> {
    switch self {
    case .done(let value): return .attempt { () throws(Failure) in try next(value) }
    case .failed(let error): return .failed(error)
    case .ask(let request, let resume): return .ask(request) { resume($0).then(next) }
    }
  }

  package func map<Next: Sendable>(
    _ change: @escaping @Sendable (Value) throws(Failure) -> Next
  ) -> RequestFlow<Next, Failure> {
    then { (value) throws(Failure) in .done(try change(value)) }
  }

  /// Maps the error.
  package func mapError<Other>(_ change: @escaping @Sendable (Failure) -> Other) -> RequestFlow<Value, Other> {
    switch self {
    case .done(let value): .done(value)
    case .failed(let error): .failed(change(error))
    case .ask(let request, let resume): .ask(request) { resume($0).mapError(change) }
    }
  }

  /// A computation that may throw.
  package static func attempt(_ work: () throws(Failure) -> RequestFlow<Value, Failure>) -> RequestFlow<Value, Failure>
  {
    do throws(Failure) { return try work() } catch { return .failed(error) }
  }

  /// Sends a request and continues with its response, or fails without one.
  package static func asking(
    _ request: OutboundRequest, unreachable: @escaping @Sendable (String) -> Failure = { .provider($0) },
    _ next: @escaping @Sendable (OutboundResponse) throws(Failure) -> RequestFlow<Value, Failure>
  ) -> RequestFlow<Value, Failure> {
    .ask(request) { result in
      switch result {
      case .failure(let failure): .failed(unreachable(request.failure(failure)))
      case .success(let response): .attempt { () throws(Failure) in try next(response) }
      }
    }
  }

  /// Runs the computation, and waits for its value.
  package func value(on transport: any ProviderTransport) async throws(Failure) -> Value {
    try await withCheckedContinuation { continuation in run(on: transport) { continuation.resume(returning: $0) } }
      .get()
  }

  /// Runs the computation.
  package func run(
    on transport: any ProviderTransport, _ completion: @escaping @Sendable (Result<Value, Failure>) -> Void
  ) {
    switch self {
    case .done(let value): completion(.success(value))
    case .failed(let error): completion(.failure(error))
    case .ask(let request, let resume): transport.perform(request) { resume($0).run(on: transport, completion) }
    }
  }
}
