import Testing

@testable import ProconsulDNS

@Suite struct APIGatewayNameTests {
  @Test(arguments: [
    ("web.api-gateway.consul", true), ("web.api-gateway.dc1.consul", true), ("web.API-Gateway.dc1.dc.consul", true),
    ("web.api-gateway.dc2.consul", false), ("db.api-gateway.consul", false), ("web.ingress.consul", false),
    ("api-gateway.service.consul", true),
    // A service in a datacenter of that name.
    ("web.service.api-gateway.consul", false),
  ])
  func aServiceResolvesToTheGatewaysThatRouteToIt(name: String, isGateway: Bool) throws {
    let resolver = TestResolver()
    resolver.catalog.addNode("s1", "192.0.2.1")
    resolver.catalog.addService("api-gateway", on: "s1", port: 8888, address: "192.0.2.20")
    resolver.catalog.change { $0.apiGateways = ["web": ["api-gateway"], "service": ["api-gateway"]] }
    #expect(try (resolver.ask(name) == Answer(["\(name). 0 A 192.0.2.20"])) == isGateway)
  }
}
