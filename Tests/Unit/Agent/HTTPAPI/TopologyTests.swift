import Model
import Testing

/// What the user interface shows of the mesh.
@Suite struct TopologyTests {
  /// `web` calls `api` by registration; all of it is healthy.
  private func client(mode: String = "") throws -> Client {
    let client = try Client()
    for (name, upstreams) in [
      ("api", ""), ("db", ""), ("web", #"{"DestinationType":"service","DestinationName":"api","LocalBindPort":9001}"#),
    ] {
      try client.call(
        "PUT /v1/catalog/register",
        body: """
          {"Node":"n","Address":"192.0.2.1","Service":{"Service":"\(name)","Port":80},
          "Checks":[{"CheckID":"serfHealth","Status":"passing"}]}
          """)
      try client.call(
        "PUT /v1/catalog/register",
        body: """
          {"Node":"n","Address":"192.0.2.1","Service":{"Service":"\(name)-proxy","Kind":"connect-proxy","Port":20000,
          "Proxy":{"DestinationServiceName":"\(name)","Mode":"\(mode)","Upstreams":[\(upstreams)]}},
          "Check":{"CheckID":"\(name)-up","Status":"passing","ServiceID":"\(name)-proxy"}}
          """)
    }
    return client
  }

  private func ends(_ client: Client, _ service: String, _ side: String, kind: String = "") throws -> [String] {
    let found = try client.json("GET /v1/internal/ui/service-topology/\(service)?kind=\(kind)")
    return try #require(found[side]?.array).map { "\($0["Name"]?.string ?? "") \($0["Source"]?.string ?? "")" }
  }

  @Test func registeredUpstreamsAreShownFromBothEnds() throws {
    let client = try client()
    #expect(try ends(client, "web", "Upstreams") == ["api proxy-registration"])
    #expect(try ends(client, "web", "Downstreams") == [])
    #expect(try ends(client, "api", "Downstreams") == ["web proxy-registration"])
    #expect(try ends(client, "absent", "Upstreams") == [])
    let api = try client.json("GET /v1/internal/ui/service-topology/web?kind=")["Upstreams"]?.array?.first
    // The check of the node counts once, the proxy's for its service.
    #expect(api?["ChecksPassing"]?.int == 2 && api?["InstanceCount"]?.int == 1)
    #expect(api?["Intention"]?["Allowed"] == .bool(true) && api?["Intention"]?["HasExact"] == .bool(false))
  }

  @Test func aServiceThatIsRedirectedToAPeerIsAnUpstream() throws {
    let client = try client(mode: "transparent")
    try client.call(
      "PUT /v1/config", body: #"{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"x","Peer":"east"}}"#)
    #expect(try ends(client, "web", "Upstreams").contains("far routing-config"))
  }

  @Test func anIngressGatewaySaysWhereItOffersEachService() throws {
    let client = try client()
    try client.call("PUT /v1/config", body: #"{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}"#)
    try client.call(
      "PUT /v1/config",
      body: """
        {"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":81,"Protocol":"http","Services":[{"Name":"web"}]},
        {"Port":80,"Protocol":"http","Services":[{"Name":"web"},{"Name":"db","Hosts":["a.example","b.example:8"]}]}]}
        """)
    let found = try client.json("GET /v1/internal/ui/gateway-services-nodes/in").array?.map {
      $0["GatewayConfig"]?["Addresses"]
    }
    #expect(found == [["a.example:80", "b.example:8"], ["web.ingress.dc1.consul:80", "web.ingress.dc1.consul:81"]])
  }

  @Test func transparentProxiesCallWhatIntentionsAllow() throws {
    let client = try client(mode: "transparent")
    try client.call(
      "PUT /v1/config", body: #"{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"deny"}]}"#)
    try client.call(
      "PUT /v1/config", body: #"{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"api","Action":"allow"}]}"#)
    #expect(try ends(client, "api", "Upstreams") == ["db specific-intention"])
    #expect(try ends(client, "db", "Downstreams") == ["api specific-intention"])
    #expect(try ends(client, "db", "Upstreams") == [])
    // What is registered is shown, be it allowed or not.
    #expect(try ends(client, "web", "Upstreams") == ["api proxy-registration"])
  }

  @Test func gatewaysShowWhatStandsBehindThem() throws {
    let client = try client()
    try client.call(
      "PUT /v1/config",
      body:
        #"{"Kind":"ingress-gateway","Name":"gw","Listeners":[{"Port":80,"Protocol":"tcp","Services":[{"Name":"api"}]}]}"#
    )
    #expect(try ends(client, "gw", "Upstreams", kind: "ingress-gateway") == ["api proxy-registration"])
    try client.call(
      "PUT /v1/config",
      body: #"{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"absent"}]}"#)
    try client.call("PUT /v1/connect/intentions/exact?source=web&destination=db", body: #"{"Action":"allow"}"#)
    let behind = try #require(try client.json("GET /v1/internal/ui/gateway-services-nodes/out").array)
    #expect(
      behind.map { $0["Name"]?.string } == ["absent", "db"] && behind.map { $0["InstanceCount"]?.int } == [0, 1])
    let intentions = try #require(try client.json("GET /v1/internal/ui/gateway-intentions/out").array)
    #expect(intentions.map { $0["SourceName"]?.string } == ["web"])
  }

  @Test(arguments: [
    ("service-topology/", "The path names no service; append the service's name"),
    ("service-topology/web", "?kind is missing; add kind= for a service, or kind=ingress-gateway"),
    (
      "service-topology/web?kind=x",
      "There is no topology for kind \"x\"; use an empty kind, ingress-gateway or api-gateway"
    ),
    ("gateway-services-nodes/", "The path names no gateway; append the gateway's name"),
    ("gateway-intentions/", "The path names no gateway; append the gateway's name"),
  ]) func incompleteQuestionsAreRefused(path: String, reason: String) throws {
    let answer = try client().call("GET /v1/internal/ui/\(path)")
    #expect(answer.status == 400 && answer.body == reason)
  }
}
