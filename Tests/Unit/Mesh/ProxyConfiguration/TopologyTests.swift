import Model
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

@Suite struct TopologyTests {
  let datacenter = TestDatacenter()

  init() throws {
    for service in ["web", "api", "billing"] { datacenter.register(service, node: service, port: 80) }
    datacenter.register("worker", node: "worker", port: 80) { $1.connect.value.native = true }
    datacenter.registerSidecar(of: "api", node: "api")
    datacenter.registerSidecar(of: "web", node: "web") { _, proxy in
      var upstream = Upstream()
      upstream.destinationName = "shop"
      proxy.proxy.value.upstreams = [upstream]
    }
    try datacenter.write(
      #"{"Kind": "service-resolver", "Name": "shop", "Redirect": {"Service": "api"}}"#,
      #"{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing"}]}"#,
      #"{"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "worker", "Action": "deny"}]}"#,
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 1, "Protocol": "tcp"}]}"#,
      #"{"Kind": "tcp-route", "Name": "r", "Parents": [{"Name": "gw"}], "Services": [{"Name": "shop"}]}"#)
    datacenter.bindRoutes()
  }

  private func topology(_ service: String, kind: String = "") throws -> ServiceTopology {
    let query = ServiceTopologyGet(service, kind: kind).with(ServerContext(datacenter: "dc1", allowsByDefault: true))
    return try #require(query.evaluate(datacenter.state).value.topology)
  }

  @Test func callersOfARedirectAreDownstreamsOfItsTarget() throws {
    let sources = ["web": "proxy-registration", "gw": "proxy-registration", "worker": "default-allow"]
    #expect(try topology("api").downstreamSources == sources)
  }

  @Test func anUpstreamWithoutInstancesIsListedForItsEntries() throws {
    #expect(try topology("web").routedUpstreams == ["shop"])
    #expect(try topology("gw", kind: ServiceKind.apiGateway).routedUpstreams == ["shop"])
  }

  @Test func aNativeServiceCallsWhateverIntentionsAllow() throws {
    #expect(try topology("worker").upstreamSources == ["api": "default-allow", "billing": "default-allow"])
  }

  @Test(arguments: [true, false]) func servicesBehindATerminatingGatewayAreUpstreams(allowsByDefault: Bool) throws {
    try datacenter.write(
      #"{"Kind": "service-intentions", "Name": "billing", "Sources": [{"Name": "web", "Action": "allow"}]}"#)
    let context = ServerContext(datacenter: "dc1", allowsByDefault: allowsByDefault)
    let upstreams = IntentionUpstreams(service: "web").with(context).evaluate(datacenter.state).value
    #expect(upstreams.map(\.name).contains("billing"))
  }
}
