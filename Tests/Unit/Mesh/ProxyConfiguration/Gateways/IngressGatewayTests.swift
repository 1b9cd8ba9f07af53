import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct IngressGatewayTests {
  let datacenter = TestDatacenter()

  init() throws {
    for (place, service) in ["api", "db", "web"].enumerated() {
      datacenter.registerSidecar(of: service, node: service, port: 21000 + place)
    }
    try datacenter.write(
      #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#,
      #"{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}"#)
  }

  private func gateway(_ entry: String) throws -> ProxySnapshot {
    try datacenter.write(#"{"Kind": "ingress-gateway", "Name": "edge", \#(entry)}"#)
    return try datacenter.gateway(ServiceKind.ingressGateway, "edge")
  }

  @Test func requestsAreToldApartByTheirHosts() throws {
    let snapshot = try gateway(
      #"""
      "Listeners": [{"Port": 9080, "Protocol": "http", "Services": [{"Name": "web", "Hosts": ["web.example.com",
      "web.example.com:9080"], "RequestHeaders": {"Add": {"a": "b"}}}, {"Name": "api"}]}]
      """#)
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.name == "http" && listener.address == "0.0.0.0" && listener.port == 9080)
    #expect(listener.direction == .outbound && !listener.readsServerName)
    let chain = try #require(listener.chains.first)
    #expect(listener.chains.count == 1 && chain.label == "ingress_upstream_9080" && chain.tls == nil)
    #expect(chain.http?.protocol == "http" && chain.http?.routeTable == "9080")
    let hosts = try #require(snapshot.routeTables.first { $0.name == "9080" }).hosts
    #expect(hosts.map(\.name) == ["api", "web"])
    #expect(hosts[0].domains == ["api.ingress.*", "api.ingress.*:9080"])
    #expect(hosts[1].domains == ["web.example.com", "web.example.com:9080"])
    #expect(hosts[1].requestHeaders?.add == StringMap([("a", "b")]) && hosts[0].requestHeaders == nil)
    #expect(hosts[1].routes.first?.clusters.map(\.name) == [clusterName("web")])
  }

  @Test func connectionsGoToOneService() throws {
    let snapshot = try gateway(#""Listeners": [{"Port": 9432, "Protocol": "tcp", "Services": [{"Name": "db"}]}]"#)
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.name == "db" && listener.port == 9432)
    #expect(listener.chains.map(\.cluster) == [clusterName("db")])
    #expect(listener.chains.map(\.label) == ["upstream.db.default.default.dc1"])
    #expect(try datacenter.endpoints(try snapshot.cluster(clusterName("db")).source)?.map(\.port) == [21001])
  }

  @Test func aServiceHasTheLimitsOfTheGatewayUnlessItHasItsOwn() throws {
    let snapshot = try gateway(
      #"""
      "Defaults": {"MaxConnections": 11, "PassiveHealthCheck": {"MaxFailures": 3}}, "Listeners": [{"Port": 1,
      "Protocol": "http", "Services": [{"Name": "web", "MaxConnections": 5}, {"Name": "api", "MaxPendingRequests": 7}]}]
      """#)
    let web = try snapshot.cluster(clusterName("web"))
    let api = try snapshot.cluster(clusterName("api"))
    #expect(web.limits?.maxConnections == 5 && web.limits?.maxPendingRequests == nil)
    #expect(api.limits?.maxConnections == 11 && api.limits?.maxPendingRequests == 7)
    #expect(web.passiveHealthCheck?.maxFailures == 3)
  }

  @Test func theWildcardStandsForWhatSpeaksTheProtocol() throws {
    let snapshot = try gateway(#""Listeners": [{"Port": 9080, "Protocol": "http", "Services": [{"Name": "*"}]}]"#)
    #expect(snapshot.routeTables.first?.hosts.map(\.name) == ["api", "web"])
  }

  @Test func aListenerSaysWhatIsDifferentFromTheTLSOfTheGateway() throws {
    let snapshot = try gateway(
      #"""
      "TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]},
      "Listeners": [{"Port": 1, "Protocol": "http", "Services": [{"Name": "web", "Hosts": ["shop.example.com:1",
      "server.example.com"]}]},
      {"Port": 2, "Protocol": "tcp", "Services": [{"Name": "db"}], "TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_1"}}]
      """#)
    let tls = snapshot.listeners.flatMap(\.chains).compactMap(\.tls)
    #expect(tls.map(\.versions.tlsMinVersion) == ["TLSv1_2", "TLSv1_1"])
    #expect(tls.allSatisfy { $0.versions.cipherSuites == ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] })
    #expect(tls.allSatisfy { !$0.requiresCaller && $0.secret == nil })
    // Callers know the gateway by these names.
    let hosts = "*.ingress.dc1.consul, db.ingress.consul, shop.example.com"
    #expect(snapshot.identity.certificate == "CERTIFICATE OF edge FOR \(hosts)")
    #expect(snapshot.problems == ["host server.example.com: the certificate cannot have the name of a server"])
  }

  @Test func certificatesCanComeFromElsewhere() throws {
    let snapshot = try gateway(
      #"""
      "TLS": {"SDS": {"ClusterName": "sds", "CertResource": "all"}}, "Listeners": [{"Port": 9080, "Protocol": "http",
      "Services": [{"Name": "api"}, {"Name": "web", "Hosts": ["web.example.com"], "TLS": {"SDS": {"CertResource": "own"}}}]}]
      """#)
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.readsServerName)
    #expect(listener.chains.map(\.match.serverNames) == [["web.example.com"], []])
    #expect(listener.chains.map { $0.tls?.secret?.certResource } == ["own", "all"])
    #expect(listener.chains.map { $0.tls?.secret?.clusterName } == ["sds", "sds"])
    // One service's certificate does not give access to another.
    #expect(listener.chains.map { $0.http?.routeTable } == ["9080_web", "9080"])
    #expect(snapshot.routeTables.map { $0.hosts.map(\.name) } == [["web"], ["api"]])
    #expect(snapshot.identity.certificate == "CERTIFICATE OF edge")
  }

  @Test func withoutAnEntryItDoesNotListen() throws {
    #expect(try datacenter.gateway(ServiceKind.ingressGateway, "edge").listeners.isEmpty)
  }

  private static let binding =
    #""envoy_gateway_bind_addresses": {"a": {"address": "10.0.0.1", "port": 1}, "#
    + #""b": {"address": "10.0.0.1", "port": 2}, "c": {"address": "::1", "port": 1}}"#

  @Test(
    arguments: [
      (#"{\#(binding), "envoy_gateway_no_default_bind": true}"#, ["10.0.0.1", "::1"], 0),
      ("{\(binding)}", ["0.0.0.0", "10.0.0.1", "::1"], 0),
      (#"{"envoy_gateway_bind_addresses": {"a": {"address": "eth0"}}, "envoy_gateway_no_default_bind": true}"#, [], 1),
      (#"{"envoy_gateway_bind_addresses": "10.0.0.1"}"#, [], 1),
      (#"{"envoy_gateway_no_default_bind": "please"}"#, [], 1),
    ] as [(String, [String], Int)])
  func listensOnlyWhereItIsBound(config: String, addresses: [String], closed: Int) throws {
    _ = try gateway(#""Listeners": [{"Port": 9080, "Protocol": "http", "Services": [{"Name": "web"}]}]"#)
    let snapshot = try datacenter.gateway(ServiceKind.ingressGateway, "edge", config: config)
    #expect(snapshot.listeners.map(\.id) == addresses.map { "http:\($0):9080" })
    #expect(snapshot.closed.count == closed)
    #expect(snapshot.listeners.flatMap(\.chains).allSatisfy { $0.http?.normalization != nil && $0.goesByPaths })
  }
}
