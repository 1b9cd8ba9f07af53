import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

@Suite struct ProxyExtensionsTests {
  // MARK: A proxy

  private static let router: Dynamic = .part("envoy.filters.http.router", "filters.http.router.v3.Router")
  private static let rules: Dynamic = .part("envoy.filters.http.rbac", "filters.http.rbac.v3.RBAC")

  private static func http(_ cluster: String, _ filters: [Dynamic]) -> Dynamic {
    .part(
      "envoy.filters.network.http_connection_manager",
      "filters.network.http_connection_manager.v3.HttpConnectionManager",
      [
        "statPrefix": "x", "httpFilters": .array(filters),
        "routeConfig": [
          "name": "r",
          "virtualHosts": [
            [
              "name": "h", "domains": ["*"],
              "routes": [["match": ["prefix": "/"], "route": ["cluster": .string(cluster)]]],
            ]
          ],
        ],
      ])
  }

  private static func bytes(_ cluster: String) -> Dynamic {
    .part(
      "envoy.filters.network.tcp_proxy", "filters.network.tcp_proxy.v3.TcpProxy",
      ["statPrefix": "x", "cluster": .string(cluster)])
  }

  private static func listener(
    _ name: String, _ filter: Dynamic, upstream: String = "", _ direction: TrafficDirection
  ) -> EnvoyMessage {
    EnvoyMessage(
      .listener, name, ["name": .string(name), "filterChains": [["filters": [filter]]]], upstream: upstream,
      direction: direction)
  }

  private static func cluster(_ name: String, upstream: String = "", _ direction: TrafficDirection) -> EnvoyMessage {
    EnvoyMessage(
      .cluster, name, ["name": .string(name), "connectTimeout": "5s", "outlierDetection": [:], "type": "EDS"],
      upstream: upstream, direction: direction)
  }

  /// The sidecar of `web`, which calls `api` over HTTP and `db` over TCP.
  private static let sidecar: [EnvoyMessage] = [
    cluster("local_app", .inbound), cluster("api.default.dc1", upstream: "api", .outbound),
    cluster("db.default.dc1", upstream: "db", .outbound),
    listener("public_listener:0.0.0.0:21000", http("local_app", [rules, router]), .inbound),
    listener("exposed_path_health:0.0.0.0:21500", http("local_app", [router]), .inbound),
    listener("api:127.0.0.1:9001", http("api.default.dc1", [router]), upstream: "api", .outbound),
    listener("db:127.0.0.1:9002", bytes("db.default.dc1"), upstream: "db", .outbound),
  ]

  // MARK: Help

  private func item(
    _ name: String, _ arguments: Dynamic, required: Bool = false, upstream: String = ""
  ) -> ProxyExtension {
    var item = ProxyExtension()
    item.settings.name = name
    item.settings.required = required
    item.settings.arguments = DynamicMap(arguments.object ?? DynamicObject())
    item.upstream = upstream
    return item
  }

  /// What the sidecar is sent with an extension; Envoy knows all of its fields.
  private func sidecar(with items: ProxyExtension..., kind: String = "connect-proxy") throws -> [EnvoyMessage] {
    var messages = Self.sidecar
    let failures = messages.apply(items, proxyKind: kind, in: .default)
    #expect(failures.problems == [] && failures.indispensable.isEmpty)
    for message in messages {
      #expect(throws: Never.self) { try EnvoyMessages.encode(message.message, as: message.type.rawValue) }
    }
    return messages
  }

  private func problems(with items: ProxyExtension...) throws -> [String] {
    var messages = Self.sidecar
    let problems = messages.apply(items, proxyKind: "connect-proxy", in: .default).problems
    #expect(messages == Self.sidecar)
    return problems
  }

  private func message(_ name: String, in messages: [EnvoyMessage]) throws -> Dynamic {
    try #require(messages.first { $0.name.hasPrefix(name) }?.message)
  }

  /// The settings of the filter that forwards.
  private func settings(_ name: String, in messages: [EnvoyMessage]) throws -> Dynamic {
    let chain = try #require(try message(name, in: messages)["filterChains"]?.array?.first)
    return try #require(chain["filters"]?.array?.last?["typedConfig"])
  }

  private func filters(_ name: String, in messages: [EnvoyMessage]) throws -> [String] {
    let chain = try #require(try message(name, in: messages)["filterChains"]?.array?.first)
    let requests = try settings(name, in: messages)["httpFilters"]?.array
    return (requests ?? chain["filters"]?.array ?? []).compactMap { $0["name"]?.string }
  }

