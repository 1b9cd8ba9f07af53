import Basics
import Model
import ProconsulEnvoyMessages
package import ProconsulProxySpec

/// Identifies the endpoints of a gRPC client's cluster, and encodes them.
package struct ProxylessEndpoints: Sendable, Hashable {
  package var cluster: String
  /// Whether instances are chosen by a ring hash.
  package var isHashed = false
  /// The target, then its failover targets.
  package var sources: [EndpointSource] = []

  package init(cluster: String, isHashed: Bool = false) {
    self.cluster = cluster
    self.isHashed = isHashed
  }

  /// The healthy instances, with a priority for each source that has any.
  ///
  /// gRPC rejects all endpoints for one host name, one repeated address or a gap between priorities (gRFC A27).
  ///
  /// - Parameter instances: those of each source.
  package func resource(_ instances: [[ProxyEndpoint]]) -> EnvoyResource {
    var seen: Set<String> = []
    var priorities: [[Dynamic]] = []
    for (target, all) in instances.enumerated() {
      let usable = all.compactMap(\.dialable).filter { seen.insert("\($0.address) \($0.port)").inserted }
      if !usable.isEmpty { priorities.append(localities(usable, target: target, priority: priorities.count)) }
    }
    let message = Dynamic.message(["clusterName": .string(cluster), "endpoints": .list(priorities.flatMap { $0 })])
    // Encoding names, IP addresses and ports cannot fail.
    let bytes = try? EnvoyMessages.encode(message, as: EnvoyResourceType.endpoints.rawValue)
    return EnvoyResource(.endpoints, cluster, bytes ?? [])
  }

  /// Only a ring hash respects the weights of endpoints. The other policies respect those of localities, so there
  /// the instances of each weight form one.
  private func localities(_ endpoints: [ProxyEndpoint], target: Int, priority: Int) -> [Dynamic] {
    Dictionary(grouping: endpoints) { isHashed ? 1 : $0.weight }.sorted { $0.key < $1.key }.map { weight, members in
      .message([
        "locality": ["zone": .string("target-\(target)"), "subZone": .string("weight-\(weight)")],
        "priority": .number(priority),
        "loadBalancingWeight": .number(isHashed ? 1 : UInt32(clamping: weight * members.count)),
        "lbEndpoints": .list(members.map(\.message)),
      ])
    }
  }
}

extension ProxyEndpoint {
  /// With its address in canonical form; nil unless it is healthy and has an IP address and a port.
  fileprivate var dialable: ProxyEndpoint? {
    // A connection to 0.0.0.0 would reach the client's own machine.
    guard isHealthy, (1...65535).contains(port), let ip = IPAddress(address), !ip.isUnspecified else { return nil }
    return ProxyEndpoint(ip.description, port, weight: max(weight, 1))
  }
}
