import Basics
import Model
import ProconsulEnvoyMessages
import ProconsulProxySpec

extension Dynamic {
  /// The addresses of a cluster.
  static func assignment(_ endpoints: [ProxyEndpoint], of cluster: String) -> Dynamic {
    [
      "clusterName": .string(cluster),
      "endpoints": [.message(["lbEndpoints": .list(endpoints.map(\.message))])],
    ]
  }

  /// - Parameter socketPath: a Unix socket instead; "" for none.
  static func address(_ address: String, _ port: Int, socketPath: String, mode: Int = 0) -> Dynamic {
    if !socketPath.isEmpty { return ["pipe": .message(["path": .string(socketPath), "mode": .number(mode)])] }
    return ["socketAddress": ["address": .string(address), "portValue": .int(Int64(port))]]
  }
}

extension ProxyEndpoint {
  /// The same one with a weight, which those of services always have.
  var weighted: ProxyEndpoint {
    var endpoint = self
    endpoint.weight = max(weight, 1)
    return endpoint
  }

  fileprivate var isUsable: Bool {
    !socketPath.isEmpty || ((1...65535).contains(port) && IPAddress(address) != nil)
  }

  fileprivate var message: Dynamic {
    .message([
      "endpoint": ["address": .address(address, port, socketPath: socketPath)],
      "healthStatus": weight == 0 ? nil : isHealthy ? "HEALTHY" : "UNHEALTHY",
      "loadBalancingWeight": .number(weight),
    ])
  }
}

extension EnvoyResource {
  /// The instances behind a cluster, one value for all proxies that call them.
  ///
  /// Envoy refuses all addresses when it cannot use one of them, so those are left out that are none.
  package init(endpoints: [ProxyEndpoint], of cluster: String) {
    let message: Dynamic = .assignment(endpoints.filter(\.isUsable).map(\.weighted), of: cluster)
    // Names, IP addresses and ports always have a message.
    let bytes = try? EnvoyMessages.encode(message, as: EnvoyResourceType.endpoints.rawValue)
    self.init(.endpoints, cluster, bytes ?? [])
  }
}
