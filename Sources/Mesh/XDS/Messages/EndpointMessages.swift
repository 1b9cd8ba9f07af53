import Basics
import Model
import ProconsulEnvoyMessages
package import ProconsulProxySpec

extension Dynamic {
  /// The addresses of a cluster.
  static func assignment(_ endpoints: [ProxyEndpoint], of cluster: String) -> Dynamic {
    // Envoy's priorities count from 0 without gaps.
    let groups = Dictionary(grouping: endpoints, by: \.priority).sorted { $0.key < $1.key }.map(\.value)
    let levels = (groups.isEmpty ? [[]] : groups).enumerated().map { priority, members -> Dynamic in
      .message(["lbEndpoints": .list(members.map(\.message)), "priority": .number(priority)])
    }
    let hasAlternatives = levels.count > 1 || cluster.hasPrefix(ProxyCluster.failoverPrefix)
    return .message([
      "clusterName": .string(cluster),
      "endpoints": .array(levels),
      // Percent. One healthy endpoint in a thousand then keeps all traffic, of which Envoy would move a share below 72 %.
      "policy": hasAlternatives ? ["overprovisioningFactor": 100_000] : nil,
    ])
  }

  /// - Parameter socketPath: a Unix socket instead; "" for none.
  static func address(_ address: String, _ port: Int, socketPath: String, mode: Int = 0) -> Dynamic {
    if !socketPath.isEmpty { return ["pipe": .message(["path": .string(socketPath), "mode": .number(mode)])] }
    return ["socketAddress": ["address": .string(address), "portValue": .int(Int64(port))]]
  }
}

extension ProxyEndpoint {
  /// The endpoint with a weight of at least 1, as service instances always have.
  var weighted: ProxyEndpoint {
    var endpoint = self
    endpoint.weight = max(weight, 1)
    return endpoint
  }

  private var healthStatus: Dynamic { isHealthy ? "HEALTHY" : "UNHEALTHY" }

  fileprivate var isUsable: Bool {
    !socketPath.isEmpty || ((1...65535).contains(port) && IPAddress(address) != nil)
  }

  var message: Dynamic {
    .message([
      "endpoint": .message([
        "address": .address(address, port, socketPath: socketPath),
        "additionalAddresses": fallbackAddress.isEmpty
          ? nil : [["address": .address(fallbackAddress, port, socketPath: "")]],
      ]),
      "healthStatus": weight == 0 ? nil : healthStatus,
      "loadBalancingWeight": .number(weight),
    ])
  }
}

extension EnvoyResource {
  /// The endpoints of a cluster, shared by all proxies that use it.
  ///
  /// Envoy rejects all endpoints if one is invalid, so invalid ones are omitted.
  package init(endpoints: [ProxyEndpoint], of cluster: String) {
    let message: Dynamic = .assignment(endpoints.filter(\.isUsable).map(\.weighted), of: cluster)
    // Encoding names, IP addresses and ports cannot fail.
    let bytes = try? EnvoyMessages.encode(message, as: EnvoyResourceType.endpoints.rawValue)
    self.init(.endpoints, cluster, bytes ?? [])
  }
}
