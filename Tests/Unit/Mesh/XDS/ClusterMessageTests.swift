import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct ClusterMessageTests {
  private func expect(
    _ step: String, sourceLocation: SourceLocation = #_sourceLocation, _ clusters: ProxyCluster...
  ) throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.clusters = clusters
    try expectRecorded(step, snapshot, sourceLocation: sourceLocation)
  }

  @Test func upstreams() throws {
    try expect("xds/sidecar-tcp-upstreams 4", .mesh("api"))
    try expect("xds/http-upstreams 7", .mesh("three", #"{"Protocol": "grpc"}"#))
    try expect("xds/mesh-entry-settings 3", .mesh("api", #"{"TLS": {"Versions": {"TLSMinVersion": "TLSv1_3"}}}"#))
    try expect("gateway/ingress-xds 7", .mesh("api", #"{"Limits": {"MaxConnections": 11, "MaxPendingRequests": 5}}"#))
  }

  @Test func limitsAndFailingInstances() throws {
    try expect(
      "xds/upstream-tuning 3",
      .mesh(
        "cache", prefix: "db31938f~",
        """
        {"ConnectTimeout": "3s", "Limits": {"MaxConnections": 0}, "PassiveHealthCheck": {
          "Interval": "22s", "MaxFailures": 4, "EnforcingConsecutive5xx": 99, "MaxEjectionPercent": 50,
          "BaseEjectionTime": "60s"}}
        """),
      .mesh(
        "own", prefix: "78aa79db~",
        """
        {"ConnectTimeout": "555ms", "Limits": {"MaxConnections": 9}, "PassiveHealthCheck": {"Interval": "3s"}}
        """),
      ProxyCluster(
        "local_app",
        """
        {"Role": "local", "Discovery": "fixed", "Endpoints": [{"Address": "127.0.0.1", "Port": 8080}],
          "ConnectTimeout": "1234ms", "Limits": {"MaxConnections": 77}}
        """))
  }

  @Test func noValueMakesEnvoyRefuseTheOthers() throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.clusters = [
      try ProxyCluster(
        "a",
        """
        {"ConnectTimeout": "-1s", "Limits": {"MaxConnections": -1}, "PassiveHealthCheck": {
            "Interval": "-3s", "MaxEjectionPercent": 250, "BaseEjectionTime": "0s"},
          "LoadBalancer": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 1}}}
        """)
    ]
    let message = try #require(Translation(snapshot).messages.first?.message)
    #expect(message["connectTimeout"] == nil)
    #expect(message["circuitBreakers"] == ["thresholds": [[:]]])
    #expect(message["outlierDetection"] == ["maxEjectionPercent": 100])
    #expect(message["leastRequestLbConfig"] == ["choiceCount": 2])
  }

  @Test func loadBalancers() throws {
    try expect(
      "xds/load-balancer-policies 8",
      .mesh("mag", #"{"LoadBalancer": {"Policy": "maglev"}}"#),
      .mesh("least", #"{"LoadBalancer": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 4}}}"#),
      .mesh(
        "ring",
        """
        {"LoadBalancer": {"Policy": "ring_hash", "RingHashConfig": {"MinimumRingSize": 20, "MaximumRingSize": 30}}}
        """))
  }

  @Test func theServiceIsSpokenToAsItsCallersSpeak() throws {
    try expect(
      "xds/public-listener-protocols 9",
      ProxyCluster(
        "local_app",
        """
        {"Role": "local", "Discovery": "fixed", "Protocol": "grpc",
          "Endpoints": [{"Address": "127.0.0.1", "Port": 8003}]}
        """))
    try expect(
      "xds/expose-paths-and-checks 1",
      ProxyCluster(
        "exposed_cluster_9090",
        """
        {"Role": "local", "Discovery": "fixed", "Protocol": "http2",
          "Endpoints": [{"Address": "127.0.0.1", "Port": 9090}]}
        """))
  }

  @Test func aFailoverTriesOtherClustersInOrder() throws {
    let names = (0...2).map { "\"failover-target~\($0)~db.default.dc1.internal.mesh.consul\"" }
    try expect(
      "xds/failover 8",
      ProxyCluster(
        "db.default.dc1.internal.mesh.consul",
        #"{"Discovery": "failover", "Clusters": [\#(names.joined(separator: ", "))]}"#))
  }

  @Test func redirectedConnectionsGoWhereTheyWereMeantToGo() throws {
    try expect("xds/transparent-proxy 6", ProxyCluster("original-destination", #"{"Discovery": "original"}"#))
    try expect("xds/transparent-proxy 12", .mesh("api", prefix: "passthrough~", #"{"Discovery": "original"}"#))
  }

  @Test func whatGatewaysPassOn() throws {
    try expect(
      "gateway/mesh-xds 5",
      ProxyCluster("db.default.dc1.internal.mesh.consul", #"{"Role": "forwarded", "ConnectTimeout": "7s"}"#))
    try expect(
      "gateway/terminating-xds 8",
      ProxyCluster(
        "billing.default.dc1.internal.mesh.consul",
        """
        {"Role": "forwarded", "Discovery": "dns", "Protocol": "http",
          "Endpoints": [{"Address": "billing.example.com", "Port": 443, "IsHealthy": true}],
          "TLS": {"ServerName": "billing.internal", "Identities": ["billing.internal"],
            "Files": {"Authorities": "/ca.pem", "Certificate": "/c.pem", "PrivateKey": "/k.pem"}}}
        """))
  }

  @Test func usersMayWriteClustersThemselves() throws {
    var api = try ProxyCluster.mesh("api")
    api.name = "custom-api"
    api.envoyJSON = """
      {"@type": "type.googleapis.com/envoy.config.cluster.v3.Cluster", "name": "custom-api", "type": "EDS",
        "edsClusterConfig": {"edsConfig": {"ads": {}}}, "connect_timeout": "5s"}
      """
    var local = try ProxyCluster("mylocal", #"{"Role": "local"}"#)
    local.envoyJSON = #"{"name": "mylocal", "connectTimeout": "15s"}"#
    try expect("xds/bootstrap-options-in-proxy-config 10", api, local)

    var snapshot = ProxySnapshot.sidecar
    local.envoyJSON = #"{"name": "mylocal", "conectTimeout": "15s"}"#
    snapshot.clusters = [local, api]
    let configuration = EnvoyConfiguration(snapshot)
    #expect(configuration.resources.map(\.name) == ["custom-api", "mylocal"])
    #expect(configuration.closed.count == 1)
    #expect(configuration.closed.first?.hasPrefix("cluster mylocal: ") == true)
  }

  @Test func idleConnectionsAreProbed() throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.clusters = [try ProxyCluster("far", #"{"KeepAlive": {"Time": 60, "Probes": 3}}"#)]
    let options = Translation(snapshot).messages.first?.message["upstreamConnectionOptions"]
    #expect(options == ["tcpKeepalive": ["keepaliveTime": 60, "keepaliveProbes": 3]])
    #expect(EnvoyConfiguration(snapshot).problems == [])
  }

  @Test func instances() throws {
    let cluster = "good.api.default.dc1.internal.mesh.consul"
    let recorded = EnvoyResource(
      endpoints: [
        ProxyEndpoint("10.0.0.1", 21000, isHealthy: false, weight: 2),
        ProxyEndpoint("127.0.0.22", 21001, isHealthy: false), ProxyEndpoint("10.0.0.1", 21777, isHealthy: false),
      ], of: cluster)
    try expectRecorded("xds/weights-and-addresses 8", recorded)
    try expectRecorded(
      "xds/http-upstreams 7",
      EnvoyResource(endpoints: [ProxyEndpoint("10.0.0.1", 21002)], of: "three.default.dc1.internal.mesh.consul"))
    try expectRecorded("xds/bootstrap-options-in-proxy-config 10", EnvoyResource(endpoints: [], of: "custom-api"))
  }

  @Test func anInstanceWithoutAnAddressDoesNotSpoilTheOthers() {
    let good = ProxyEndpoint("10.0.0.1", 80)
    let bad = [ProxyEndpoint("", 80), ProxyEndpoint("host.example.com", 80), ProxyEndpoint("10.0.0.2", 70000)]
    let alone = EnvoyResource(endpoints: [good], of: "a")
    #expect(EnvoyResource(endpoints: bad + [good], of: "a") == alone)
    #expect(EnvoyResource(endpoints: [ProxyEndpoint("10.0.0.2", 80)], of: "a").version != alone.version)
  }
}
