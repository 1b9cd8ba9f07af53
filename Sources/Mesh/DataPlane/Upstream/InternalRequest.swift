/// A request that the proxy makes itself: a mirrored request, or spans for a collector. It acts as its own downstream.
final class InternalRequest: HTTPStream, RequestSource {
  /// Per worker. Further requests are dropped, so that a slow mirror cannot hurt real traffic.
  private static let inFlightMax = 256

  var delegate: (any StreamDelegate)?
  var isHTTP2: Bool { true }
  var connectionInfo: ConnectionInfo { worker.internalConnectionInfo }
  private let router: Router
  private let worker: Worker
  private let completion: (StreamInfo) -> Void
  private var receive: ((Part) -> Void)?

  private init(router: Router, worker: Worker, completion: @escaping (StreamInfo) -> Void) {
    self.router = router
    self.worker = worker
    self.completion = completion
  }

  /// - Parameter receive: gets the parts of the response.
  /// - Returns: false if the request is dropped; `completion` is not called then.
  @discardableResult static func send(
    _ parts: [Part], through router: Router, worker: Worker, receive: ((Part) -> Void)? = nil,
    completion: @escaping (StreamInfo) -> Void = { _ in }
  ) -> Bool {
    guard worker.internalRequests.count < inFlightMax else { return false }
    let request = InternalRequest(router: router, worker: worker, completion: completion)
    request.receive = receive
    let exchange = ProxiedRequest(downstream: request, source: request, worker: worker)
    worker.internalRequests[ObjectIdentifier(request)] = exchange
    for part in parts { exchange.received(part) }
    return true
  }

  func decide(_ request: Head, info: StreamInfo) -> RequestDecision { router.route(request, info: info) }

  func streamEnded(_ info: StreamInfo) {
    worker.internalRequests[ObjectIdentifier(self)] = nil
    info.recordStats()
    completion(info)
  }

  func exchangeStarted(_ exchange: ProxiedRequest) {}
  func upgraded(by request: StreamInfo) {}
  func send(_ part: Part) { receive?(part) }
  func setPaused(_ isPaused: Bool) {}
  func reset() {}
}
