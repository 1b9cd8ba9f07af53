import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulTestSupport

/// What Consul's agents are told of the proxies that they register.
@Suite struct ServiceConfigurationTests {
  private let store = StateStore()

  private func put(_ entry: any ConfigEntryRecord) {
    var request = ConfigEntryRequest(.upsert, ConfigEntry(entry))
    request.datacenter = "dc1"
    store.apply(index: store.current.appliedIndex + 1, .configEntry(request))
  }

  private func upstreams(_ found: ServiceConfiguration) -> [String: DynamicMap] {
    Dictionary(uniqueKeysWithValues: found.upstreams.map { ($0.upstream.serviceName.name, $0.config) })
  }

  private static func map(_ json: String) throws -> DynamicMap {
    guard case .object(let members) = try Dynamic(json: Array(json.utf8)) else { return DynamicMap() }
    return DynamicMap(members)
  }

  private func putDefaults() throws {
    let global = """
      {"Name": "global", "Config": {"protocol": "http", "a": 1, "local_connect_timeout_ms": 10}, "Mode": "transparent",
       "MeshGateway": {"Mode": "local"}, "Expose": {"Checks": true}, "TransparentProxy": {"OutboundListenerPort": 15001}}
      """
    let web = """
      {"Name": "web", "Protocol": "grpc", "MaxInboundConnections": 5, "LocalConnectTimeoutMs": 20,
       "MeshGateway": {"Mode": "remote"}, "UpstreamConfig": {
         "Defaults": {"ConnectTimeoutMs": 30, "Limits": {"MaxConnections": 1}},
         "Overrides": [{"Name": "api", "ConnectTimeoutMs": 40, "Protocol": "http2"}]}}
      """
    put(try ProxyDefaults(json: Array(global.utf8)))
    put(try ServiceDefaults(json: Array(web.utf8)))
  }

  /// As Consul 1.21 resolves the same entries.
  @Test func theServiceGoesBeforeAllAndOneUpstreamBeforeTheOthers() throws {
    try putDefaults()
    var query = ServiceConfigurationGet("web")
    query.upstreams = [PeeredServiceName("api"), PeeredServiceName("db")]
    let found = query.evaluate(store.current).value
    let expected = #"{"protocol": "grpc", "a": 1, "local_connect_timeout_ms": 20, "max_inbound_connections": 5}"#
    #expect(try found.proxyConfig == Self.map(expected))
    #expect(found.mode == "transparent" && found.transparentProxy.outboundListenerPort == 15001)
    #expect(found.meshGateway.mode == "remote" && found.expose.checks)
    let common = """
      "limits": {"MaxConnections": 1, "MaxPendingRequests": null, "MaxConcurrentRequests": null},
      "mesh_gateway": {"Mode": "remote"}
      """
    let settings = upstreams(found)
    #expect(settings.count == 3)
    #expect(try settings["api"] == Self.map("{\"protocol\": \"http2\", \"connect_timeout_ms\": 40, \(common)}"))
    #expect(try settings["db"] == Self.map("{\"protocol\": \"http\", \"connect_timeout_ms\": 30, \(common)}"))
    #expect(try settings["*"] == Self.map("{\"connect_timeout_ms\": 30, \(common)}"))
  }

  @Test func whatTheRegistrationSaysGoesFirst() throws {
    try putDefaults()
    var query = ServiceConfigurationGet("web")
    query.upstreams = [PeeredServiceName("db")]
    (query.mode, query.meshGateway.mode) = ("direct", "none")
    let settings = upstreams(query.evaluate(store.current).value)
    #expect(Set(settings.keys) == ["db"])
    #expect(try settings["db"]?["mesh_gateway"] == Dynamic(json: Array(#"{"Mode": "none"}"#.utf8)))
  }

  @Test func agentsThatKnowNoModesGetNoUpstreams() throws {
    try putDefaults()
    var request = ReadArguments<ServiceConfigurationGet>()
    request.query.service = "web"
    request.query.upstreams = [PeeredServiceName("db")]
    #expect(try ReadArguments<ServiceConfigurationGet>(messagePack: request.messagePack).query.mode == nil)
    let found = try ServiceConfigurationGet(request: request).evaluate(store.current).value
    #expect(found.upstreams.isEmpty && found.proxyConfig["protocol"] == "grpc")
  }

  /// The sidecar of `web` as it was registered, with these settings of its proxy.
  private static func sidecar(_ settings: String) throws -> NodeService {
    let text = """
      {"Kind": "connect-proxy", "ID": "web-sidecar-proxy", "Service": "web-sidecar-proxy", "Port": 21000,
       "Proxy": {"DestinationServiceName": "web", \(settings)}}
      """
    return try NodeService(json: Array(text.utf8))
  }

  private func merged(_ service: NodeService) throws -> NodeService {
    let query = try #require(service.configurationQuery(hasTenancy: false))
    var service = service
    service.merge(query.evaluate(store.current).value, hasTenancy: false)
    return service
  }

  private static let upstreams = """
    {"DestinationType": "service", "DestinationName": "api", "LocalBindPort": 9001, "MeshGateway": {"Mode": "remote"},
     "Config": {"c": 3, "connect_timeout_ms": 40, "protocol": "http2",
      "limits": {"MaxConcurrentRequests": null, "MaxConnections": 1, "MaxPendingRequests": null}}},
    {"DestinationType": "service", "DestinationName": "db", "LocalBindPort": 9002, "MeshGateway": {"Mode": "remote"},
     "Config": {"connect_timeout_ms": 30, "protocol": "http",
      "limits": {"MaxConcurrentRequests": null, "MaxConnections": 1, "MaxPendingRequests": null}}},
    {"DestinationNamespace": "default", "DestinationPartition": "default", "DestinationName": "*",
     "CentrallyConfigured": true, "MeshGateway": {"Mode": "remote"},
    """

