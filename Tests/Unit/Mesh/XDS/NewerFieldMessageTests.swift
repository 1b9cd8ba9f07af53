import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec
import Testing

@testable import ProconsulXDS

/// Envoy's fields for those that Consul added after 1.21.4.
@Suite struct NewerFieldMessageTests {
  private let translation = Translation(.sidecar)

  @Test(arguments: [
    (#""MaxFailures": 2, "Consecutive5xx": 3"#, #"{"consecutive5xx":3}"#),
    (#""MaxFailures": 2, "Consecutive5xx": 0"#, #"{"consecutive5xx":0}"#),
    (
      #""ConsecutiveGatewayFailure": 4, "EnforcingConsecutiveGatewayFailure": 200"#,
      #"{"consecutiveGatewayFailure":4,"enforcingConsecutiveGatewayFailure":100}"#
    ),
  ])
  func outlierDetection(check: String, expected: String) throws {
    let message = translation.message(try ProxyCluster.mesh("db", #"{"PassiveHealthCheck": {\#(check)}}"#))
    #expect(message["outlierDetection"]?.json == expected)
    _ = try EnvoyMessages.encode(message, as: "envoy.config.cluster.v3.Cluster")
  }

  @Test(arguments: [
    (#""MaxRequestHeadersKB": 96"#, #""maxRequestHeadersKb":96"#),
    (#""ServerName": "shop""#, #""serverName":"shop""#),
    (#""SuppressesProxyHeaders": true"#, #""serverHeaderTransformation":"PASS_THROUGH""#),
    (#""SuppressesProxyHeaders": true"#, #""suppressEnvoyHeaders":true"#),
  ])
  func connectionManager(handling: String, expected: String) throws {
    let message = translation.message(try ProxyListener.public(80, #"{"HTTP": {"RouteTable": "r", \#(handling)}}"#))
    #expect(message.json.contains(expected))
    _ = try EnvoyMessages.encode(message, as: "envoy.config.listener.v3.Listener")
  }

  @Test func curvesKeepTheirOrderInBothDirections() throws {
    let tls = #"{"TLS": {"Versions": {"ECDHCurves": ["X25519MLKEM768", "P-256"]}}}"#
    let messages = [
      translation.message(try ProxyCluster.mesh("db", tls)), translation.message(try ProxyListener.public(80, tls)),
    ]
    for message in messages {
      #expect(message.json.contains(#""tlsParams":{"ecdhCurves":["X25519MLKEM768","P-256"]}"#))
    }
  }
}
