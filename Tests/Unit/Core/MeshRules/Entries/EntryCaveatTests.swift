import Model
import ProconsulMeshRules
import Testing

@Suite struct EntryCaveatTests {
  @Test(arguments: [
    (#""Kind": "proxy-defaults", "Config": {"envoy_local_cluster_json": "{}"}"#, "envoy_local_cluster_json works only"),
    (#""Kind": "proxy-defaults", "FailoverPolicy": {"Mode": "order-by-locality"}"#, "FailoverPolicy has no effect"),
    (#""Kind": "service-defaults", "EnvoyExtensions": [{"Name": "builtin/lua"}]"#, "The extension builtin/lua"),
    (#""Kind": "service-defaults", "UpstreamConfig": {"Defaults": {"EnvoyClusterJSON": "{}"}}"#, "Custom JSON"),
    (#""Kind": "service-resolver", "LoadBalancer": {"RingHashConfig": {"MinimumRingSize": 9}}"#, "RingHashConfig"),
    (#""Kind": "ingress-gateway", "TLS": {"SDS": {}}, "Listeners": [{"TLS": {"SDS": {}}}]"#, "TLS.SDS"),
    (
      #""Kind": "http-route", "Rules": [{"Services": [{"Filters": {"URLRewrite": {}}}, {}]}]"#, "In a rule with several"
    ),
  ])
  func aSettingThatAProxyDoesNotHonourIsNamedOnce(fields: String, beginning: String) throws {
    let caveats = try ConfigEntry(body: Dynamic(json: Array("{\(fields)}".utf8))).caveats
    #expect(caveats.map { $0.hasPrefix(beginning) } == [true], "\(caveats)")
  }

  @Test(arguments: [
    (#""Incoming": {"TLSMinVersion": "TLSv1_3"}, "Outgoing": {"TLSMaxVersion": "TLSv1_2"}"#, "no version"),
    (#""Incoming": {"ECDHCurves": ["X25519"]}, "Outgoing": {"ECDHCurves": ["P-256"]}"#, "no curve"),
    (
      #""Incoming": {"TLSMaxVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}"#,
      "no cipher"
    ),
    (#""Incoming": {"TLSMaxVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}"#, nil),
    (#""Incoming": {"CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}"#, nil),
    (#""Incoming": {"TLSMinVersion": "TLSv1_3"}, "Outgoing": {"TLSMaxVersion": "TLS_AUTO"}"#, nil),
  ])
  func settingsWithWhichProxiesCannotConnectAreNamed(tls: String, obstacle: String?) throws {
    let caveats = try ConfigEntry(body: Dynamic(json: Array(#"{"Kind": "mesh", "TLS": {\#(tls)}}"#.utf8))).caveats
    #expect(caveats.map { $0.contains(obstacle ?? "") } == (obstacle == nil ? [] : [true]), "\(caveats)")
  }

  @Test func whatBothProxiesHonourNeedsNoWarning() throws {
    let json = #"{"Kind": "service-defaults", "EnvoyExtensions": [{"Name": "builtin/fault-injection"}]}"#
    #expect(try ConfigEntry(body: Dynamic(json: Array(json.utf8))).caveats.isEmpty)
  }
}
