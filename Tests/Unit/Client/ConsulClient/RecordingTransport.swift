import Synchronization

@testable import ConsulClient

/// Answers each request with what a closure says, and remembers the requests.
final class RecordingTransport: Transport {
  private let requests = Mutex<[WireRequest]>([])
  private let answer: @Sendable (WireRequest) throws -> APIResponse

  init(_ answer: @escaping @Sendable (WireRequest) throws -> APIResponse) {
    self.answer = answer
  }

  func send(_ request: WireRequest) async throws -> APIResponse {
    requests.withLock { $0.append(request) }
    return try answer(request)
  }

  var sent: [WireRequest] { requests.withLock { $0 } }
}

extension ConsulClient {
  convenience init(_ transport: any Transport, configuration: ClientConfiguration = ClientConfiguration()) {
    self.init(configuration, token: configuration.token, transport: transport)
  }
}

extension APIResponse {
  static func json(_ text: String, status: Int = 200, index: UInt64? = nil) -> APIResponse {
    APIResponse(
      status: status, headers: index.map { [("X-Consul-Index", String($0))] } ?? [], body: Array(text.utf8))
  }
}
