import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct TerminatingGatewayTests {
  let datacenter = TestDatacenter()

  init() throws {
    datacenter.register("mail", node: "legacy", port: 25) {
      $0.address = "10.9.9.9"
      $1.meta["v"] = "1"
    }
    datacenter.register("billing", node: "outside", port: 443) { $1.address = "billing.example.com" }
    try datacenter.write(
      #"{"Kind": "service-defaults", "Name": "billing", "Protocol": "http"}"#,
      #"""
      {"Kind": "service-resolver", "Name": "mail", "ConnectTimeout": "4s",
      "Subsets": {"one": {"Filter": "Service.Meta.v == \"1\"", "OnlyPassing": true}}}
      """#,
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "mail"}, {"Name": "billing",
      "CAFile": "/ca.pem", "CertFile": "/c.pem", "KeyFile": "/k.pem", "SNI": "billing.internal"}]}
      """#)
  }

  private func gateway(_ config: String = "{}") throws -> ProxySnapshot {
    try datacenter.gateway(ServiceKind.terminatingGateway, "out", config: config)
  }

  @Test func aServiceAndItsSubsetsAreClustersOfTheirOwn() throws {
    let snapshot = try gateway(#"{"connect_timeout_ms": 7000}"#)
    #expect(snapshot.clusters.map(\.name) == [clusterName("billing"), clusterName("mail"), clusterName("one.mail")])
    let mail = try snapshot.cluster(clusterName("mail"))
    #expect(mail.discovery == .followed && mail.role == .forwarded && mail.tls == nil)
    #expect(try datacenter.endpoints(mail.source) == [ProxyEndpoint("10.9.9.9", 25, weight: 1)])
    let source = try #require(try snapshot.cluster(clusterName("one.mail")).source)
    #expect(source.isOutsideMesh && source.onlyPassing && source.filter == #"Service.Meta.v == "1""#)
    // The resolver's setting takes precedence over the gateway's option.
    #expect(snapshot.clusters.map(\.connectTimeout) == [.seconds(7), .seconds(4), .seconds(4)])
  }

  @Test func hostNamesAreLeftToDNS() throws {
    let billing = try gateway().cluster(clusterName("billing"))
    #expect(billing.discovery == .dns && billing.source == nil && !billing.usesEveryAddress)
    #expect(billing.endpoints == [ProxyEndpoint("billing.example.com", 443, weight: 1)])
    #expect(try gateway(#"{"envoy_dns_discovery_type": "STRICT_DNS"}"#).cluster(billing.name).usesEveryAddress)
  }

  @Test func connectionsToAServiceHaveTheTLSOfItsLink() throws {
    let tls = try #require(try gateway().cluster(clusterName("billing")).tls)
    #expect(tls.serverName == "billing.internal" && tls.identities == ["billing.internal"])
    #expect(tls.files?.authorities == "/ca.pem")
    #expect(tls.files?.certificate == "/c.pem" && tls.files?.privateKey == "/k.pem")
  }

  @Test func callersAreJudgedByTheIntentionsOfTheServiceThatTheyAskFor() throws {
    try datacenter.write(
      #"{"Kind": "service-intentions", "Name": "mail", "Sources": [{"Name": "web", "Action": "deny"}]}"#)
    let listener = try #require(try gateway().listeners.first)
    #expect(listener.name == "default" && listener.address == "0.0.0.0" && listener.port == 8443)
    #expect(listener.direction == .inbound && listener.readsServerName)
    #expect(
      listener.chains.map(\.match.serverNames) == [
        [clusterName("billing")], [clusterName("mail")], [clusterName("one.mail")], [],
      ])
    #expect(listener.chains.map { $0.callers?.intentions.map(\.sourceName) } == [[], ["web"], ["web"], nil])
    #expect(listener.chains.map { $0.tls?.requiresCaller } == [true, true, true, nil])
    #expect(
      listener.chains.map(\.label) == [
        "upstream.billing.default.default.dc1", "upstream.mail.default.default.dc1",
        "upstream.mail.default.default.dc1",
        "terminating_gateway.default",
      ])
    #expect(listener.chains.map(\.cluster) == [nil, clusterName("mail"), clusterName("one.mail"), nil])
    #expect(listener.chains.last?.goesByServerName == true)
  }

  @Test func requestsCarryTheHostNameOfTheServiceUnlessItsLinkSaysNo() throws {
    let snapshot = try gateway()
    let http = try #require(snapshot.listeners.first?.chains.first?.http)
    #expect(
      http.routeTable == clusterName("billing") && http.tellsCaller && http.normalization == RequestNormalization())
    let table = try #require(snapshot.routeTables.first)
    #expect(snapshot.routeTables.count == 1 && table.name == http.routeTable)
    #expect(table.hosts.map(\.domains) == [["*"]])
    #expect(table.hosts.first?.routes.map(\.rewritesHost) == [true])
    #expect(table.hosts.first?.routes.first?.clusters.map(\.name) == [clusterName("billing")])
    try datacenter.write(
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing", "DisableAutoHostRewrite": true}]}
      """#)
    #expect(try gateway().routeTables.first?.hosts.first?.routes.map(\.rewritesHost) == [false])
  }

  @Test func pathsAreInOneFormBeforeCallersAreJudgedByThem() throws {
    try datacenter.write(
      #"""
      {"Kind": "service-intentions", "Name": "billing", "Sources": [{"Name": "web", "Permissions": [
      {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}]}
      """#)
    #expect(try gateway().listeners.first?.chains.first?.http?.normalization == RequestNormalization())
  }

  @Test func eachAddressOfADestinationIsAClusterThatSidecarsKnow() throws {
    datacenter.register("out", kind: ServiceKind.terminatingGateway, node: "out", port: 8443)
    datacenter.registerSidecar(of: "web", node: "web")
    try datacenter.write(
      #"""
      {"Kind": "service-defaults", "Name": "far", "Protocol": "tcp", "Destination": {"Addresses": ["far.example.com",
      "203.0.113.7"], "Port": 443}}
      """#,
      #"{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "far"}]}"#)
    let clusters = try gateway().clusters
    #expect(clusters.map(\.discovery) == [.dns, .fixed])
    #expect(clusters.flatMap(\.endpoints).map(\.address) == ["far.example.com", "203.0.113.7"])
    #expect(clusters.flatMap(\.endpoints).map(\.port) == [443, 443])
    let sidecar = try datacenter.sidecar(of: "web", #"{"Mode": "transparent"}"#)
    for cluster in clusters { #expect(try sidecar.cluster(cluster.name).tls?.serverName == cluster.name) }
  }

  @Test func withoutLinksNobodyIsLetThrough() throws {
    let snapshot = try datacenter.gateway(ServiceKind.terminatingGateway, "other")
    #expect(snapshot.clusters.isEmpty && snapshot.listeners.first?.chains.map(\.goesByServerName) == [true])
  }
}
