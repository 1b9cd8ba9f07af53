import Model
import ProconsulMeshRules
import Testing

/// The fields that Consul added after 1.21.4.
@Suite struct NewerFieldRulesTests {
  private static func gateway(_ fields: String = "", listener: String = "") -> String {
    #"{"Kind": "api-gateway", "Name": "gw", \#(fields) "Listeners": [{\#(listener) "Name": "a", "Port": 80, "Protocol": "http"}]}"#
  }

  private static func route(_ services: String) -> String {
    #"{"Kind": "http-route", "Name": "r", "Rules": [{"Services": [\#(services)]}]}"#
  }

  private static func defaults(_ fields: String) -> String { #"{"Kind": "service-defaults", "Name": "a", \#(fields)}"# }
  private static func mesh(_ fields: String) -> String { #"{"Kind": "mesh", "TLS": {"Incoming": {\#(fields)}}}"# }

  static let refusals = [
    Refusal(defaults(#""MaxRequestHeadersKB": 97"#), "MaxRequestHeadersKB 97 is too large; use at most 96"),
    Refusal(gateway(listener: #""MaxRequestHeadersKB": 97,"#), #"listener "a": MaxRequestHeadersKB 97"#),
    Refusal(
      defaults(#""UpstreamConfig": {"Defaults": {"PassiveHealthCheck": {"EnforcingConsecutiveGatewayFailure": 101}}}"#),
      "EnforcingConsecutiveGatewayFailure is above 100"),
    Refusal(gateway(#""Defaults": {"MaxConnections": -1},"#), "Defaults.MaxConnections must be 0 or more"),
    Refusal(
      gateway(#""Defaults": {"PassiveHealthCheck": {"MaxEjectionPercent": 101}},"#),
      "Defaults.PassiveHealthCheck.MaxEjectionPercent"),
    Refusal(gateway(#""TLS": {"TLSMinVersion": "TLSv9"},"#), "TLS: unknown TLS version"),
    Refusal(
      gateway(#""TLS": {"TLSMinVersion": "TLSv1_3"},"#, listener: #""TLS": {"MaxVersion": "TLSv1_2"},"#),
      "with the gateway's TLS: no TLS version fits"),
    Refusal(gateway(#""TLS": {"SDS": {"CertResource": "c"}},"#), "add ClusterName to the gateway"),
    Refusal(gateway(listener: #""TLS": {"SDS": {"CertResource": "c"}},"#), #"add ClusterName to the listener "a""#),
    Refusal(gateway(listener: #""TLS": {"SDS": {"ClusterName": "s"}},"#), #"add CertResource to the listener "a""#),
    Refusal(
      gateway(
        listener: #""TLS": {"SDS": {"ClusterName": "s", "CertResource": "c"}, "Certificates": [{"Name": "c"}]},"#),
      "both TLS.Certificates and TLS.SDS"),
    Refusal(route(#"{"Name": "a", "Limits": {"MaxPendingRequests": -1}}"#), "Services[0]: Limits.MaxPendingRequests"),
    Refusal(route(#"{"Name": "a", "TLS": {"SDS": {"ClusterName": "s"}}}"#), "add CertResource"),
    Refusal(
      route(
        #"{"Name": "a", "TLS": {"SDS": {"CertResource": "a"}}}, {"Name": "b", "TLS": {"SDS": {"CertResource": "b"}}}"#),
      "the services differ in TLS.SDS"),
    Refusal(
      #"{"Kind": "tcp-route", "Name": "t", "Services": [{"Name": "a", "Limits": {"MaxConnections": -1}}]}"#,
      "Limits.MaxConnections must be 0 or more"),
    Refusal(mesh(#""ECDHCurves": ["P-1"]"#), #"unknown curve "P-1""#),
    Refusal(mesh(#""ECDHCurves": ["X25519", "X25519"]"#), "lists X25519 twice"),
    Refusal(mesh(#""ECDHCurves": ["X25519MLKEM768"], "TLSMaxVersion": "TLSv1_2""#), "needs TLSv1_3"),
    Refusal(
      #"{"Kind": "rate-limit", "Name": "global"}"#, "kind: rate-limit: the global rate limit is a feature of Consul"),
    Refusal(#"{"Kind": "inference-gateway", "Name": "a"}"#, "inference gateway is a feature of Consul Enterprise"),
    Refusal(gateway(#""ExtAuthz": {"Enabled": true},"#), "ExtAuthz at API gateways is a feature of Consul Enterprise"),
    Refusal(route(#"{"Name": "a", "Filters": {"ExtAuthz": {}}}"#), #"Filters.ExtAuthz": ExtAuthz at API gateways"#),
    Refusal(defaults(#""EnvoyExtensions": [{"Name": "builtin/ext-proc"}]"#), "external processing is a feature"),
  ]

  @Test(arguments: refusals)
  func anInvalidEntryIsRefusedWithTheReason(_ refusal: Refusal) throws {
    let problem = try #require(preparation(of: refusal.body))
    #expect(problem.contains(refusal.text))
  }

  /// A body, and a part of the stored entry.
  static let accepted = [
    (defaults(#""max_request_headers_kb": 96"#), #""MaxRequestHeadersKB":96"#),
    (
      defaults(
        #"""
        "upstream_config": {"defaults": {"passive_health_check": {"consecutive_5xx": 0, "consecutive_gateway_failure": 2,
        "enforcing_consecutive_gateway_failure": 50}}}
        """#),
      #"{"Consecutive5xx":0,"ConsecutiveGatewayFailure":2,"EnforcingConsecutiveGatewayFailure":50}"#
    ),
    (mesh(#""ecdh_curves": ["P-384", "X25519"]"#), #""ECDHCurves":["P-384","X25519"]"#),
    (gateway(#""TLS": {"Enabled": true}, "ExtAuthz": null,"#), #""TLS":{"Enabled":true},"Listeners""#),
    (
      gateway(#""Defaults": {"MaxConnections": 1, "PassiveHealthCheck": {"MaxFailures": 2}},"#),
      #""Defaults":{"MaxConnections":1,"PassiveHealthCheck":{"MaxFailures":2}}"#
    ),
    (
      gateway(#""TLS": {"SDS": {"ClusterName": "s"}},"#, listener: #""TLS": {"SDS": {"CertResource": "c"}},"#),
      #""SDS":{"CertResource":"c"}"#
    ),
    (
      route(#"{"Name": "a", "Limits": {"MaxConnections": 1}, "TLS": {"SDS": {"CertResource": "c"}}}"#),
      #""Limits":{"MaxConnections":1},"TLS":{"SDS":{"CertResource":"c"}}"#
    ),
    (
      #"{"Kind": "http-route", "Name": "r", "Rules": [{"Matches": [{"Headers": [{"Match": "present", "Name": "a", "Invert": true}]}]}]}"#,
      #""Invert":true"#
    ),
  ]

  @Test(arguments: accepted)
  func aValidFieldIsStoredAndSurvivesTheLog(body: String, part: String) throws {
    let entry = try ConfigEntry(body: json(body)).prepared()
    #expect(entry.record.json.contains(part))
    #expect(try ConfigEntryRequest(messagePack: ConfigEntryRequest(.upsert, entry).messagePack).entry == entry)
  }

  @Test func anUnsetFieldIsNotWrittenAndASetOneChangesTheHash() throws {
    let bodies = [
      Self.gateway(), Self.route(#"{"Name": "a"}"#), Self.mesh(""),
      Self.defaults(#""UpstreamConfig": {"Defaults": {"Limits": {}}}"#),
    ]
    for body in bodies {
      let bytes = String(decoding: try ConfigEntry(body: json(body)).prepared().record.messagePack, as: UTF8.self)
      #expect(["SDS", "HeadersKB", "ECDHCurves", "Consecutive", "Invert"].filter { bytes.contains($0) } == [])
    }
    let hashes = try ["null", "61", "62"].map {
      try ConfigEntry(body: json(Self.defaults(#""MaxRequestHeadersKB": \#($0)"#))).prepared().record.common.hash
    }
    #expect(Set(hashes).count == 3)
  }

  @Test(
    arguments: [([3, nil], [3, 1]), ([3, 0], [3, 0]), ([0, 0], [1, 1]), ([0], [1]), ([-1, 2], [1, 2])]
      as [([Int?], [Int])])
  func aWeightOfZeroCountsOnlyBesideAnother(written: [Int?], stored: [Int]) throws {
    let services = written.map { weight in #"{"Name": "a"\#(weight.map { #", "Weight": \#($0)"# } ?? "")}"# }
    let route = try ConfigEntry(body: json(Self.route(services.joined(separator: ",")))).prepared().as(HTTPRoute.self)
    #expect(route?.rules.first?.services.map(\.weight) == stored)
  }
}
