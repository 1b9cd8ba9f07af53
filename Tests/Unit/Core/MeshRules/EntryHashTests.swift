import Model
import ProconsulMeshRules
import Testing

/// Config entries as a Consul server showed them, with their hashes.
@Suite struct EntryHashTests {
  static let recorded: [(UInt64, String)] = [
    (4_570_506_531_397_265_768, #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#),
    (
      8_626_157_692_409_807_770,
      #"""
      {"Kind": "service-defaults", "Name": "snake", "Protocol": "http", "Mode": "direct", "MeshGateway": {"Mode": "none"},
       "Expose": {"Paths": [{"ListenerPort": 21501, "Path": "/metrics", "LocalPathPort": 9102}]},
       "ExternalSNI": "snake.example.com", "MaxInboundConnections": 7, "LocalConnectTimeoutMs": 100,
       "LocalRequestTimeoutMs": 200, "BalanceInboundConnections": "exact_balance", "Meta": {"owner": "ops"},
       "UpstreamConfig": {"Overrides": [{"Name": "cache", "EnvoyListenerJSON": "{}", "EnvoyClusterJSON": "{}"}],
       "Defaults": {"Protocol": "http2", "ConnectTimeoutMs": 10, "MeshGateway": {"Mode": "local"},
       "Limits": {"MaxConnections": 1, "MaxPendingRequests": 2, "MaxConcurrentRequests": 0},
       "PassiveHealthCheck": {"Interval": "5s", "MaxFailures": 6}}}}
      """#
    ),
    (
      8_184_604_872_509_096_141,
      #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}"#
    ),
    (3_862_103_652_995_575_320, #"{"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": true}}"#),
    (
      4_208_433_225_888_731_566,
      #"""
      {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 90, "ServiceSubset": "v1",
       "RequestHeaders": {"Add": {"x-more": "1"}, "Set": {"x-split": "v1"}, "Remove": ["x-old"]},
       "ResponseHeaders": {"Set": {"x-out": "v1"}}}, {"Weight": 9.5, "ServiceSubset": "v2"},
       {"Weight": 0.5, "Service": "admin"}]}
      """#
    ),
    (
      13_292_980_483_332_147_586,
      #"{"Kind": "service-intentions", "Name": "fresh", "Sources": [{"Name": "y", "Action": "deny"}]}"#
    ),
    (
      13_609_048_261_310_465_659,
      #"""
      {"Kind": "ingress-gateway", "Name": "wild",
       "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{"Name": "*"}]}]}
      """#
    ),
    (
      5_985_164_828_322_698_840,
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "billing", "CAFile": "/etc/ca.crt",
       "SNI": "billing.example.com"}, {"Name": "*", "CAFile": "/etc/other.crt", "CertFile": "/c", "KeyFile": "/k"},
       {"Name": "secure", "DisableAutoHostRewrite": true}], "Meta": {"x": "y"}}
      """#
    ),
  ]

  @Test(arguments: recorded) func hashesAreThoseOfConsul(hash: UInt64, entry: String) throws {
    #expect(try ConfigEntry(body: json(entry)).prepared().hashed().record.common.hash == hash)
  }
}
