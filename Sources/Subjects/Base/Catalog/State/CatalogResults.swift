package import Model

/// A service instance with its node and, for health queries, the checks of both.
package struct ServiceInstance: Sendable, Equatable {
  package var node: Row<Node>
  package var service: Row<NodeService>
  /// The node's checks, then the service's, each sorted by id.
  package var checks: [Row<HealthCheck>]

  package init(node: Row<Node>, service: Row<NodeService>, checks: [Row<HealthCheck>]) {
    self.node = node
    self.service = service
    self.checks = checks
  }
}

/// A service's name with the tags of all its instances. An object, so that equal lists can be recognized by identity.
package final class ServiceSummary: Sendable, Equatable {
  package let name: String
  /// Without duplicates.
  package let tags: [String]

  package init(name: String, tags: [String]) {
    self.name = name
    self.tags = tags
  }

  package static func == (a: ServiceSummary, b: ServiceSummary) -> Bool { a.name == b.name && a.tags == b.tags }
}

/// A node with its services.
package struct NodeServices: Sendable {
  package var node: Row<Node>
  package var services: [Row<NodeService>]
}

/// A node with all its services and checks.
package struct NodeDetails: Sendable {
  package var node: Row<Node>
  package var services: [Row<NodeService>]
  package var checks: [Row<HealthCheck>]
}

/// Counts of catalog and KV objects.
package struct UsageCounts: Sendable, Equatable {
  package var nodes = 0
  /// Number of distinct service names.
  package var services = 0
  package var serviceInstances = 0
  /// Instances by kind, including `connect-native`; 0 for kinds without instances.
  package var instancesByKind: [String: Int] = [:]
  package var kvEntries = 0
  package var sessions = 0

  package init() {}

  /// The mesh kinds in `instancesByKind`.
  package static let meshKinds = ServiceKind.proxies + ["connect-native"]

  /// Instances other than proxies and the cluster's own servers.
  ///
  /// - Parameter servers: number of instances that are the cluster's servers.
  package func billableInstances(servers: Int) -> Int {
    let proxies = ServiceKind.proxies.reduce(0) { $0 + (instancesByKind[$1] ?? 0) }
    return max(serviceInstances - servers - proxies, 0)
  }
}
