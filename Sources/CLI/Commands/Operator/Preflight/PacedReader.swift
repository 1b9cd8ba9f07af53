import Basics
import ConsulClient
import Model
import ProconsulKernel

/// Reads from a datacenter in production without loading it: one GET at a time, at a limited rate, from any server.
struct PacedReader {
  enum Outcome: Equatable {
    /// `isFiltered`: the agent says that it has left out what the token may not read.
    case value(Dynamic, isFiltered: Bool)
    /// This release or edition lacks the feature, or there is no such record.
    case absent
    /// The agent's configuration turns the feature off.
    case disabled
    case denied
    /// `quote` continues the reason with the text of an error response, which may name a record.
    case failed(String, quote: String = "")

    /// Null unless the read succeeded.
    var value: Dynamic { if case .value(let value, _) = self { value } else { .null } }
  }

  private static let attempts = 4
  /// After this many failed reads in a row, further ones fail immediately.
  private static let failuresMax = 5
  private static let timeout = Duration.seconds(60)

  private let send: @Sendable (APIRequest) async throws -> APIResponse
  private let interval: Duration
  private let backoff: Backoff
  private var next = ContinuousClock.now
  private var failures = 0

  /// - Parameter rate: requests per second, above 0.
  init(
    rate: Int, backoff: Backoff = Backoff(from: .seconds(1), upTo: .seconds(8)),
    send: @escaping @Sendable (APIRequest) async throws -> APIResponse
  ) {
    interval = .seconds(1) / rate
    self.backoff = backoff
    self.send = send
  }

  /// - Parameter switches: query parameters without a value.
  /// - Throws: `CancellationError`
  mutating func get(_ path: String, _ switches: String...) async throws -> Outcome {
    var request = APIRequest("GET", path)
    for name in switches { request.add(name) }
    return try await read(request).outcome
  }

  /// - Returns: also the index of the response; 0 if it has none.
  /// - Throws: `CancellationError`
  mutating func read(_ request: APIRequest, fromLeader: Bool = false) async throws -> (outcome: Outcome, index: UInt64)
  {
    guard failures < Self.failuresMax else {
      return (.failed("not asked, after \(failures) failed requests in a row"), 0)
    }
    var request = request
    request.timeout = Self.timeout
    request.add(fromLeader ? "consistent" : "stale")
    let outcome: Outcome
    var index: UInt64 = 0
    do {
      let response = try await response(to: request)
      outcome = Self.outcome(of: response)
      index = response.metadata.index
    } catch let error as ClientError {
      outcome = .failed(Self.cause(of: error))
    }
    if case .failed = outcome { failures += 1 } else { failures = 0 }
    return (outcome, index)
  }

  /// Returns when the rate allows the next request.
  mutating func waitForTurn() async throws {
    try await Task.sleep(until: next)
    next = .now + interval
  }

  /// Waits and asks again while the agent is overloaded.
  private mutating func response(to request: APIRequest) async throws -> APIResponse {
    var attempt = 1
    while true {
      try await waitForTurn()
      let response = try await send(request)
      guard [429, 503].contains(response.status), attempt < Self.attempts else { return response }
      next = max(next, .now + backoff.delay(after: attempt))
      attempt += 1
    }
  }

  static func outcome(of response: APIResponse) -> Outcome {
    let isFiltered = response.header("X-Consul-Results-Filtered-By-ACLs") == "true"
    if response.status == 200 {
      guard let value = try? response.json() else { return .failed("the response is not JSON") }
      return .value(value, isFiltered: isFiltered)
    }
    let text = String(decoding: response.body.prefix(300), as: UTF8.self).trimmed
    // A list of keys is "not found" when the token may read none of them.
    if response.status == 404 { return isFiltered ? .denied : .absent }
    if FailureKind(body: text) == .unknownEntryKind { return .absent }
    if FailureKind(body: text) == .featureDisabled { return .disabled }
    if text.contains(ForwardingContext.needsTokenReplication.description) { return .disabled }
    return [401, 403].contains(response.status) ? .denied : .failed("status \(response.status)", quote: " \(text)")
  }

  /// Without the URL, so that equal failures merge.
  private static func cause(of error: ClientError) -> String {
    if case .noResponse(_, _, let cause) = error { return cause.description }
    return error.description
  }
}
