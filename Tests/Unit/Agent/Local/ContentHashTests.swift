import Model
import Testing

@testable import ProconsulLocalAgent

/// Services as shown by a Consul agent, with their content hashes.
@Suite struct ContentHashTests {
  static let recorded = [
    ("1789671c1fa7e574", #"{"ID": "web", "Service": "web", "Port": 80}"#),
    ("bcb40c39600f92d", #"{"ID": "second", "Service": "second", "Port": 2}"#),
    (
      "402a7e2afeb37c39",
      #"{"ID": "listed", "Service": "listed", "Tags": ["a", "b"], "Meta": {"text": "two\nlines\n"}}"#
    ),
    ("67f20452b8a66d2a", #"{"ID": "sock", "Service": "sock", "SocketPath": "/var/run/sock.s"}"#),
    ("b1be1cdfcbe8f650", #"{"ID": "native", "Service": "native", "Port": 1, "Connect": {"Native": true}}"#),
    (
      "54d92719793faace",
      #"{"ID": "placed", "Service": "placed", "Port": 1, "Locality": {"Region": "us-west-1", "Zone": "us-west-1a"}}"#
    ),
    ("f83593848e266f39", #"{"Kind": "mesh-gateway", "ID": "kind", "Service": "kind", "Port": 443}"#),
    (
      "35f8811439ff3daa",
      #"""
      {"ID": "low1", "Service": "lower", "Tags": ["a"], "Meta": {"k": "v"}, "Port": 99, "EnableTagOverride": true,
       "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 1}}, "Weights": {"Passing": 3, "Warning": 2}}
      """#
    ),
    (
      "6b8126dfde10d44f",
      #"""
      {"Kind": "connect-proxy", "ID": "snake-proxy", "Service": "snake-proxy", "Port": 21001, "Proxy": {
       "DestinationServiceName": "snake", "DestinationServiceID": "snake-1", "LocalServicePort": 8082,
       "Mode": "transparent", "Upstreams": [{"DestinationType": "service", "DestinationName": "api",
       "LocalBindAddress": "0.0.0.0", "LocalBindPort": 9011, "MeshGateway": {"Mode": "none"}}],
       "Expose": {"Paths": [{"ListenerPort": 21500, "Path": "/h", "LocalPathPort": 8082}]}}}
      """#
    ),
    (
      "c6d566b696761a6",
      #"""
      {"Kind": "connect-proxy", "ID": "web-sidecar-proxy", "Service": "web-sidecar-proxy", "Port": 21000, "Proxy": {
       "DestinationServiceName": "web", "DestinationServiceID": "web", "LocalServiceAddress": "127.0.0.1",
       "LocalServicePort": 8080, "Config": {"envoy_dogstatsd_url": "udp://127.0.0.1:8126",
       "envoy_prometheus_bind_addr": "0.0.0.0:9102", "envoy_stats_bind_addr": "127.0.0.1:9103",
       "envoy_stats_flush_interval": "15s", "envoy_stats_tags": ["env=prod", "bad"],
       "envoy_statsd_url": "udp://127.0.0.1:8125"}, "AccessLogs": {"Enabled": true}}}
      """#
    ),
    (
      "76ac704cf968ec49",
      #"""
      {"Kind": "connect-proxy", "ID": "web-sidecar-proxy", "Service": "web-sidecar-proxy", "Port": 21000, "Proxy": {
       "DestinationServiceName": "web", "DestinationServiceID": "web", "LocalServiceAddress": "127.0.0.1",
       "LocalServicePort": 8080, "Config": {"b": 2, "local_connect_timeout_ms": 99, "protocol": "tcp"},
       "Upstreams": [{"DestinationType": "service", "DestinationName": "api", "LocalBindPort": 9001,
       "Config": {"c": 3}}, {"DestinationType": "service", "DestinationName": "db", "LocalBindPort": 9002}]}}
      """#
    ),
  ]

  @Test(arguments: recorded) func hashesAreThoseOfConsul(_ hash: String, _ text: String) throws {
    let service = try NodeService(from: try Dynamic(json: Array(text.utf8)), DecodingContext(.api))
    #expect(ContentHash.of(service) == hash)
  }

  /// Not recorded: worked out by the rules of the library.
  @Test func everyFieldOfAProxyCounts() throws {
    #expect(ContentHash.of(try NodeService(json: AgentServiceTests.proxy.utf8)) == "26f86be72636aa9")
  }
}
