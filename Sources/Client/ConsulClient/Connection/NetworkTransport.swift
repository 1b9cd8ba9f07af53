import Basics
import Model
import NIOCore
import NIOHTTP1
import ProconsulDialing

/// HTTP/1.1 over TCP, TLS or a Unix domain socket.
struct NetworkTransport: Transport {
  /// The maximum response size in bytes.
  private static let bodySizeMax = 1 << 30

  private let pool: ConnectionPool
  private let configuration: ClientConfiguration
  /// Agents refuse more than 200 connections of one client, so a burst of requests queues here. Blocking queries do not.
  private let slots = RequestSlots(32)

  init(_ configuration: ClientConfiguration) throws(ClientError) {
    let security = try ConnectionSecurity(configuration)
    pool = ConnectionPool { [endpoint = configuration.address.endpoint, timeout = configuration.connectTimeout] loop in
      let connector = Connector(on: loop, timeout: .milliseconds(timeout.wholeMilliseconds))
      let connected =
        switch endpoint {
        case .host(let host, let port): connector.connect(host: host, port: port)
        case .unixSocket(let path): connector.connect(path: path)
        }
      guard let security else { return connected }
      return connected.flatMap { channel in security.secure(channel).map { channel } }
    }
    self.configuration = configuration
  }

  func send(_ request: WireRequest) async throws -> APIResponse {
    let slot = request.isBlocking ? nil : try await slots.take()
    defer { withExtendedLifetime(slot) {} }
    var (response, body) = try await stream(request)
    for try await piece in body {
      guard response.body.count + piece.count <= Self.bodySizeMax else { throw ConnectionFailure.tooLarge }
      response.body += piece
    }
    // Cancellation ends the body early, without an error.
    try Task.checkCancellation()
    return response
  }

  func stream(_ request: WireRequest) async throws -> (head: APIResponse, body: BodyStream) {
    var head = HTTPRequestHead(
      version: .http1_1, method: HTTPMethod(rawValue: request.method), uri: request.path,
      headers: HTTPHeaders(request.headers))
    head.headers.replaceOrAdd(name: "Host", value: configuration.address.authority)
    if let it = configuration.credentials {
      head.headers.add(name: "Authorization", value: "Basic " + Base64.encode(Array("\(it.user):\(it.password)".utf8)))
    }
    if request.body != nil || ![.GET, .HEAD].contains(head.method) {
      head.headers.replaceOrAdd(name: "Content-Length", value: String(request.body?.count ?? 0))
    }
    let patience = request.timeout ?? (request.isBlocking ? nil : configuration.responseTimeout)
    let timeout = patience.map { TimeAmount.milliseconds($0.wholeMilliseconds) }
    let (response, body) = try await pool.send(head, request.body ?? [], timeout: timeout)
    return (APIResponse(status: Int(response.status.code), headers: Array(response.headers)), body)
  }

  func shutdown() async { pool.shutDown() }
}
