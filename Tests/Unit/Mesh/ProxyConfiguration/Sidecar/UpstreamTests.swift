import Model
import ProconsulKernel
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulProxyConfiguration
@testable import ProconsulProxySpec

/// The way from a service to those that it names in its registration.
@Suite struct UpstreamTests {
  private let datacenter = TestDatacenter()
  private static let api = "api.default.dc1.internal.td.consul"

  /// - Parameter upstreams: as JSON. Each `PORT` becomes a port.
  private func snapshot(_ upstreams: String...) throws -> ProxySnapshot {
    let listed = upstreams.enumerated().map { place, text in
      text.replacing("PORT", with: #""LocalBindPort": \#(9001 + place)"#)
    }
    return try datacenter.sidecar(of: "web", #"{"Upstreams": [\#(listed.joined(separator: ", "))]}"#)
  }

  @Test func aServiceThatDoesNotExistYetHasAnEmptyCluster() throws {
    let snapshot = try snapshot(#"{"DestinationName": "api", PORT}"#)
    let cluster = try snapshot.cluster(Self.api)
    #expect(cluster.discovery == .followed && cluster.service == "api" && cluster.connectTimeout == .seconds(5))
    #expect(cluster.tls?.serverName == Self.api)
    #expect(cluster.tls?.identities == ["spiffe://td.consul/ns/default/dc/dc1/svc/api"])
    #expect(try datacenter.endpoints(cluster.source) == [])
    let listener = try snapshot.listener("api")
    #expect(listener.address == "127.0.0.1" && listener.port == 9001 && listener.direction == .outbound)
    #expect(listener.chains.map(\.label) == ["upstream.api.default.default.dc1"])
    #expect(listener.chains.map(\.cluster) == [Self.api])
    #expect(snapshot.routeTables.isEmpty)
  }

  @Test func settingsOfAnUpstreamComeFromItsConfig() throws {
    let snapshot = try snapshot(
      #"""
      {"DestinationName": "api", "LocalBindSocketPath": "/tmp/api", "LocalBindSocketMode": "0600", "Config":
      {"connect_timeout_ms": 555, "limits": {"max_connections": 0, "max_pending_requests": "4"},
      "passive_health_check": {"interval": "3s", "max_failures": 2}, "balance_outbound_connections": "exact_balance"}}
      """#)
    let listener = try snapshot.listener("api")
    #expect(listener.socketPath == "/tmp/api" && listener.socketMode == "0600" && listener.address.isEmpty)
    #expect(listener.balancesConnections)
    let name = try #require(listener.chains.first?.cluster)
    // An overridden timeout gives the upstream a separate cluster.
    #expect(name.hasSuffix("~\(Self.api)"))
    let cluster = try snapshot.cluster(name)
    #expect(cluster.connectTimeout == .milliseconds(555))
    #expect(cluster.limits?.maxConnections == 0 && cluster.limits?.maxPendingRequests == 4)
    #expect(cluster.passiveHealthCheck?.interval == .seconds(3) && cluster.passiveHealthCheck?.maxFailures == 2)
  }

  @Test func requestsToAServiceWithoutRulesAreRoutedInTheListener() throws {
    try datacenter.write(#"{"Kind": "service-defaults", "Name": "api", "Protocol": "http2"}"#)
    let snapshot = try snapshot(#"{"DestinationName": "api", PORT}"#)
    let http = try #require(try snapshot.listener("api").chains.first?.http)
    #expect(http.protocol == "http2" && http.routeTable.isEmpty && snapshot.routeTables.isEmpty)
    #expect(http.routes?.name == "api" && http.routes?.hosts.map(\.name) == ["api.default.default.dc1"])
    #expect(http.routes?.hosts.first?.routes.first?.clusters.map(\.name) == [Self.api])
    #expect(try snapshot.cluster(Self.api).protocol == "http2")
  }

  @Test func routesAndSplitsBecomeATableOfTheirOwn() throws {
    try datacenter.write(
      #"{"Kind": "mesh", "ValidateClusters": true}"#,
      #"{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}"#,
      #"{"Kind": "service-defaults", "Name": "admin", "Protocol": "http"}"#,
      #"""
      {"Kind": "service-resolver", "Name": "api", "DefaultSubset": "v1", "RequestTimeout": "21s", "Subsets": {
      "v1": {"Filter": "Service.Meta.version == v1"}, "v2": {"OnlyPassing": true}}}
      """#)
    func table() throws -> RouteTable {
      let snapshot = try snapshot(#"{"DestinationName": "api", PORT}"#)
      #expect(try snapshot.listener("api").chains.first?.http?.routeTable == "api")
      let table = try #require(snapshot.routeTables.first)
      #expect(snapshot.routeTables.count == 1 && table.name == "api" && table.validatesClusters == true)
      #expect(table.hosts.map(\.name) == ["api"] && table.hosts.first?.domains == ["*"])
      for name in table.hosts.flatMap(\.routes).flatMap(\.clusters).map(\.name) { _ = try snapshot.cluster(name) }
      return table
    }
    // Only a resolver.
    var routes = try table().hosts[0].routes
    #expect(routes.map(\.handling.requestTimeout) == [.seconds(21)] && routes[0].clusters[0].name == "v1.\(Self.api)")

    try datacenter.write(
      #"""
      {"Kind": "service-splitter", "Name": "api", "Splits": [{"Weight": 90, "ServiceSubset": "v1",
      "RequestHeaders": {"Set": {"x-split": "v1"}}}, {"Weight": 9.5, "ServiceSubset": "v2"},
      {"Weight": 0.5, "Service": "admin"}]}
      """#)
    routes = try table().hosts[0].routes
    #expect(routes.count == 1 && routes[0].handling.requestTimeout == .zero)
    #expect(routes[0].clusters.map(\.weight) == [9000, 950, 50])
    #expect(routes[0].clusters[0].requestHeaders?.set["x-split"] == "v1")

    try datacenter.write(
      #"""
      {"Kind": "service-router", "Name": "api", "Routes": [{"Match": {"HTTP": {"PathExact": "/admin"}},
      "Destination": {"Service": "admin", "PrefixRewrite": "/", "NumRetries": 3}}]}
      """#)
    routes = try table().hosts[0].routes
    #expect(routes.count == 2 && routes[0].match?.pathExact == "/admin" && routes[1].clusters.count == 3)
    #expect(routes[0].handling.prefixRewrite == "/" && routes[0].handling.numRetries == 3)
    #expect(routes[0].handling.service.isEmpty && routes[0].clusters.map(\.weight) == [0])
  }

  @Test func theWayToAnInstanceDependsOnTheRequestWhereTheResolverSaysSo() throws {
    try datacenter.write(
      #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}"#,
      #"""
      {"Kind": "service-resolver", "Name": "api", "LoadBalancer": {"Policy": "maglev", "HashPolicies": [
      {"SourceIP": true}]}}
      """#,
      #"{"Kind": "service-splitter", "Name": "mix", "Splits": [{"Weight": 50, "Service": "api"}, {"Weight": 50}]}"#)
    let snapshot = try snapshot(#"{"DestinationName": "api", PORT}"#, #"{"DestinationName": "mix", PORT}"#)
    #expect(try snapshot.cluster(Self.api).loadBalancer?.policy == "maglev")
    for table in snapshot.routeTables {
      #expect(table.hosts.first?.routes.first?.hashPolicies.map(\.sourceIP) == [true], "\(table.name)")
    }
    #expect(snapshot.routeTables.map(\.name) == ["api", "mix"])
  }

  @Test func otherServicesStandInForOneThatHasFailed() throws {
    try datacenter.write(
      #"""
      {"Kind": "service-resolver", "Name": "api", "ConnectTimeout": "3s", "Failover": {"*": {"Targets": [
      {"Service": "backup"}, {"Datacenter": "dc2"}]}}}
      """#)
    let snapshot = try snapshot(#"{"DestinationName": "api", PORT}"#)
    let whole = try snapshot.cluster(Self.api)
    let parts = (0...2).map { "failover-target~\($0)~\(Self.api)" }
    #expect(whole.discovery == .failover && whole.clusters == parts && whole.connectTimeout == .seconds(3))
    #expect(whole.source == nil && whole.tls == nil)
    #expect(try snapshot.listener("api").chains.first?.cluster == Self.api)
    let clusters = try parts.map { try snapshot.cluster($0) }
    #expect(clusters.map(\.service) == ["api", "backup", "api"])
    #expect(clusters.map(\.source?.datacenter) == ["", "", "dc2"])
    #expect(clusters[2].tls?.serverName == "api.default.dc2.internal.td.consul")
    // Only the proxy can notice that another datacenter is down.
    #expect(clusters.map(\.passiveHealthCheck?.maxEjectionPercent) == [nil, nil, 100])
  }

  @Test func aRedirectLeadsToTheClusterOfTheOther() throws {
    try datacenter.write(#"{"Kind": "service-resolver", "Name": "alias", "Redirect": {"Service": "api"}}"#)
    let snapshot = try snapshot(#"{"DestinationName": "alias", PORT}"#, #"{"DestinationName": "api", PORT}"#)
    #expect(try snapshot.listener("alias").chains.first?.cluster == Self.api)
    #expect(snapshot.clusters.filter { $0.name == Self.api }.count == 1)
  }

  @Test(arguments: [("", GatewaySide.none), ("none", .none), ("local", .local), ("remote", .remote)])
  func otherDatacentersAreReachedThroughGatewaysWhereThatIsWanted(mode: String, side: GatewaySide) throws {
    let upstream =
      #"{"DestinationName": "api", "Datacenter": "dc2", "MeshGateway": {"Mode": "\#(mode)"}, PORT}"#
    let snapshot = try snapshot(upstream, #"{"DestinationName": "api", PORT}"#)
    let chain = try #require(try snapshot.listener("api?dc=dc2").chains.first)
    #expect(chain.label == "upstream.api.default.default.dc2")
    let source = try snapshot.cluster(try #require(chain.cluster)).source
    #expect(source?.datacenter == "dc2" && source?.gateways == side)
    // The same service here is another one, and needs no gateway.
    let near = try snapshot.cluster(Self.api).source
    #expect(near?.datacenter == "" && near?.gateways == GatewaySide.none)
  }

  @Test func preparedQueriesAreUpstreams() throws {
    var query = PreparedQuery()
    (query.id, query.name, query.service.service) = ("8f246b77-f3e1-ff88-5b48-8ec93abf3e05", "geo", "api")
    #expect(datacenter.apply(.preparedQuery(PreparedQueryRequest(op: .create, query: query))) == .done)
    for (node, port) in [("a", 3), ("b", 1), ("c", 2)] { datacenter.registerSidecar(of: "api", node: node, port: port) }
    let upstream = #"{"DestinationName": "geo", "DestinationType": "prepared_query", PORT}"#
    let snapshot = try snapshot(upstream)
    let chain = try #require(try snapshot.listener("prepared_query:geo").chains.first)
    #expect(chain.label == "upstream.prepared_query_geo")
    let cluster = try snapshot.cluster("geo.default.dc1.query.td.consul")
    #expect(chain.cluster == cluster.name && cluster.tls?.serverName == cluster.name)
    #expect(cluster.tls?.identities == ["spiffe://td.consul/ns/default/dc/dc1/svc/api"])
    // In the same order each time, although the query mixes them.
    #expect(try datacenter.endpoints(cluster.source)?.map(\.port) == [1, 2, 3])
  }

  @Test func anImportedServiceIsVerifiedByTheRootsAndIdentitiesOfItsPeer() throws {
    let upstream = #"{"DestinationName": "api", "DestinationPeer": "cloud", PORT}"#
    func cluster(in trustDomain: String) throws -> ProxyCluster {
      let snapshot = try snapshot(upstream)
      let chain = try #require(try snapshot.listener("api?peer=cloud").chains.first)
      #expect(chain.label == "upstream_peered.api.default.cloud")
      return try snapshot.cluster("api.default.cloud.external.\(trustDomain)")
    }
    let nobody = try #require(try cluster(in: "td.consul").tls?.identities)
    #expect(!nobody.isEmpty)
    datacenter.registerSidecar(of: "api", node: "gateway", port: 8443) { request, service in
      request.peerName = "cloud"
      service.peerName = "cloud"
      var shared = PeeringServiceMeta()
      shared.sni = ["api.external.cloud"]
      shared.spiffeID = ["spiffe://cloud/svc/api", "spiffe://td.consul/ns/default/dc/dc1/svc/db"]
      service.connect.value.peerMeta = Boxed(shared)
    }
    #expect(try cluster(in: "td.consul").tls?.identities == nobody)
    // A peer must not lead its callers to a local service.
    datacenter.peer(with: "cloud", trustDomain: "td.consul")
    #expect(try cluster(in: "td.consul").tls?.identities == nobody)
    datacenter.peer(with: "cloud", trustDomain: "cloud")
    let tls = try #require(try cluster(in: "cloud").tls)
    #expect(tls.serverName == "api.external.cloud" && tls.roots == ["ROOT OF cloud"])
    #expect(tls.identities == ["spiffe://cloud/svc/api"])
    #expect(try datacenter.endpoints(cluster(in: "cloud").source) == [ProxyEndpoint("192.0.2.1", 8443, weight: 1)])
  }

  @Test func anUpstreamWithoutAWayTakesNothingElseWithIt() throws {
    var inputs = BrokenChains(others: StateInputs([datacenter]))
    let proxy = #"{"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9001}]}"#
    let snapshot = ProxySnapshot.make(for: try datacenter.registration(of: "web", proxy), from: &inputs)
    #expect(snapshot.problems == ["upstream api: no such subset"] && snapshot.isIncomplete)
    #expect(snapshot.listeners.map(\.name) == ["public_listener"] && snapshot.clusters.map(\.name) == ["local_app"])
  }

  /// Such an option is ignored if the service has a custom discovery chain.
  @Test func whatUsersWriteForEnvoyTakesThePlaceOfAnUpstream() throws {
    let upstream = #"""
      {"DestinationName": "api", PORT, "Config": {"envoy_cluster_json": "{\"name\": \"custom\"}",
      "envoy_listener_json": "{\"name\": \"mine\"}"}}
      """#
    var snapshot = try snapshot(upstream)
    #expect(try snapshot.cluster("custom").envoyJSON == #"{"name": "custom"}"#)
    #expect(try snapshot.listener("api").envoyJSON == #"{"name": "mine"}"#)
    #expect(try snapshot.listener("api").chains.first?.cluster == "custom")
    try datacenter.write(#"{"Kind": "service-resolver", "Name": "api", "ConnectTimeout": "3s"}"#)
    snapshot = try self.snapshot(upstream)
    #expect(try snapshot.cluster(Self.api).envoyJSON.isEmpty && snapshot.listener("api").envoyJSON.isEmpty)
  }
}

/// Config entries that do not compile to a chain.
private struct BrokenChains: ProxyInputs {
  var others: StateInputs

  mutating func answer<Query: CacheableQuery>(_ query: Query, of scope: Scope, in datacenter: String, isRequired: Bool)
    -> Query.Reply?
  {
    if query is DiscoveryChainGet { return DiscoveryChainGet.Reply.failure(.invalid("no such subset")) as? Query.Reply }
    return others.answer(query, of: scope, in: datacenter, isRequired: isRequired)
  }

  mutating func certificate(of service: ServiceName, hosts: [String]) -> IssuedCertificate? {
    others.certificate(of: service, hosts: hosts)
  }
}
