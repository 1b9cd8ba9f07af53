import Model
import NIOCore
import NIOEmbedded
import ProconsulAuthorization
import ProconsulLocalAgent
import Synchronization
import Testing

@testable import ProconsulHTTPAPI
@testable import ProconsulRoutes

/// Tokens that are deleted, or lose a permission, while a request blocks or streams.
extension RoutePermissionTests {
  private final class Changing: AuthorizerResolver {
    private let current: Mutex<(any AuthorizerResolver)?>

    init(_ first: any AuthorizerResolver) { current = Mutex(first) }

    /// Nil: no token exists any more.
    func change(to next: (any AuthorizerResolver)?) { current.withLock { $0 = next } }

    func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
      guard let now = current.withLock({ $0 }) else { throw .notFound }
      return try now.authorizer(for: token)
    }
  }

  /// Sends the request of a case so that it waits; nil if it got a response at once.
  private func wait(_ route: String, _ item: Case, _ tokens: Changing) throws -> Client? {
    let client = try client(tokens)
    var known = ""
    if !item.isStream {
      let first = try #require(try response(client, route, item, "exact"), "\(route)")
      known = "index=\(first["X-Consul-Index"] ?? "1")&hash=\(first["X-Consul-Contenthash"] ?? "")&wait=5m"
    }
    try client.begin(route + item.path + (item.path.contains("?") ? "&" : "?") + known, ["X-Consul-Token": "exact"])
    let answer = try client.read()
    let isOver = item.isStream ? answer.hasSuffix("\r\n0\r\n\r\n") : !answer.isEmpty
    return isOver ? nil : client
  }

  @Test func noRequestThatWaitsOutlivesItsToken() throws {
    var waited: Set<String> = []
    for (route, cases) in Self.table where route.hasPrefix("GET ") {
      for item in cases where !item.isAwaited {
        let tokens = Changing(Tokens(needs: item.needs))
        guard let client = try wait(route, item, tokens) else { continue }
        waited.insert(route)
        tokens.change(to: nil)
        if item.isStream {
          // The first line that comes is not for this client any more.
          client.control.log("secret")
          client.loop.run()
        } else {
          // Requests that the agent authorizes end now. The others end when the servers recheck, at the latest on timeout.
          client.loop.advanceTime(by: LoopResources.watchInterval)
          client.loop.advanceTime(by: .minutes(6))
        }
        let rest = try client.read()
        if item.isStream {
          client.loop.advanceTime(by: LoopResources.watchInterval)
          #expect(try rest + client.read() == "0\r\n\r\n", "\(route)")
          #expect(client.control.cancelledSubscriptions == 1, "\(route)")
        } else {
          #expect(rest.hasPrefix("HTTP/1.1 403 ") && rest.hasSuffix("ACL not found"), "\(route)\(item.path): \(rest)")
        }
      }
    }
    let known: Set = [
      "GET /v1/event/list", "GET /v1/agent/service/", "GET /v1/agent/monitor", "GET /v1/agent/metrics/stream",
      "GET /v1/kv/", "GET /v1/health/service/",
    ]
    #expect(known.isSubset(of: waited), "\(waited)")
  }

  @Test func locallyAuthorizedRequestsEndSoonAfterTheirToken() throws {
    for route in ["GET /v1/event/list", "GET /v1/agent/service/"] {
      let item = try #require(Self.table[route]?.first)
      let tokens = Changing(Tokens(needs: item.needs))
      let client = try #require(try wait(route, item, tokens))
      client.loop.advanceTime(by: LoopResources.watchInterval)
      #expect(try client.response() == nil)
      tokens.change(to: nil)
      client.loop.advanceTime(by: LoopResources.watchInterval)
      #expect(try client.response()?.status == 403)
      #expect(try client.call("GET /v1/status/leader").status == 200)
    }
  }

  @Test func aLostPermissionAppliesToBlockedRequests() throws {
    let service = try #require(Self.table["GET /v1/agent/service/"]?.first)
    let tokens = Changing(Tokens(needs: service.needs))
    let client = try #require(try wait("GET /v1/agent/service/", service, tokens))
    tokens.change(to: Tokens(needs: []))
    client.loop.advanceTime(by: LoopResources.watchInterval)
    let refused = try #require(try client.response())
    #expect(refused.status == 403 && refused.body.contains("lacks permission 'service:read' on \"secret\""))

    // Events that the token may no longer read do not count as changes.
    let events = try #require(Self.table["GET /v1/event/list"]?.first)
    let others = Changing(Tokens(needs: events.needs))
    let listener = try #require(try wait("GET /v1/event/list", events, others))
    others.change(to: Tokens(needs: [.eventRead("other")]))
    var event = UserEvent()
    event.name = "secret"
    _ = try listener.local.events.fire(event)
    listener.loop.advanceTime(by: .minutes(6))
    #expect(try listener.response()?.body == "[]")
  }

  @Test func whatTheAgentRemembersIsForValidTokensOnly() throws {
    let tokens = Changing(Tokens(needs: [.nodeRead("secret"), .serviceRead("secret")]))
    let client = try client(tokens)
    let paths = ["/v1/health/service/secret?cached", "/v1/query/secret/execute?cached"]
    for path in paths {
      for cache in ["MISS", "HIT"] {
        let answer = try client.call("GET " + path, ["X-Consul-Token": "exact"])
        #expect(answer.status == 200 && answer["X-Cache"] == cache, "\(path)")
      }
    }
    tokens.change(to: nil)
    for path in paths {
      let answer = try client.call("GET " + path, ["X-Consul-Token": "exact"])
      #expect(answer.status == 403 && answer.body == "ACL not found", "\(path)")
    }
  }
}
