import Model

/// An HTTP request to an identity provider.
package struct OutboundRequest: Sendable, Equatable {
  package enum Method: String, Sendable { case get = "GET", post = "POST", put = "PUT", delete = "DELETE" }

  /// The trusted CAs.
  package enum Trust: Sendable, Equatable {
    /// The system's CAs.
    case system
    /// These CA certificates (PEM).
    case authorities(String)
  }

  package var method: Method
  package var url: String
  package var headers: [(name: String, value: String)] = []
  package var body: [UInt8] = []
  package var trust: Trust
  /// Maximum size of the response in bytes.
  package var answerLimit = 1 << 20
  /// Timeout of the whole exchange.
  package var timeout = GoDuration.seconds(15)
  /// Delay before the request, for retries.
  package var delay = GoDuration.zero

  package init(_ method: Method, _ url: String, trust: Trust = .system) {
    self.method = method
    self.url = url
    self.trust = trust
  }

  package static func == (a: OutboundRequest, b: OutboundRequest) -> Bool {
    a.method == b.method && a.url == b.url && a.body == b.body && a.trust == b.trust
      && a.headers.elementsEqual(b.headers) { $0 == $1 }
  }

  /// The error text without a response: `Get "https://…": dial tcp …`.
  func failure(_ failure: OutboundFailure) -> String {
    let shown = Redaction.hidden(inURLs: url).goQuoted
    return "\(method.rawValue.prefix(1))\(method.rawValue.dropFirst().lowercased()) \(shown): \(failure.reason)"
  }
}

package struct OutboundResponse: Sendable, Equatable {
  package var status: Int
  /// `Not Found`
  package var reason: String
  package var body: [UInt8]
  /// The header `ETag`.
  package var entityTag: String?

  package init(status: Int, reason: String = "", body: [UInt8]) {
    self.status = status
    self.reason = reason
    self.body = body
  }

  var isSuccess: Bool { (200..<300).contains(status) }
  var statusText: String { reason.isEmpty ? String(status) : "\(status) \(reason)" }
  /// An excerpt of the body for error messages.
  var excerpt: String { String(decoding: body.prefix(1024), as: UTF8.self) }
}

/// Why there was no response: connection error, untrusted certificate, timeout, or too large.
package struct OutboundFailure: Error, Sendable, Equatable {
  package var reason: String
  package init(_ reason: String) { self.reason = reason }
}

/// Sends requests to providers. Completions may run on any thread.
package protocol ProviderTransport: Sendable {
  func perform(
    _ request: OutboundRequest, _ completion: @escaping @Sendable (Result<OutboundResponse, OutboundFailure>) -> Void)
}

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
