import Basics
import ConsulClient
import Model
import NIOCore
import NIOHTTP1
package import ProconsulOutbound
import Synchronization

/// Sends all HTTP requests to external services, so that they follow the same rules for proxies, trust, deadlines and
/// retries.
package final class OutboundClient: ProviderTransport {
  package typealias Outcome = Result<OutboundResponse, OutboundFailure>

  package static let shared = OutboundClient(variables: Environment.all)

  private let variables: [String: String]
  private let pools = OutboundPools()
  /// The responses whose `Retry-After` has not passed, by method and URL.
  private let held = Mutex<[String: (response: OutboundResponse, until: ContinuousClock.Instant)]>([:])

  init(variables: [String: String]) { self.variables = variables }

  package func perform(_ request: OutboundRequest, _ completion: @escaping @Sendable (Outcome) -> Void) {
    Task { completion(await send(request)) }
  }

  /// Returns the last response, whatever its status. Cancelling the task aborts the request.
  package func send(_ request: OutboundRequest) async -> Outcome {
    let name = "\(request.method.rawValue) \(request.url)"
    if request.retry.count > 0, let last = held.withLock({ $0[name] }), last.until > .now {
      return .success(last.response)
    }
    var attempts = 0
    while true {
      let outcome = await attempt(request)
      attempts += 1
      switch request.retry.decide(outcome, attempts: attempts, now: WallClock.seconds) {
      case .finish: return outcome
      case .retry(let pause): guard (try? await Task.sleep(for: pause)) != nil else { return outcome }
      case .hold(let time):
        held.withLock { held in
          held = held.filter { $0.value.until > .now }
          held[name] = (try? outcome.get()).map { ($0, .now + time) }
        }
        return outcome
      }
    }
  }

  /// One request with its redirects, within one deadline.
  private func attempt(_ first: OutboundRequest) async -> Outcome {
    let deadline = ContinuousClock.now + first.timeout.duration
    var request = first
    for _ in 0...OutboundRequest.redirectsMax {
      let outcome = await exchange(request, until: deadline)
      guard case .success(let response) = outcome, let next = request.redirected(by: response) else { return outcome }
      request = next
    }
    return .failure(OutboundFailure("stopped after \(OutboundRequest.redirectsMax) redirects"))
  }

  private func exchange(_ request: OutboundRequest, until deadline: ContinuousClock.Instant) async -> Outcome {
    guard let address = WebAddress(request.url) else { return .failure(OutboundFailure("invalid URL")) }
    let key: OutboundPools.Key
    let pool: OutboundPools.Pool
    let head: HTTPRequestHead
    do {
      head = try Self.head(of: request, to: address)
      key = OutboundPools.Key(request.route, to: address, proxy: try request.route.proxy(for: request.url, variables))
      pool = try await pools.pool(for: key)
    } catch {
      return .failure(OutboundFailure("\(error)"))
    }
    do {
      let (slot, received, body) = try await Self.finish(by: deadline) {
        let slot = try await pool.slots.take()
        let (received, body) = try await pool.connections.send(head, request.body, timeout: nil)
        return (slot, received, body)
      }
      defer { withExtendedLifetime(slot) {} }
      var response = OutboundResponse(received)
      do {
        response.body = try await Self.finish(by: deadline) { try await Self.collect(body, upTo: request.answerLimit) }
      } catch  where request.isBodyOptional {}
      return .success(response)
    } catch {
      pools.failed(key)
      let route = key.proxy.map { "through the proxy \(HostAndPort.join($0.host, $0.port)): " } ?? ""
      return .failure(OutboundFailure(route + plainReason(of: error)))
    }
  }

  private static func head(of request: OutboundRequest, to address: WebAddress) throws(OutboundFailure)
    -> HTTPRequestHead
  {
    guard ["http", "https", "http+unix"].contains(address.scheme) else {
      throw OutboundFailure("unsupported protocol scheme \(address.scheme.goQuoted)")
    }
    // What a URL may not contain (RFC 3986, section 2) is escaped, and what is escaped already stays so.
    let target = PercentEncoding.encode(address.target.utf8) {
      PercentEncoding.isUnreserved($0) || "%/?:@!$&'()*+,;=".utf8.contains($0)
    }
    var head = HTTPRequestHead(
      version: .http1_1, method: .init(rawValue: request.method.rawValue),
      uri: target.hasPrefix("/") ? target : "/" + target)
    head.headers.add(name: "Host", value: address.scheme == "http+unix" ? "localhost" : address.authority)
    if let user = address.credentials { head.headers.add(name: "Authorization", value: "Basic \(Base64.encode(user))") }
    for (name, value) in request.headers { head.headers.replaceOrAdd(name: name, value: value) }
    head.headers.remove(name: "Transfer-Encoding")
    if request.method != .get || !request.body.isEmpty {
      head.headers.replaceOrAdd(name: "Content-Length", value: String(request.body.count))
    }
    return head
  }

  private static func collect(_ body: BodyStream, upTo limit: Int) async throws -> [UInt8] {
    var bytes: [UInt8] = []
    for try await piece in body {
      guard bytes.count + piece.count <= limit else { throw ConnectionFailure.tooLarge }
      bytes += piece
    }
    // Cancellation ends the body early, without an error.
    try Task.checkCancellation()
    return bytes
  }

  private static func finish<Value: Sendable>(
    by deadline: ContinuousClock.Instant, _ work: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    try await withTimeout(deadline - .now, throwing: ConnectionFailure.timedOut, work)
  }
}

extension OutboundResponse {
  fileprivate init(_ head: HTTPResponseHead) {
    self.init(status: Int(head.status.code), reason: head.status.reasonPhrase, body: [])
    entityTag = head.headers.first(name: "etag")
    retryAfter = head.headers.first(name: "retry-after")
    location = head.headers.first(name: "location")
    range = head.headers.first(name: "range")
  }
}
