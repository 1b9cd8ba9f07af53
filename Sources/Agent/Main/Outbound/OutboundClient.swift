import AsyncHTTPClient
import Basics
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

  private func attempt(_ request: OutboundRequest) async -> Outcome {
    guard let address = WebAddress(request.url) else { return .failure(OutboundFailure("invalid URL")) }
    let key: OutboundPools.Key
    let pool: OutboundPools.Pool
    do {
      key = OutboundPools.Key(request.route, to: address, proxy: try request.route.proxy(for: request.url, variables))
      pool = try await pools.pool(for: key)
    } catch {
      return .failure(OutboundFailure("\(error)"))
    }
    defer { withExtendedLifetime(pool) {} }
    do {
      return .success(try await Self.exchange(request, Self.message(request, to: address, key), pool.client))
    } catch {
      pools.failed(pool, key)
      guard let proxy = key.proxy else {
        return .failure(OutboundFailure(ProviderFailure(request.url).describe(error)))
      }
      let place = HostAndPort.join(proxy.host, proxy.port)
      // The connection goes to the proxy, but the certificates belong to the service.
      let reason = ProviderFailure(request.url, dialled: (proxy.host, proxy.port)).describe(error)
      return .failure(OutboundFailure("through the proxy \(place): \(reason)"))
    }
  }

  private static func message(
    _ request: OutboundRequest, to address: WebAddress, _ key: OutboundPools.Key
  ) -> HTTPClientRequest {
    var message = HTTPClientRequest(url: request.url)
    // The HTTP client verifies the URL's host. So put the expected server name in the URL; the pool maps it back to the
    // real host.
    if let name = key.route.serverName {
      message.url = "https://\(HostAndPort.join(name, address.port))\(address.target)"
      message.headers.add(name: "Host", value: address.authority)
    }
    message.method = .init(rawValue: request.method.rawValue)
    for (name, value) in request.headers { message.headers.replaceOrAdd(name: name, value: value) }
    if request.method != .get || !request.body.isEmpty { message.body = .bytes(ByteBuffer(bytes: request.body)) }
    return message
  }

  private static func exchange(
    _ request: OutboundRequest, _ message: HTTPClientRequest, _ client: HTTPClient
  ) async throws -> OutboundResponse {
    let deadline = ContinuousClock.now + request.timeout.duration
    let response = try await client.execute(message, timeout: .nanoseconds(request.timeout.nanoseconds))
    var answer = OutboundResponse(status: Int(response.status.code), reason: response.status.reasonPhrase, body: [])
    answer.entityTag = response.headers.first(name: "etag")
    answer.retryAfter = response.headers.first(name: "retry-after")
    answer.location = response.headers.first(name: "location")
    answer.range = response.headers.first(name: "range")
    do {
      // The library's deadline covers only the response head, so the body needs its own.
      answer.body = try await withThrowingTaskGroup(of: [UInt8].self) { tasks in
        defer { tasks.cancelAll() }
        tasks.addTask { Array(try await response.body.collect(upTo: request.answerLimit).readableBytesView) }
        tasks.addTask {
          try await Task.sleep(until: deadline)
          throw HTTPClientError.deadlineExceeded
        }
        return try await tasks.next() ?? []
      }
    } catch {
      guard request.isBodyOptional else { throw error }
    }
    return answer
  }
}
