package import Model

/// A local service with its checks and those of the node.
package struct ServiceHealth: Sendable, Equatable {
  package var service: NodeService
  /// In the order of their ids.
  package var checks: [HealthCheck]

  package var status: CheckStatus { CheckStatus.aggregate(checks) }
}

/// A local service with the content hash that blocking clients compare.
package struct HashedService: Sendable, Equatable {
  package var service: NodeService
  /// Hexadecimal, without leading zeros.
  package var contentHash: String
}
