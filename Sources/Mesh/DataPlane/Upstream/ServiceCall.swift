import NIOCore

/// A request that the proxy makes itself, and whose response it needs. Unlike an `InternalRequest` it is never dropped: each
/// belongs to a request or a connection of a client, and those limit their number.
final class ServiceCall: HTTPStream, RequestSource {
  struct Response {
    var head = Head()
    /// The response body, truncated at `bodySizeMax`.
    var body = ByteBuffer()
    var trailers: Headers = [:]
  }

  private static let bodySizeMax = 4 << 20

  var delegate: (any StreamDelegate)?
  var isHTTP2: Bool { true }
  var connectionInfo: ConnectionInfo { worker.internalConnectionInfo }
  private let router: Router
  private let worker: Worker
  private var response = Response()
  private var completion: ((Result<Response, Failure>) -> Void)?

  private init(router: Router, worker: Worker, completion: @escaping (Result<Response, Failure>) -> Void) {
    self.router = router
    self.worker = worker
    self.completion = completion
  }

  /// - Parameter completion: called once, perhaps before this returns.
  static func send(
    _ head: Head, body: ByteBuffer, through router: Router, worker: Worker,
    completion: @escaping (Result<Response, Failure>) -> Void
  ) {
    let call = ServiceCall(router: router, worker: worker, completion: completion)
    let exchange = ProxiedRequest(downstream: call, source: call, worker: worker)
    worker.internalRequests[ObjectIdentifier(call)] = exchange
    head.contentLength = body.readableBytes
    exchange.received(.head(head, ends: body.readableBytes == 0))
    if body.readableBytes > 0 { exchange.received(.body(body, ends: true)) }
  }

  func decide(_ request: Head, info: StreamInfo) -> RequestDecision { router.route(request, info: info) }

  /// This comes before the last part of the response, and before a local reply.
  func streamEnded(_ info: StreamInfo) {
    worker.internalRequests[ObjectIdentifier(self)] = nil
    info.recordStats()
    if let failure = info.failure { completion.take()?(.failure(failure)) }
  }

  func send(_ part: Part) {
    switch part {
    case .head(let head, _): response.head = head
    case .body(let bytes, _):
      response.body.writeBytes(bytes.readableBytesView.prefix(Self.bodySizeMax - response.body.readableBytes))
    case .trailers(let trailers): response.trailers = trailers
    }
    if part.ends { completion.take()?(.success(response)) }
  }

  func exchangeStarted(_ exchange: ProxiedRequest) {}
  func upgraded(by request: StreamInfo) {}
  func setPaused(_ isPaused: Bool) {}
  func reset() {}
}
