import Model
import ProconsulMeshRules
import Testing

@Suite struct ProxyDefaultsRulesTests {
  static let refused: [Refusal] = [
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "local"}"#,
      "there is a single proxy-defaults entry; name it \"global\" instead of \"local\""),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true, "Type": "file"}}"#,
      "AccessLogs.Type is file, but Path is missing; name the file to write"),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true, "Type": "syslog"}}"#,
      "unknown AccessLogs.Type \"syslog\"; use stdout, stderr or file"),
    Refusal(
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true, "Type": "stdout",
      "Path": "/x"}}
      """#,
      "AccessLogs.Path has no effect with this Type; remove it, or set Type to file"),
    Refusal(
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true, "TextFormat": "a",
      "JSONFormat": "{\"a\":\"b\"}"}}
      """#,
      "AccessLogs sets both JSONFormat and TextFormat; keep one"),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true, "JSONFormat": "{not json"}}"#,
      "AccessLogs.JSONFormat is not valid JSON: invalid character 'n' looking for beginning of object key string"),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "FailoverPolicy": {"Mode": "whatever"}}"#,
      "unknown FailoverPolicy.Mode; use sequential or order-by-locality"),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "PrioritizeByLocality": {"Mode": "near"}}"#,
      "unknown PrioritizeByLocality.Mode \"near\"; use failover or none"),
    Refusal(
      #"{"Kind": "proxy-defaults", "Name": "global", "EnvoyExtensions": [{"Name": "builtin/none"}]}"#,
      "1 error occurred:\n\t* invalid EnvoyExtensions[0][builtin/none]: unknown extension; use one of "
        + "builtin/aws/lambda, builtin/ext-authz, builtin/fault-injection, "
        + "builtin/http/localratelimit, builtin/lua, "
        + "builtin/otel-access-logging, builtin/property-override, builtin/wasm\n\n"),
  ]

  @Test("invalid entries are rejected with the reason", arguments: refused)
  func refuses(_ row: Refusal) { #expect(preparation(of: row.body) == row.text) }

  static let accepted: [String] = [
    #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}"#,
    #"{"Kind": "proxy-defaults"}"#,
    #"{"Kind": "proxy-defaults", "Name": "global", "FailoverPolicy": {"Mode": "sequential"}}"#,
    #"{"Kind": "proxy-defaults", "Name": "global", "MeshGateway": {"Mode": false}}"#,
    #"{"Kind": "proxy-defaults", "Name": "global", "Mode": "odd"}"#,
    #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": 3}}"#,
  ]

  @Test("unusual but valid entries are accepted", arguments: accepted)
  func accepts(_ body: String) { #expect(preparation(of: body) == nil) }

  static let normalized: [Normalization] = [
    Normalization(
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http",
      "local_connect_timeout_ms": 1000, "handshake_timeout_ms": 10000, "nested": {"a": [1, 2.5, "x", true], "b": {
      "c": "d"}}, "Upper_Case": "kept"}, "Mode": "transparent", "TransparentProxy": {
      "OutboundListenerPort": 15001, "DialedDirectly": false}, "MeshGateway": {"Mode": "remote"}, "Expose": {
      "Checks": true, "Paths": [{"Path": "/health", "ListenerPort": 21500, "LocalPathPort": 8080}]},
      "AccessLogs": {"Enabled": true, "DisableListenerLogs": true, "Type": "file", "Path": "/var/log/envoy.log",
      "TextFormat": "%START_TIME%"}, "Meta": {"env": "prod"}}
      """#,
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "Config": {"Upper_Case": "kept", "handshake_timeout_ms": 10000,
      "local_connect_timeout_ms": 1000, "nested": {"a": [1, 2.5, "x", true], "b": {"c": "d"}},
      "protocol": "http"}, "Mode": "transparent", "TransparentProxy": {"OutboundListenerPort": 15001},
      "MeshGateway": {"Mode": "remote"}, "Expose": {"Checks": true, "Paths": [{"ListenerPort": 21500,
      "Path": "/health", "LocalPathPort": 8080}]}, "AccessLogs": {"Enabled": true, "DisableListenerLogs": true,
      "Type": "file", "Path": "/var/log/envoy.log", "TextFormat": "%START_TIME%"}, "Meta": {"env": "prod"}}
      """#),
    Normalization(
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http",
      "local_connect_timeout_ms": 1000}, "AccessLogs": {"Enabled": true, "Type": "file",
      "Path": "/var/log/envoy.log", "TextFormat": "%START_TIME%"}, "MeshGateway": {"Mode": "local"},
      "Mode": "direct"}
      """#,
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "Config": {"local_connect_timeout_ms": 1000,
      "protocol": "http"}, "Mode": "direct", "TransparentProxy": {}, "MeshGateway": {"Mode": "local"}, "Expose": {
      }, "AccessLogs": {"Enabled": true, "Type": "file", "Path": "/var/log/envoy.log",
      "TextFormat": "%START_TIME%"}}
      """#),
    Normalization(
      #"{"Kind": "proxy-defaults", "name": "global", "config": {"protocol": "grpc"}}"#,
      #"""
      {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "grpc"}, "TransparentProxy": {},
      "MeshGateway": {}, "Expose": {}, "AccessLogs": {}}
      """#),
  ]

  @Test("entries are normalised, with defaults", arguments: normalized)
  func normalizes(_ row: Normalization) throws {
    #expect(try stored(row.body) == compact(row.stored))
  }
}
