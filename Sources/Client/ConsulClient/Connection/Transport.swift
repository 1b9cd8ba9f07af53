/// A request with its full address, for the network layer.
struct WireRequest: Sendable {
  var method: String
  /// `http://127.0.0.1:8500`
  var origin: String
  /// Path and query, encoded.
  var path: String
  var headers: [(name: String, value: String)]
  var body: [UInt8]?
  var timeout: Duration?
  /// Whether it waits for a change.
  var isBlocking = false

  var url: String { origin + path }
}

/// Sends requests to an agent: over the network, or to a stub in tests.
protocol Transport: Sendable {
  func send(_ request: WireRequest) async throws -> APIResponse
  /// Returns the response head and streams the body.
  func stream(_ request: WireRequest) async throws -> (head: APIResponse, body: BodyStream)
  func shutdown() async
}

extension Transport {
  func stream(_ request: WireRequest) async throws -> (head: APIResponse, body: BodyStream) {
    let response = try await send(request)
    return (
      response,
      BodyStream { continuation in
        continuation.yield(response.body)
        continuation.finish()
      }
    )
  }

  func shutdown() async {}
}

/// The chunks of a body, in order.
public typealias BodyStream = AsyncThrowingStream<[UInt8], any Error>
