import Model
import NIOCore
import NIOEmbedded
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct HeaderMutationTests {
  @Test(
    arguments: [
      ("%REQ(A)%", "1"), ("%REQ(none?a)%%%", "1%"), ("<%REQ(none)%>", "<>"), ("%REQ(:path):2%", "/o"), ("50%", "50%"),
      ("%REQ(none)%", nil), ("%NO_SUCH_THING%", nil), ("%START_TIME(%Y %s.%3f %E1S)%", "2001 1000000000.000 40.0"),
    ] as [(String, String?)])
  func `A value's variables are replaced, and the client's value never stays`(format: String, value: String?) throws {
    let proxy = try TestProxy(.http1) { try $0.setHandling(#""RequestHeaders":{"Set":{"x":"\#(format)"}}"#) }
    proxy.unixSeconds = 1_000_000_000
    try proxy.request("GET", "/orders", headers: ["a": "1", "x": "forged"])
    #expect(try #require(proxy.requests.first?.head).headers["x"] == value)
  }

  @Test(arguments: [
    (ServiceKind.ingressGateway, "", "forged,192.0.2.7"), (ServiceKind.apiGateway, "", "forged,192.0.2.7"),
    (ServiceKind.connectProxy, "", "forged"),
    (ServiceKind.apiGateway, #""RequestHeaders":{"Add":{"X-Forwarded-For":"own"}}"#, "forged,own"),
  ])
  func `A gateway appends the client's address, unless the route has that header`(
    kind: String, handling: String, value: String
  ) throws {
    let proxy = try TestProxy(.http1) { snapshot in
      snapshot.kind = kind
      try snapshot.setHandling(handling)
    }
    let client = ConnectionInfo(remoteAddress: try SocketAddress(ipAddress: "::ffff:192.0.2.7", port: 1))
    let request = Head("GET", "/", authority: "api", ["x-forwarded-for": "forged"])
    let router = try #require(proxy.worker.upstreamRouters["api"])
    _ = router.route(request, info: StreamInfo(connection: client, start: proxy.loop.now))
    #expect(request.headers["x-forwarded-for"] == value)
  }

  @Test func `The listener's server name replaces the service's`() throws {
    let proxy = try TestProxy(.http1) { $0.chain.http?.serverName = "shop" }
    let client = try proxy.request()
    try #require(proxy.requests.first).respond()
    #expect(client.head?.headers["server"] == "shop")
  }
}