  // MARK: Scripts and plugins

  @Test func aScriptSeesRequestsBeforeTheyAreRouted() throws {
    let lua = item("builtin/lua", ["ProxyType": "connect-proxy", "Listener": "inbound", "Script": "return"])
    let messages = try sidecar(with: lua)
    #expect(
      try filters("public_listener", in: messages)
        == ["envoy.filters.http.rbac", "envoy.filters.http.lua", "envoy.filters.http.router"])
    #expect(
      try settings("public_listener", in: messages)["httpFilters"]?.array?[1] == [
        "name": "envoy.filters.http.lua",
        "typedConfig": [
          "@type": "type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua",
          "defaultSourceCode": ["inlineString": "return"],
        ],
      ])
    #expect(
      messages.filter { !$0.name.hasPrefix("public_listener") }
        == Self.sidecar.filter { !$0.name.hasPrefix("public_listener") })
  }

  @Test func anExtensionForGatewaysLeavesSidecarsAlone() throws {
    let lua = item("builtin/lua", ["ProxyType": "api-gateway", "Listener": "outbound", "Script": "return"])
    #expect(try sidecar(with: lua) == Self.sidecar)
    #expect(try filters("api:", in: try sidecar(with: lua, kind: "api-gateway")).contains("envoy.filters.http.lua"))
  }

  @Test func aPluginRunsWhereItsProtocolIsSpoken() throws {
    let code: Dynamic = ["Code": ["Local": ["Filename": "/opt/p.wasm"]]]
    let plugin: Dynamic = ["Name": "p", "Configuration": "c", "VmConfig": code]
    let http = item("builtin/wasm", ["Protocol": "http", "ListenerType": "inbound", "PluginConfig": plugin])
    #expect(
      try settings("public_listener", in: try sidecar(with: http))["httpFilters"]?.array?[1]["typedConfig"] == [
        "@type": "type.googleapis.com/envoy.extensions.filters.http.wasm.v3.Wasm",
        "config": [
          "name": "p",
          "vmConfig": ["runtime": "envoy.wasm.runtime.v8", "code": ["local": ["filename": "/opt/p.wasm"]]],
          "configuration": ["@type": "type.googleapis.com/google.protobuf.StringValue", "value": "c"],
          "failOpen": true,
        ],
      ])
    let tcp = item("builtin/wasm", ["Protocol": "tcp", "ListenerType": "outbound", "PluginConfig": plugin])
    let messages = try sidecar(with: tcp)
    #expect(try filters("db:", in: messages) == ["envoy.filters.network.wasm", "envoy.filters.network.tcp_proxy"])
    #expect(try filters("api:", in: messages) == ["envoy.filters.http.router"])
  }

  @Test func aPluginComesFromAnUpstream() throws {
    func plugin(_ service: String) -> ProxyExtension {
      let place: Dynamic = ["Service": ["Name": .string(service)], "URI": "https://api/p.wasm"]
      let code: Dynamic = ["Remote": ["HttpURI": place, "SHA256": "00", "RetryPolicy": ["NumRetries": .double(3)]]]
      return item(
        "builtin/wasm",
        ["Protocol": "http", "ListenerType": "inbound", "PluginConfig": ["VmConfig": ["Code": code]]])
    }
    let filter = try settings("public_listener", in: try sidecar(with: plugin("api")))["httpFilters"]?.array?[1]
    let remote = filter?["typedConfig"]?["config"]?["vmConfig"]?["code"]?["remote"]
    #expect(remote?["httpUri"] == ["uri": "https://api/p.wasm", "cluster": "api.default.dc1", "timeout": "1s"])
    #expect(
      remote?["retryPolicy"] == ["retryBackOff": ["baseInterval": "1s", "maxInterval": "10s"], "numRetries": 3])
    #expect(try problems(with: plugin("other")) == ["extension builtin/wasm: other is not an upstream of the proxy"])
  }

  // MARK: Services that are asked or told

  @Test func anotherServiceDecidesAboutRequests() throws {
    let service: Dynamic = ["Target": ["URI": "127.0.0.1:9191"], "PathPrefix": "/auth"]
    let messages = try sidecar(with: item("builtin/ext-authz", ["Config": ["HttpService": service]]))
    #expect(
      try filters("public_listener", in: messages)
        == ["envoy.filters.http.rbac", "envoy.filters.http.ext_authz", "envoy.filters.http.router"])
    #expect(
      try settings("public_listener", in: messages)["httpFilters"]?.array?[1]["typedConfig"] == [
        "@type": "type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz",
        "failureModeAllow": true,
        "httpService": [
          "serverUri": ["uri": "local_ext_authz", "cluster": "local_ext_authz", "timeout": "1s"],
          "pathPrefix": "/auth",
        ],
        "metadataContextNamespaces": ["consul"],
        "transportApiVersion": "V3",
        "statPrefix": "response",
      ])
    let address: Dynamic = ["socketAddress": ["address": "127.0.0.1", "portValue": 9191]]
    #expect(
      try message("local_ext_authz", in: messages)["loadAssignment"] == [
        "clusterName": "local_ext_authz",
        "endpoints": [["lbEndpoints": [["endpoint": ["address": address]]]]],
      ])
  }

  @Test func withoutARequiredAuthorizationNothingPasses() throws {
    let config: Dynamic = [
      "GrpcService": ["Target": ["Service": ["Name": "api"], "Timeout": "250ms"]], "StatusOnError": .double(503),
    ]
    let options: Dynamic = ["Location": "AfterLastMatch", "FilterName": "envoy.filters.http.rbac"]
    let messages = try sidecar(
      with: item("builtin/ext-authz", ["Config": config, "InsertOptions": options], required: true))
    let filter = try settings("public_listener", in: messages)["httpFilters"]?.array?[1]["typedConfig"]
    #expect(filter?["grpcService"] == ["envoyGrpc": ["clusterName": "api.default.dc1"], "timeout": "0.250s"])
    #expect(filter?["failureModeAllow"] == nil)
    #expect(filter?["statusOnError"] == ["code": 503])
  }

  @Test func aCollectorGetsAccessLogs() throws {
    let config: Dynamic = [
      "LogName": "l", "GrpcService": ["Target": ["URI": "localhost:4317"]], "Attributes": ["n": .double(1), "a": "b"],
    ]
    let messages = try sidecar(with: item("builtin/otel-access-logging", ["Config": config]))
    #expect(
      try settings("public_listener", in: messages)["accessLog"] == [
        [
          "name": "envoy.access_loggers.open_telemetry",
          "typedConfig": [
            "@type":
              "type.googleapis.com/envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig",
            "commonConfig": [
              "logName": "l", "grpcService": ["envoyGrpc": ["clusterName": "local_access_log"]],
              "bufferSizeBytes": 0, "transportApiVersion": "V3",
            ],
            "attributes": [
              "values": [["key": "a", "value": ["stringValue": "b"]], ["key": "n", "value": ["intValue": "1"]]]
            ],
            "resourceAttributes": [:],
          ],
        ]
      ])
    #expect(try message("local_access_log", in: messages)["typedExtensionProtocolOptions"] != .null)
  }

  // MARK: Functions of AWS

  @Test func requestsCallAFunction() throws {
    let arn = "arn:aws:lambda:us-west-2:111111111111:function:f"
    let lambda = item(
      "builtin/aws/lambda", ["ARN": .string(arn), "PayloadPassthrough": true], upstream: "api")
    let messages = try sidecar(with: lambda)
    let address: Dynamic = ["socketAddress": ["address": "lambda.us-west-2.amazonaws.com", "portValue": 443]]
    #expect(
      try message("api.default.dc1", in: messages) == [
        "name": "api.default.dc1", "type": "LOGICAL_DNS", "connectTimeout": "5s", "dnsLookupFamily": "V4_ONLY",
        "transportSocket": [
          "name": "tls",
          "typedConfig": [
            "@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
            "sni": "*.amazonaws.com",
          ],
        ],
        "metadata": ["filterMetadata": ["com.amazonaws.lambda": ["egress_gateway": true]]],
        "loadAssignment": [
          "clusterName": "api.default.dc1",
          "endpoints": [["lbEndpoints": [["endpoint": ["address": address]]]]],
        ],
      ])
    #expect(try filters("api:", in: messages) == ["envoy.filters.http.aws_lambda", "envoy.filters.http.router"])
    #expect(try settings("api:", in: messages)["stripAnyHostPort"] == true)
    #expect(try filters("public_listener", in: messages) == ["envoy.filters.http.rbac", "envoy.filters.http.router"])
    let overTCP = item("builtin/aws/lambda", ["ARN": .string(arn)], upstream: "db")
    #expect(try problems(with: overTCP) == ["extension builtin/aws/lambda: the proxy has no HTTP route to db"])
  }

  // MARK: Single properties

  private func patch(
    _ path: String, _ value: Dynamic?, type: String = "cluster", side: String = "outbound", services: [String] = []
  ) -> Dynamic {
    let filter: Dynamic = [
      "ResourceType": .string(type), "TrafficDirection": .string(side),
      "Services": .array(services.map { ["Name": .string($0)] }),
    ]
    return .message([
      "ResourceFilter": filter, "Op": value == nil ? "remove" : "add", "Path": .string(path), "Value": value,
    ])
  }

  private func overriding(_ patches: Dynamic...) -> ProxyExtension {
    item("builtin/property-override", ["Patches": .array(patches)])
  }

  @Test func propertiesGetOtherValues() throws {
    let messages = try sidecar(
      with: overriding(
        patch("/outlier_detection/success_rate_minimum_hosts", .double(1234)), patch("/respect_dns_ttl", true),
        patch("/circuit_breakers", ["thresholds": [["max_requests": .double(5)]]], services: ["db"]),
        patch("/load_assignment/policy/overprovisioning_factor", .double(200), side: "inbound"),
        patch("/connect_timeout", nil, services: ["db"]), patch("/stat_prefix", "s", type: "listener", side: "inbound"),
        patch("/validate_clusters", true, type: "route", services: ["api"])))
    let api = try message("api.default", in: messages)
    #expect(api["outlierDetection"] == ["successRateMinimumHosts": 1234])
    #expect(api["respectDnsTtl"] == true)
    #expect(api["circuitBreakers"] == nil)
    let database = try message("db.default", in: messages)
    #expect(database["circuitBreakers"] == ["thresholds": [["maxRequests": 5]]])
    #expect(database["connectTimeout"] == nil)
    let local = try message("local_app", in: messages)
    #expect(local["respectDnsTtl"] == nil)
    #expect(local["loadAssignment"] == ["policy": ["overprovisioningFactor": 200]])
    #expect(try message("public_listener", in: messages)["statPrefix"] == "s")
    #expect(try settings("api:", in: messages)["routeConfig"]?["validateClusters"] == true)
    #expect(try settings("public_listener", in: messages)["routeConfig"]?["validateClusters"] == nil)
  }

  @Test func aPropertyTakesThePlaceOfItsAlternatives() throws {
    let messages = try sidecar(with: overriding(patch("/cluster_type/name", "envoy.clusters.redis")))
    let cluster = try message("api.default", in: messages)
    #expect(cluster["clusterType"] == ["name": "envoy.clusters.redis"])
    #expect(cluster["type"] == nil)
  }

  @Test func impossiblePropertiesAreExplained() throws {
    let start = "extension builtin/property-override: "
    #expect(
      try problems(with: overriding(patch("/outlier_detection/nothing", 1))).first?
        .hasPrefix(
          start + "envoy.config.cluster.v3.OutlierDetection has no field nothing; its fields are consecutive5xx, ")
        == true)
    #expect(
      try problems(with: overriding(patch("/respect_dns_ttl", true), patch("/respect_dns_ttl", "x")))
        == [start + "respectDnsTtl: expected true or false, not \"x\""])
    #expect(
      try problems(with: overriding(patch("/filter_chains/name", "x", type: "listener")))
        == [start + "filterChains of envoy.config.listener.v3.Listener has no fields that a patch can set"])
    #expect(
      try problems(with: overriding(patch("/connect_timeout/seconds", 1, services: ["nobody"])))
        == [start + "connectTimeout of envoy.config.cluster.v3.Cluster has no fields that a patch can set"])
  }

  @Test func endpointsStayAsTheyAre() throws {
    let policy = "/policy/overprovisioning_factor"
    #expect(
      try problems(with: overriding(patch(policy, .double(200), type: "cluster-load-assignment"))) == [
        "extension builtin/property-override: \(policy) is not patched: all proxies that call a service share its endpoints"
      ])
  }

  // MARK: Failures

  @Test(arguments: [true, false]) func anExtensionThatFailsLeavesTheOthersInForce(isRequired: Bool) throws {
    let works = overriding(patch("/respect_dns_ttl", true))
    var messages = Self.sidecar
    let failures = messages.apply(
      [item("builtin/other", [:], required: isRequired), works], proxyKind: "connect-proxy", in: .default)
    let reasons = isRequired ? failures.indispensable.map(\.reason) : failures.problems
    #expect(reasons == ["extension builtin/other: there is no such extension"])
    #expect(try message("api.default", in: messages)["respectDnsTtl"] == true)
  }
}
