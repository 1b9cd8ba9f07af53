import Model
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct ListenerMessageTests {
  private let domain = "default.dc1.internal.mesh.consul"

  private func expect(
    _ step: String, sourceLocation: SourceLocation = #_sourceLocation, _ listeners: ProxyListener...,
    change: (inout ProxySnapshot) throws -> Void = { _ in }
  ) throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.listeners = listeners
    try change(&snapshot)
    try expectRecorded(step, snapshot, sourceLocation: sourceLocation)
  }

  private func listener(_ json: String) throws -> ProxyListener { try ProxyListener(json: json.utf8) }

  /// A listener for connections to `api`.
  private func api(_ port: Int) throws -> ProxyListener {
    try listener(
      """
      {"Name": "api", "Address": "127.0.0.1", "Port": \(port), "Direction": "outbound", "Chains": [
        {"Label": "upstream.api.default.default.dc1", "Cluster": "api.\(domain)"}]}
      """)
  }

  @Test(arguments: [(["::"], true), (["::", "0.0.0.0"], false), (["::1"], false)])
  func theIPv6WildcardAcceptsIPv4UnlessThePortIsTakenThere(addresses: [String], acceptsBoth: Bool) throws {
    var snapshot = ProxySnapshot.sidecar
    snapshot.listeners = addresses.map { ProxyListener("l", $0, 80, .inbound) }
    let address = Translation(snapshot).message(snapshot.listeners[0])["address"]?["socketAddress"]
    #expect((address?["ipv4Compat"] == .bool(true)) == acceptsBoth)
  }

  @Test func plaintextPortsOfASidecarAreNotInspected() throws {
    var snapshot = ProxySnapshot.sidecar
    var listener = try ProxyListener.public(21000, #"{"Cluster": "local_app"}"#)
    listener.readsServerName = true
    for port in [80, 81] {
      listener.chains.append(try ListenerChain(json: #"{"Match": {"DestinationPort": \#(port)}, "Cluster": "c"}"#.utf8))
    }
    snapshot.listeners = [listener]
    let rules = Translation(snapshot).message(listener)["listenerFilters"]?.array?.last?["filterDisabled"]?["orMatch"]?[
      "rules"]
    #expect(rules?.array?.map { $0["destinationPortRange"] } == [["start": 80, "end": 81], ["start": 81, "end": 82]])
    #expect(EnvoyConfiguration(snapshot).closed == [])
  }

  /// What the public listener does with requests.
  private func requests(_ protocol: String = "http", _ more: String = "", route: String = "") -> String {
    """
    {"HTTP": {"Protocol": "\(`protocol`)", "Routes": \(routes("public_listener", to: "local_app", route)),
      "Normalization": {}\(more)}}
    """
  }

  private let tellsCaller = #", "TellsCaller": true"#

  @Test func connections() throws {
    try expect(
      "xds/sidecar-tcp-upstreams 4", api(9191),
      .public(21001, #"{"Cluster": "local_app"}"#))
    try expect(
      "xds/upstream-tuning 3",
      listener(
        """
        {"Name": "sock", "SocketPath": "/tmp/sock.path", "SocketMode": "0600", "Direction": "outbound", "Chains": [
          {"Label": "upstream.sock.default.default.dc1", "Cluster": "2eacfe57~sock.\(domain)"}]}
        """),
      listener(
        """
        {"Name": "cache", "Address": "127.0.0.1", "Port": 9002, "Direction": "outbound", "BalancesConnections": true,
          "Chains": [{"Label": "upstream.cache.default.default.dc1", "Cluster": "db31938f~cache.\(domain)"}]}
        """))
  }

  @Test func requestsOfEachProtocol() throws {
    let three = "three.\(domain)"
    try expect(
      "xds/http-upstreams 7",
      listener(
        """
        {"Name": "three", "Address": "127.0.0.1", "Port": 9003, "Direction": "outbound", "Chains": [
          {"Label": "upstream.three.default.default.dc1", "HTTP": {
            "Protocol": "grpc", "Routes": \(routes("three", host: "three.default.default.dc1", to: three))}}]}
        """))
    try expect("xds/public-listener-protocols 9", .public(21002, requests("grpc")))
    var tuned = try ProxyListener.public(
      21000, requests("http", tellsCaller, route: #", "Handling": {"RequestTimeout": "2345ms"}"#))
    tuned.chains[0].connectionsMax = 77
    tuned.balancesConnections = true
    try expect("xds/upstream-tuning 3", tuned)
    try expect(
      "xds/router-splitter-resolver 9",
      listener(
        """
        {"Name": "api", "Address": "127.0.0.1", "Port": 9001, "Direction": "outbound", "Chains": [
          {"Label": "upstream.api.default.default.dc1", "HTTP": {"Protocol": "http", "RouteTable": "api"}}]}
        """))
  }

  @Test func settingsOfTheMesh() throws {
    var strict = try ProxyListener.public(21000, requests())
    strict.chains[0].tls?.versions.tlsMinVersion = "TLSv1_2"
    strict.chains[0].tls?.versions.tlsMaxVersion = "TLSv1_2"
    strict.chains[0].tls?.versions.cipherSuites = [
      "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    ]
    try expect("xds/mesh-entry-settings 3", strict)

    var lax = try ProxyListener.public(21000, requests("http", tellsCaller))
    lax.chains[0].http?.normalization = try RequestNormalization(
      json: """
        {"InsecureDisablePathNormalization": true, "MergeSlashes": true,
          "PathWithEscapedSlashesAction": "UNESCAPE_AND_FORWARD", "HeadersWithUnderscoresAction": "REJECT_REQUEST"}
        """.utf8)
    try expect("xds/mesh-entry-settings 5", lax)

    var permissive = try ProxyListener.public(21000, requests("http", tellsCaller))
    permissive.isRedirected = true
    permissive.chains.append(
      try ListenerChain(
        json: """
          {"Match": {"DestinationPort": 8080}, "Label": "permissive_public_listener", "Cluster": "local_app"}
          """.utf8))
    try expect("xds/mesh-entry-settings 8", permissive)
  }

  @Test func accessLogsAndTraces() throws {
    let step = "xds/bootstrap-options-in-proxy-config"
    var traced = try ProxyListener.public(21000, requests("http", tellsCaller))
    traced.chains[0].http?.envoyTracingJSON = """
      {"@type": "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3\
      .HttpConnectionManager.Tracing", "spawnUpstreamSpan": true, "randomSampling": {"value": 12.5}}
      """
    try expect("\(step) 3", api(9001), traced) { $0.accessLogs.enabled = true }
    try expect("\(step) 5", api(9001)) {
      $0.accessLogs = try AccessLogsConfig(
        json: #"""
          {"Enabled": true, "DisableListenerLogs": true, "Type": "file", "Path": "/tmp/x.log",
            "JSONFormat": "{\"a\": \"%START_TIME%\", \"b\": {\"c\": \"%PROTOCOL%\"}}"}
          """#.utf8)
    }
    try expect("\(step) 7", api(9001)) {
      $0.accessLogs = try AccessLogsConfig(
        json: #"{"Enabled": true, "Type": "stderr", "TextFormat": "MY %START_TIME%"}"#.utf8)
    }
  }

  @Test func whatUsersWroteWronglyIsLeftOutAndReported() throws {
    var snapshot = ProxySnapshot.sidecar
    var traced = try ProxyListener.public(21000, requests())
    traced.chains[0].http?.envoyTracingJSON = #"{"samples": 3}"#
    snapshot.listeners = [traced]
    snapshot.accessLogs.enabled = true
    snapshot.accessLogs.jsonFormat = "{"
    let configuration = EnvoyConfiguration(snapshot)
    #expect(configuration.problems.map { $0.prefix { $0 != ":" } } == ["access logs", "tracing"])
    #expect(
      configuration.resources.map(\.name) == [
        "public_listener:0.0.0.0:21000", "consul.intentions.public_listener",
        "consul.upstream_intentions.public_listener",
      ])
  }

  @Test func aListenerThatAUserWroteIsGuardedAllTheSame() throws {
    var custom = try ProxyListener.public(21000, #"{"Cluster": "local_app"}"#)
    custom.envoyJSON = """
      {"@type": "type.googleapis.com/envoy.config.listener.v3.Listener", "name": "custom-public",
        "address": {"socketAddress": {"address": "11.11.11.11", "portValue": 11111}},
        "filter_chains": [{"filters": [{"name": "envoy.filters.network.tcp_proxy", "typed_config": {
          "@type": "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
          "cluster": "random-cluster", "stat_prefix": "foo-stats"}}]}]}
      """
    try expect("xds/bootstrap-options-in-proxy-config 10", custom)
  }

  @Test func rulesStandBeforeTheFiltersForRequestsThatAUserWrote() throws {
    var snapshot = ProxySnapshot.sidecar
    var custom = try ProxyListener.public(
      21000, requests(),
      callers: CallerPolicy(
        allowsByDefault: true,
        [#"{"SourceName": "web", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}"#]))
    custom.chains[0].http = nil
    snapshot.normalization.mergeSlashes = true
    custom.envoyJSON = """
      {"name": "own", "defaultFilterChain": {"filters": [{"name": "http", "typedConfig": {
        "@type": "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "httpFilters": [{"name": "envoy.filters.http.router"}]}}]}}
      """
    snapshot.listeners = [custom]
    let chain = try #require(Translation(snapshot).messages.first?.message["defaultFilterChain"])
    let manager = try #require(chain["filters"]?.array?.first?["typedConfig"])
    #expect(
      manager["httpFilters"]?.array?.map { $0["name"] } == [
        "envoy.filters.http.rbac", "consul.dot_segments", "consul.intentions.public_listener",
        "envoy.filters.http.router",
      ])
    #expect(manager["normalizePath"] == true && manager["mergeSlashes"] == true)
    #expect(chain["transportSocket"]?["typedConfig"]?["requireClientCertificate"] == true)
  }

  @Test func redirectedAndExposedConnections() throws {
    try expect(
      "xds/transparent-proxy 6",
      listener(
        """
        {"Name": "outbound_listener", "Address": "127.0.0.1", "Port": 15001, "Direction": "outbound",
          "IsRedirected": true,
          "Chains": [{"Match": {"Destinations": ["240.0.0.1/32"]}, "Label": "upstream.api.default.default.dc1",
            "Cluster": "api.\(domain)"}],
          "DefaultChain": {"Label": "upstream.original-destination", "Cluster": "original-destination"}}
        """))
    let name = "exposed_path_filter_health_21500"
    try expect(
      "xds/expose-paths-and-checks 3",
      listener(
        """
        {"Name": "exposed_path_health", "Address": "0.0.0.0", "Port": 21500, "Direction": "inbound", "Chains": [
          {"Match": {"Sources": ["127.0.0.1/8", "10.0.0.1/32", "::1/128"]}, "Label": "\(name)", "HTTP": {
            "Protocol": "http",
            "Routes": \(routes(name, to: "local_app", #", "Match": {"PathExact": "/health"}"#))}}]}
        """))
  }
}
