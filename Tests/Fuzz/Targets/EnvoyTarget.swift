import Model
import ProconsulEnvoyMessages

/// Envoy's listeners as users write them: what is accepted means the same after a way through protobuf.
struct EnvoyTarget: FuzzTarget {
  let name = "envoy"
  let tokens = [
    "{", "}", "[", "]", ",", ":", "null", "true", "\"1s\"", "-1", "1e3", "\"@type\":", "\"value\":", "\"name\":",
    "\"type.googleapis.com/google.protobuf.Struct\"", "\"type.googleapis.com/google.protobuf.Any\"",
    "\"type.googleapis.com/google.protobuf.Timestamp\"", "\"type.googleapis.com/google.protobuf.FieldMask\"",
    "\"filter_chains\":", "\"filters\":", "\"typedConfig\":", "\"metadata\":", "\"filterMetadata\":",
  ]

  var corpus: [[UInt8]] {
    [
      #"""
      {"name":"a","address":{"socket_address":{"address":"::","port_value":"80"}},"metadata":{"filterMetadata":{"a":{"b":[1,
      null,{"c":"d"}]}}},"listenerFiltersTimeout":"-1.5s","trafficDirection":2,"reusePort":true}
      """#,
      #"""
      {"filterChains":[{"filters":[{"name":"f","typedConfig":{"@type":"type.googleapis.com/google.protobuf.Timestamp","value":
      "2030-01-31T00:00:00.5+01:00"}},{"typedConfig":{"@type":"type.googleapis.com/google.protobuf.FieldMask","value":"aB,c"}}]}]}
      """#,
      #"""
      {"filterChains":[{"filters":[{"typedConfig":{"@type":"x/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
      "statPrefix":"a","weightedClusters":{"clusters":[{"name":"b","weight":1}]},"maxConnectAttempts":3}}]}]}
      """#,
    ].map { Array($0.utf8) }
  }

  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome {
    let type = "envoy.config.listener.v3.Listener"
    let bytes: [UInt8]
    do {
      bytes = try EnvoyMessages.encode(Dynamic(json: input), as: type)
    } catch {
      return .refused(by: error)
    }
    guard let message = try? EnvoyMessages.decode(bytes, as: type),
      let again = try? EnvoyMessages.encode(message, as: type), again == bytes
    else { throw BrokenPromise(what: "a listener changes on its way through protobuf") }
    return .accepted("\(message.object?.count ?? 0)")
  }
}
