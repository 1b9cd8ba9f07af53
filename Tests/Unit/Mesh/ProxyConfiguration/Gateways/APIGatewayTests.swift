import Model
import Testing

@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

@Suite struct APIGatewayTests {
  let datacenter = TestDatacenter()

  init() throws {
    for service in ["web", "next", "db"] { datacenter.registerSidecar(of: service, node: service) }
    try datacenter.write(
      #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#,
      #"{"Kind": "service-defaults", "Name": "next", "Protocol": "http"}"#)
  }

  private func gateway(_ listeners: String, _ routes: String...) throws -> ProxySnapshot {
    try datacenter.write(#"{"Kind": "api-gateway", "Name": "agw", "Listeners": [\#(listeners)]}"#)
    for route in routes { try datacenter.write(route) }
    datacenter.bindRoutes()
    return try datacenter.gateway(ServiceKind.apiGateway, "agw")
  }

  private static func route(named name: String = "r", hosts: String = "", _ rules: String) -> String {
    #"""
    {"Kind": "http-route", "Name": "\#(name)", "Hostnames": [\#(hosts)], "Parents": [{"Name": "agw"}], "Rules": [\#(rules)]}
    """#
  }

  private static let open = #"{"Name": "h", "Port": 8443, "Protocol": "http"}"#

  @Test func aRouteHasTheFormOfItsRule() throws {
    let snapshot = try gateway(
      #"{"Name": "h", "Port": 8443, "Protocol": "http", "Hostname": "*.example.com"}"#,
      Self.route(
        hosts: #""a.example.com", "other.test""#,
        #"""
        {"Matches": [{"Path": {"Match": "prefix", "Value": "/v1"}, "Method": "GET", "Headers": [{"Match": "suffix",
        "Name": "x", "Value": "y"}], "Query": [{"Match": "present", "Name": "q"}]}], "Filters": {"Headers": [{"Set":
        {"c": "d"}}, {"Remove": ["e"]}], "URLRewrite": {"Path": "/v2"}, "TimeoutFilter": {"RequestTimeout": "3s"},
        "RetryFilter": {"NumRetries": 3, "RetryOnConnectFailure": true}}, "ResponseFilters": {"Headers": [{"Add":
        {"f": "g"}}]}, "Services": [{"Name": "web"}]}
        """#))
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.name == "http" && listener.port == 8443 && listener.direction == .outbound)
    #expect(listener.chains.map(\.label) == ["ingress_upstream_8443"] && listener.chains.first?.tls == nil)
    let table = try #require(snapshot.routeTables.first { $0.name == "8443" })
    #expect(listener.chains.first?.http?.routeTable == table.name)
    #expect(table.hosts.map(\.name) == ["agw-h-f06cb2ea"])
    #expect(table.hosts.first?.domains == ["a.example.com", "a.example.com:8443"])
    let route = try #require(table.hosts.first?.routes.first)
    #expect(route.match?.pathPrefix == "/v1" && route.match?.methods == ["GET"])
    #expect(route.match?.header.map(\.suffix) == ["y"] && route.match?.queryParam.map(\.present) == [true])
    #expect(route.clusters.map(\.name) == [clusterName("web")])
    let handling = route.handling
    #expect(handling.prefixRewrite == "/v2" && handling.requestTimeout == .seconds(3))
    #expect(handling.numRetries == 3 && handling.retryOnConnectFailure)
    #expect(handling.requestHeaders?.set == StringMap([("c", "d")]) && handling.requestHeaders?.remove == ["e"])
    #expect(handling.responseHeaders?.add == StringMap([("f", "g")]))
  }

  @Test func servicesShareRequestsByTheirWeightsAndDivideTheirShare() throws {
    try datacenter.write(
      #"{"Kind": "service-resolver", "Name": "next", "Subsets": {"a": {}, "b": {}}}"#,
      #"""
      {"Kind": "service-splitter", "Name": "next", "Splits": [{"Weight": 90, "ServiceSubset": "a"},
      {"Weight": 10, "ServiceSubset": "b", "RequestHeaders": {"Set": {"x": "b"}}}]}
      """#)
    let snapshot = try gateway(
      Self.open,
      Self.route(
        #"""
        {"Services": [{"Name": "web", "Weight": 1}, {"Name": "next", "Weight": 3, "Filters": {"Headers": [{"Add":
        {"y": "next"}}]}}]}
        """#))
    let clusters = try #require(snapshot.routeTables.first?.hosts.first?.routes.first?.clusters)
    #expect(clusters.map(\.name) == [clusterName("web"), clusterName("a.next"), clusterName("b.next")])
    #expect(clusters.map(\.weight) == [2500, 6750, 750])
    #expect(clusters.map { $0.requestHeaders?.add["y"] } == [nil, "next", "next"])
    #expect(clusters.map { $0.requestHeaders?.set["x"] } == [nil, nil, "b"])
    for cluster in clusters { _ = try snapshot.cluster(cluster.name) }
  }

  @Test func theMostSpecialRouteOfAHostCountsWhateverEntryItIsFrom() throws {
    let snapshot = try gateway(
      Self.open, Self.route(named: "a", #"{"Services": [{"Name": "web"}]}"#),
      Self.route(
        named: "b",
        #"""
        {"Matches": [{"Path": {"Match": "prefix", "Value": "/a"}}, {"Path": {"Match": "prefix", "Value": "/a/long"}},
        {"Path": {"Match": "prefix", "Value": "/a"}, "Method": "PUT"}, {"Path": {"Match": "exact", "Value": "/"}},
        {"Path": {"Match": "regex", "Value": "/.*x"}}], "Services": [{"Name": "next"}]}
        """#))
    #expect(snapshot.routeTables.first?.hosts.map(\.name) == ["agw-h-9b9265b"])
    #expect(snapshot.routeTables.first?.hosts.map(\.domains) == [["*", "*:8443"]])
    let routes = try #require(snapshot.routeTables.first?.hosts.first?.routes)
    let paths = routes.map { route in
      route.match.map { $0.pathExact + $0.pathRegex + $0.pathPrefix + $0.methods.joined() } ?? "anything"
    }
    #expect(paths == ["/", "/.*x", "/a/long", "/aPUT", "/a", "anything"])
    #expect(routes.last?.clusters.map(\.name) == [clusterName("web")])
  }

  @Test func connectionsGoToTheServiceOfTheirRoute() throws {
    let snapshot = try gateway(
      #"{"Name": "t", "Port": 9443, "Protocol": "tcp"}"#,
      #"{"Kind": "tcp-route", "Name": "t1", "Parents": [{"Name": "agw", "SectionName": "t"}], "Services": [{"Name": "db"}]}"#
    )
    #expect(snapshot.listeners.map(\.name) == ["db"] && snapshot.listeners.map(\.port) == [9443])
    #expect(snapshot.listeners.first?.chains.map(\.cluster) == [clusterName("db")])
    #expect(snapshot.clusters.map(\.name) == [clusterName("db")])
  }

  @Test func aPortWithCertificatesIsNeverOpenWithoutThem() throws {
    let secret = #"""
      {"Name": "h", "Port": 8443, "Protocol": "http", "TLS": {"MinVersion": "TLSv1_2", "Certificates": [
      {"Kind": "file-system-certificate", "Name": "fsc"}]}}
      """#
    let route = Self.route(#"{"Services": [{"Name": "web"}]}"#)
    let open = try gateway(secret, route)
    #expect(open.listeners.isEmpty && open.closed == ["port 8443: none of its certificates exists"])
    let snapshot = try gateway(
      secret, #"{"Kind": "file-system-certificate", "Name": "fsc", "Certificate": "/c.pem", "PrivateKey": "/k.pem"}"#)
    let listener = try #require(snapshot.listeners.first)
    #expect(listener.readsServerName && listener.chains.map(\.label) == ["ingress_upstream_fsc"])
    #expect(listener.chains.first?.tls?.certificates == ["fsc"])
    #expect(listener.chains.first?.tls?.versions.tlsMinVersion == "TLSv1_2")
    #expect(snapshot.certificates.map(\.certificateFile) == ["/c.pem"])
    #expect(snapshot.certificates.map(\.privateKeyFile) == ["/k.pem"])
  }

  @Test func withoutRoutesItDoesNotListen() throws {
    #expect(try gateway(Self.open).listeners.isEmpty)
  }
}
