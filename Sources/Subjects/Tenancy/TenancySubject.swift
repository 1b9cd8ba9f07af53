import Logging
import Model
import NIOPosix
import ProconsulACL
import ProconsulKernel
import ProconsulRoutes
import ProconsulStore
import ProconsulSubjectAPI

/// Namespaces and partitions: their records, their deletion and their replication. Their contents belong to the other
/// subjects.
enum TenancySubject: Subject {
  static let commands: [any LogCommand.Type] = [NamespaceCommand.self, PartitionCommand.self]
  static let queries: [any ReadQuery.Type] = [
    NamespaceRead.self, NamespaceList.self, PartitionRead.self, PartitionList.self, PartitionGossipKey.self,
    DeletedNamespaces.self, NamespaceIdentity.self,
  ]
  static let writes: [any WriteRequest.Type] = [
    NamespaceWrite.self, NamespaceDelete.self, PartitionWrite.self, PartitionDelete.self, PartitionKeyRotate.self,
  ]
  static let endpoints =
    TenantEndpoints<Namespace>.all(in: .partition) + TenantEndpoints<Partition>.all(in: .datacenter) + [
      PartitionKeyRotate.endpoint
    ]

  static let snapshotSections = [
    SnapshotSection(
      PartitionCommand.commandType.number, of: Partition.self, feature: .partitions, indexes: [IndexName.partitions]
    ) { tables, writer in
      try writer.add(rows: tables.partitionRecords.rows.values)
    } restore: { partition, transaction in
      transaction.store(partition)
    }.withFeatures(
      ofRecord: { (_: Partition) in [] },
      inState: { Set($0.partitionRecords.rows.values.map { _ in .partitions }) }),
    SnapshotSection(
      NamespaceCommand.commandType.number, of: Namespace.self, feature: .namespaces, indexes: [IndexName.namespaces]
    ) { tables, writer in
      try writer.add(rows: tables.namespaceRecords.rows.values)
    } restore: { namespace, transaction in
      transaction.store(namespace)
    }
    .withFeatures(
      ofRecord: { (_: Namespace) in [] },
      inState: { Set($0.namespaceRecords.rows.values.map { _ in .namespaces }) }),
  ]

  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] { [UsageMetrics(server.store)] }

  static func addLeaderTasks(to leader: inout LeaderContext) {
    leader.add(NamespaceRemover(leader))
    guard leader.components[Tenancy.self]?.isEnabled == true else { return }
    leader.add(DormantPolicies(leader))
    if let replicator = NamespaceReplicator(leader) { leader.add(replicator) }
  }
}

/// The setting `tenancy.enabled`.
package struct Tenancy: Sendable {
  let isEnabled: Bool

  package init(isEnabled: Bool) { self.isEnabled = isEnabled }
}

/// Warns operators about policies whose `namespace` blocks grant nothing.
private final class DormantPolicies: LeaderTask {
  let current: @Sendable () -> StateSnapshot
  let logger: Logger

  init(_ leader: LeaderContext) {
    current = leader.current
    logger = leader.logger
  }

  func startLeading() {
    // Parsing all policies takes too long for the thread that calls this.
    NIOThreadPool.singleton.submit { [self] _ in
      for policy in current().aclPolicies().value where policy.value.hasDormantBlocks {
        logger.warning(
          "the namespace blocks of a policy grant nothing, because the policy was stored without namespaces enabled; review it and write it again",
          metadata: ["policy": "\(policy.value.name)"])
      }
    }
  }

  func stopLeading() {}
}