  private static func mergedSidecar(wildcard: String) throws -> NodeService {
    try sidecar(
      """
      "Mode": "transparent", "TransparentProxy": {"OutboundListenerPort": 15001}, "MeshGateway": {"Mode": "remote"},
      "Config": {"a": 1, "b": 2, "local_connect_timeout_ms": 99, "max_inbound_connections": 5, "protocol": "grpc"},
      "Expose": {"Checks": true}, "Upstreams": [\(upstreams) "Config": {"connect_timeout_ms": 30,
       "limits": {"MaxConcurrentRequests": null, "MaxConnections": 1, "MaxPendingRequests": null}, \(wildcard)}}]
      """)
  }

  /// As Consul 1.21 shows the same proxy, first after its agent merged it, then with `?merge-central-config`.
  @Test func entriesCompleteWhatARegistrationSays() throws {
    try putDefaults()
    let registered = try Self.sidecar(
      """
      "Config": {"b": 2, "local_connect_timeout_ms": 99}, "Upstreams": [
      {"DestinationType": "service", "DestinationName": "api", "LocalBindPort": 9001, "Config": {"c": 3}},
      {"DestinationType": "service", "DestinationName": "db", "LocalBindPort": 9002}]
      """)
    let once = try merged(registered)
    #expect(try once == Self.mergedSidecar(wildcard: #""mesh_gateway": {"Mode": "remote"}"#))
    #expect(once.problems.isEmpty)
    #expect(try merged(once) == Self.mergedSidecar(wildcard: #""protocol": "http""#))
  }

  @Test func whatARegistrationSaysStays() throws {
    try putDefaults()
    let registered = try Self.sidecar(
      """
      "Mode": "direct", "MeshGateway": {"Mode": "none"}, "Expose": {"Checks": true, "Paths": [{"Path": "/h", "ListenerPort": 1}]},
      "TransparentProxy": {"OutboundListenerPort": 1}, "Config": {"protocol": "tcp", "a": 2, "max_inbound_connections": 6,
      "local_connect_timeout_ms": 7}, "Upstreams": [{"DestinationType": "prepared_query", "DestinationName": "api",
      "LocalBindPort": 9001}]
      """)
    #expect(try merged(registered) == registered)
  }

  @Test func gatewaysHaveNoUpstreams() throws {
    try putDefaults()
    var gateway = NodeService()
    (gateway.kind, gateway.id, gateway.service) = (ServiceKind.ingressGateway, "edge", "edge")
    let found = try merged(gateway)
    #expect(found.proxy.value.config["protocol"] == "http" && found.proxy.value.meshGateway.mode == "local")
    #expect(found.problems.isEmpty)
    #expect(NodeService().configurationQuery(hasTenancy: false) == nil)
  }

  /// The index is that of the entries, so that their changes wake whoever waits.
  @Test func readsMergeWhereThatIsAskedFor() throws {
    var request = RegisterRequest()
    (request.node, request.address) = ("n", "192.0.2.1")
    request.service = try Self.sidecar(#""Config": {}"#)
    store.apply(index: 1, .register(request))
    try putDefaults()
    let state = store.current
    var health = HealthServiceNodes(service: "web", connect: true)
    var catalog = CatalogServiceNodes(service: "web-sidecar-proxy")
    var node = CatalogNodeServices(node: "n")
    func answers() -> [(index: UInt64, service: NodeService?)] {
      let (health, catalog, node) = (health.evaluate(state), catalog.evaluate(state), node.evaluate(state))
      return [
        (health.index, health.value.first?.service.value), (catalog.index, catalog.value.first?.service.value),
        (node.index, node.value?.services.first?.value),
      ]
    }
    for answer in answers() { #expect(answer.service?.proxy.value.config.isEmptyValue == true) }
    health.mergesConfiguration = true
    catalog.mergesConfiguration = true
    node.mergesConfiguration = true
    for answer in answers() { #expect(answer.index == 3 && answer.service?.proxy.value.config["protocol"] == "grpc") }
    #expect(try HealthServiceNodes(request: health.request) == health)
    #expect(try CatalogServiceNodes(request: catalog.request) == catalog)
    #expect(try CatalogNodeServices(request: node.request) == node)
  }

  /// The recorded agent asks three times, while entries are written.
  @Test(.needsRecordings)
  func recordedQuestionsHaveTheRecordedAnswers() throws {
    let calls = try RecordedCall.all("client-agent").filter(\.error.isEmpty)
    let written = try calls.filter { $0.method == ConfigEntryApply.method }.map {
      try ConfigEntryRequest(messagePack: $0.request).entry
    }
    let answered = try calls.filter { $0.method == ServiceConfigurationGet.method }.map { call in
      (
        request: try ReadArguments<ServiceConfigurationGet>(messagePack: call.request),
        response: try ServiceConfigResponse(messagePack: call.response)
      )
    }.sorted { $0.response.meta.index < $1.response.meta.index }
    #expect(answered.count == 3)
    let changes: [ConfigEntry?] = [
      nil, written.first { $0.kind == .proxyDefaults },
      written.first { $0.kind == .serviceDefaults && $0.name == "web" },
    ]
    for (change, call) in zip(changes, answered) {
      if let change { put(change.record) }
      let found = try ServiceConfigurationGet(request: call.request).evaluate(store.current).value
      #expect(found == call.response.value)
    }
  }
}
