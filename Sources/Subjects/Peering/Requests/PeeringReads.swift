package import Model
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore

/// A method of the gRPC service `PeeringService`.
package protocol PeeringMethod: GRPCMethod {}

extension PeeringMethod {
  package static var protobufPackage: String { "hashicorp.consul.internal.peering" }
}

extension ServerError {
  static let peeringDisabled = ServerError.invalid(
    "peering must be enabled to use this endpoint: set peering.enabled on the servers")

  /// Validates the partition field of a message. Agents with tenancy name the partition in the call's metadata instead.
  static func refusal(ofPartition name: String) -> ServerError? {
    name.isEmpty || name == "default" ? nil : .invalid("Partitions are not supported; remove Partition")
  }
}

/// A read of peerings, which shows the state of their streams.
protocol PeeringQuery: GRPCQuery, PartitionedQuery, PeeringMethod, SinglePermissionQuery {
  var partition: String { get }
  var manager: PeeringManager? { get set }
}

extension PeeringQuery {
  package func refusal(by server: ServerContext) -> ServerError? {
    server.components[PeeringManager.self] == nil ? .peeringDisabled : .refusal(ofPartition: partition)
  }

  package func with(_ server: ServerContext) -> Self {
    var query = self
    query.manager = server.components[PeeringManager.self]
    return query
  }

  package var requiredPermission: Permission { .peeringRead }
}

/// One peering, with the state of its stream if the leader answers.
package struct PeeringRead: PeeringQuery {
  package struct Reply: ProtobufMessage, Sendable {
    package var peering: Peering?

    package init() {}

    package static let layout = ProtobufLayout<Self> { $0.field(1, \.peering) }
  }

  package static let method = "PeeringService.PeeringRead"
  package var name = ""
  var partition = ""
  var manager: PeeringManager?

  package init() {}
  package init(name: String) { self.name = name }

  package static let layout = ProtobufLayout<Self> {
    $0.field(1, \.name)
    $0.field(2, \.partition)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    var result = state.result(Reply(), following: IndexName.peerings)
    guard let peering = state.tables.peering(named: name) else { return result }
    result.value.peering = manager?.in(state.scope)?.reports.shown(peering) ?? peering
    result.index = peering.modifyIndex
    return result
  }

}

/// All peerings, sorted by name.
package struct PeeringList: PeeringQuery, CacheableQuery {
  package struct Reply: ProtobufMessage, Sendable {
    package var peerings: [Peering] = []
    /// Consul's agents before 1.16 read the index here rather than in the metadata.
    var index: UInt64 = 0

    package init() {}

    package static let layout = ProtobufLayout<Self> {
      $0.field(1, \.peerings)
      $0.field(2, \.index)
    }
  }

  package static let method = "PeeringService.PeeringList"
  package static var replyOfOlderServers: Reply? { Reply() }
  var partition = ""
  var manager: PeeringManager?

  package init() {}

  package static let layout = ProtobufLayout<Self> { $0.field(1, \.partition) }

  package static func == (a: Self, b: Self) -> Bool { a.partition == b.partition }
  package func hash(into hasher: inout Hasher) { hasher.combine(partition) }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Reply> {
    var result = state.result(Reply(), following: IndexName.peerings)
    result.value.peerings = state.tables.allPeerings.map { manager?.in(state.scope)?.reports.shown($0) ?? $0 }
    result.value.index = max(result.index, 1)
    return result
  }

}
