import Model
import ProconsulMeshRules
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

/// What the fields that Consul added after 1.21.4 make of a proxy's snapshot.
@Suite struct NewerFieldSnapshotTests {
  let datacenter = TestDatacenter()

  init() throws {
    for service in ["web", "next", "db"] { datacenter.registerSidecar(of: service, node: service) }
    try datacenter.write(
      #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#,
      #"{"Kind": "service-defaults", "Name": "next", "Protocol": "http"}"#)
  }

  /// An API gateway with an HTTP listener on port 80 and a TCP listener on port 81.
  private func gateway(
    _ fields: String = "", listener: String = "", config: String = "{}", _ routes: String...
  ) throws -> ProxySnapshot {
    try datacenter.write(
      #"""
      {"Kind": "api-gateway", "Name": "agw", \#(fields) "Listeners": [{\#(listener) "Name": "h", "Port": 80,
      "Protocol": "http"}, {"Name": "t", "Port": 81, "Protocol": "tcp"}]}
      """#)
    for route in routes { try datacenter.write(route) }
    datacenter.bindRoutes()
    return try datacenter.gateway(ServiceKind.apiGateway, "agw", config: config)
  }

  private static func route(_ name: String = "r", hosts: String = "", _ services: String = #"{"Name": "web"}"#)
    -> String
  {
    #"""
    {"Kind": "http-route", "Name": "\#(name)", "Hostnames": [\#(hosts)], "Parents": [{"Name": "agw"}],
    "Rules": [{"Services": [\#(services)]}]}
    """#
  }

  private static func tcpRoute(_ service: String) -> String {
    #"{"Kind": "tcp-route", "Name": "t", "Parents": [{"Name": "agw"}], "Services": [\#(service)]}"#
  }

  private static func web(_ sds: String) -> String { #"{"Name": "web", "TLS": {"SDS": {\#(sds)}}}"# }

  /// For each filter chain of a port: its server names, its certificate and the hosts of its routes.
  private func chains(_ snapshot: ProxySnapshot, port: Int = 80) -> [String] {
    snapshot.listeners.filter { $0.port == port }.flatMap(\.chains).map { chain in
      let certificate = chain.tls.map { tls in tls.secret.map { "\($0.clusterName)/\($0.certResource)" } ?? "leaf" }
      let hosts = snapshot.routeTables.first { $0.name == chain.http?.routeTable }?.hosts.map { $0.domains[0] } ?? []
      return (chain.match.serverNames + [certificate ?? "plaintext"] + hosts).joined(separator: " ")
    }
  }

  @Test func theLowestLimitOfTheRoutesComesBeforeThatOfTheGateway() throws {
    let snapshot = try gateway(
      #""Defaults": {"MaxConnections": 2, "MaxPendingRequests": 3, "PassiveHealthCheck": {"MaxFailures": 4}},"#,
      Self.route("a", #"{"Name": "web", "Limits": {"MaxConnections": 9, "MaxPendingRequests": 0}}, {"Name": "next"}"#),
      Self.route(
        "b", #"{"Name": "web", "Limits": {"MaxConnections": 7, "PassiveHealthCheck": {"Consecutive5xx": 1}}}"#),
      Self.tcpRoute(#"{"Name": "db", "Limits": {"MaxConnections": 5}}"#))
    let clusters = try ["web", "next", "db"].map { try snapshot.cluster(clusterName($0)) }
    #expect(clusters.map(\.limits?.maxConnections) == [7, 2, 5])
    #expect(clusters.map(\.limits?.maxPendingRequests) == [3, 3, 3])
    #expect(clusters.map(\.passiveHealthCheck?.maxFailures) == [0, 4, 4])
    #expect(clusters[0].passiveHealthCheck?.consecutive5xx == 1)
  }

  @Test func aServiceWithoutWeightKeepsItsClusterButGetsNoRequests() throws {
    let snapshot = try gateway("", Self.route("r", #"{"Name": "web", "Weight": 0}, {"Name": "next", "Weight": 2}"#))
    #expect(snapshot.routeTables.flatMap(\.clusters) == [clusterName("next")])
    _ = try snapshot.cluster(clusterName("web"))
  }

  @Test(arguments: [
    ("", "", "", "plaintext *"),
    (#""Enabled": true"#, "", "", "leaf *"),
    (#""SDS": {"ClusterName": "g", "CertResource": "1"}"#, "", "", "g/1 *"),
    (#""SDS": {"ClusterName": "g", "CertResource": "1"}"#, #""SDS": {"CertResource": "2"}"#, "", "g/2 *"),
    (
      #""SDS": {"ClusterName": "g"}"#, #""SDS": {"ClusterName": "l", "CertResource": "2"}"#, #""CertResource": "3""#,
      "l/3 *"
    ),
    (#""Enabled": true"#, "", #""ClusterName": "r", "CertResource": "3""#, "r/3 *"),
  ])
  func theNearestCertificateIsPresented(gateway own: String, listener: String, route: String, chain: String) throws {
    let snapshot = try gateway(
      #""TLS": {\#(own)},"#, listener: #""TLS": {\#(listener)},"#, Self.route("r", Self.web(route)))
    #expect(chains(snapshot) == [chain])
  }

  @Test func aHostWithItsOwnCertificateIsSelectedByNameAndNeverServedInPlaintext() throws {
    let own = Self.route("a", hosts: #""a.test""#, Self.web(#""ClusterName": "s", "CertResource": "a""#))
    #expect(try chains(gateway("", own)) == ["a.test s/a a.test"])
    let mixed = try gateway("", Self.route("b", hosts: #""b.test""#))
    #expect(chains(mixed) == ["a.test s/a a.test b.test", "plaintext b.test"])
    #expect(mixed.listeners.map(\.readsServerName) == [true])
    let secured = try gateway(
      #""TLS": {"Enabled": true},"#,
      Self.route("c", hosts: #""a.test""#, Self.web(#""ClusterName": "s", "CertResource": "c""#)))
    #expect(chains(secured) == ["a.test s/a a.test b.test", "leaf a.test b.test"])
    #expect(secured.problems == ["route c: its TLS.SDS is ignored, because an earlier route sets one for a.test"])
  }

  @Test func aRouteWhoseCertificateHasNoSourceIsClosed() throws {
    let tcp = Self.tcpRoute(#"{"Name": "db", "TLS": {"SDS": {"CertResource": "d"}}}"#)
    let snapshot = try gateway("", Self.route("r", Self.web(#""CertResource": "c""#)), tcp)
    #expect(snapshot.listeners.isEmpty)
    #expect(snapshot.closed.map { $0.prefix(35) } == ["r", "t"].map { "route \($0): TLS.SDS has no ClusterName" })
    #expect(try chains(gateway(#""TLS": {"SDS": {"ClusterName": "g"}},"#), port: 81) == ["g/d"])
  }

  @Test func theLeafHasTheNamesOfServicesAndHostsAndTheAuthorityAgrees() throws {
    let snapshot = try gateway(
      #""TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_3"},"#,
      listener: #""TLS": {"MinVersion": "TLSv1_3"},"#, Self.route(hosts: #""Shop.test", "not a host""#),
      Self.tcpRoute(#"{"Name": "db"}"#))
    let names = ["*.api-gateway.dc1.consul", "db.api-gateway.consul", "shop.test", "web.api-gateway.consul"]
    #expect(snapshot.identity.certificate == "CERTIFICATE OF agw FOR \(names.joined(separator: ", "))")
    #expect(datacenter.state.dnsNames(ofGateway: "agw", datacenter: "dc1", domain: "consul") == names)
    let versions = snapshot.listeners.compactMap(\.chains[0].tls?.versions)
    #expect(versions.map { $0.tlsMinVersion + $0.tlsMaxVersion } == ["TLSv1_3TLSv1_3", "TLSv1_2TLSv1_3"])
    #expect(try gateway().identity.certificate == "CERTIFICATE OF agw")
  }

  @Test(
    arguments: [
      ("", "null", 0, 0), ("", "80", 80, 0), ("", #""80""#, 80, 0), (#""MaxRequestHeadersKB": 70,"#, "80", 70, 0),
      ("", "500", 96, 1), ("", "-1", 0, 1), ("", #""large""#, 0, 1),
    ] as [(String, String, Int, Int)])
  func theListenersHeaderLimitComesBeforeTheOption(listener: String, option: String, limit: Int, problems: Int) throws {
    let snapshot = try gateway(listener: listener, config: #"{"max_request_headers_kb": \#(option)}"#, Self.route())
    #expect(snapshot.listeners.map(\.chains[0].http?.maxRequestHeadersKB) == [limit])
    #expect(snapshot.problems.count == problems)
  }

  @Test func aSidecarLimitsHeadersInBothDirections() throws {
    let snapshot = try datacenter.sidecar(
      of: "web",
      #"""
      {"Config": {"protocol": "http", "max_request_headers_kb": 96}, "Upstreams": [{"DestinationName": "next",
      "LocalBindPort": 1, "Config": {"limits": {"passive_health_check": {"consecutive_5xx": 2}}}}]}
      """#)
    #expect(snapshot.listeners.map(\.chains[0].http?.maxRequestHeadersKB) == [96, 96])
    #expect(try snapshot.cluster(clusterName("next")).passiveHealthCheck?.consecutive5xx == 2)
  }

  @Test(arguments: [
    (#""envoy_server_header_name": "shop""#, "shop", false, 0),
    (#""envoy_server_header_name": "shop", "envoy_suppress_envoy_headers": true"#, "", true, 0),
    (#""envoy_server_header_name": "a\r\nb""#, "", false, 1),
    (#""envoy_suppress_envoy_headers": "perhaps""#, "", false, 1),
  ])
  func theServerHeaderIsRenamedOrHidden(options: String, name: String, isHidden: Bool, problems: Int) throws {
    let snapshot = try gateway(config: "{\(options)}", Self.route())
    let http = try #require(snapshot.listeners.first?.chains.first?.http)
    let headers = snapshot.routeTables.first?.hosts.first?.responseHeaders ?? HTTPHeaderModifiers()
    #expect(http.serverName == name && (headers.set["server"] ?? "") == name)
    #expect(http.suppressesProxyHeaders == isHidden && headers.remove.contains("server") == isHidden)
    #expect(snapshot.problems.count == problems)
  }

  @Test(arguments: [
    (#""Incoming": {"TLSMinVersion": "TLSv1_2"}"#, ""), (#""Incoming": {"TLSMinVersion": "TLSv1_3"}"#, "TLSv1_3"),
    (#""Outgoing": {"ECDHCurves": ["X25519"]}"#, "TLSv1_3"),
    (#""Outgoing": {"ECDHCurves": ["P-256"], "TLSMaxVersion": "TLSv1_2"}"#, "TLSv1_2"),
  ])
  func callsUseTLS13WhereTheMeshEntryNeedsIt(tls: String, maximum: String) throws {
    try datacenter.write(#"{"Kind": "mesh", "TLS": {\#(tls)}}"#)
    #expect(try gateway("", Self.route()).cluster(clusterName("web")).tls?.versions.tlsMaxVersion == maximum)
  }
}
