package import Model
import ProconsulAuthorization
import ProconsulCA
package import ProconsulKernel
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// Federation states: the mesh gateways that lead to each datacenter.
package enum FederationSubject: Subject {
  package static let commands: [any LogCommand.Type] = [FederationStateRequest.self]
  package static let queries: [any ReadQuery.Type] = [
    FederationStateGet.self, FederationStateList.self, FederationGateways.self,
  ]
  package static let writes: [any WriteRequest.Type] = [FederationStateApply.self]

  package static let snapshotSections = [
    SnapshotSection(
      SnapshotRecord.federationState, of: FederationStateRequest.self, feature: .federationStates,
      indexes: [IndexName.federationStates]
    ) { tables, writer in
      for row in tables.federationStates.rows.values { try writer.add(FederationStateRequest(.upsert, row.value)) }
    } restore: { request, transaction in
      if let state = request.state { transaction.store(state) }
    }.renewable
  ]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    guard leader.components[AuthoritySettings.self] != nil else { return }
    if leader.secondary == nil, let datacenters = leader.components[FederatedDatacenters.self] {
      leader.add(FederationPruner(datacenters, leader))
    }
    leader.add(
      FederationTasks(
        datacenter: leader.datacenter, leader.secondary, store: leader.store, loop: leader.loop, logger: leader.logger,
        proposals: leader.proposals))
  }
}

extension FederationStateRequest: RecordCommand {
  package static let commandType = CommandType(30, feature: .federationStates)

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    try transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var applyMetric: MetricSample? {
    state.map { OperationMetrics.sample("fsm.federation_state.\($0.datacenter)", op) }
  }
}

extension Tables {
  /// By datacenter.
  var federationStates: Table<Row<FederationState>> {
    _read { yield self[Schemas.federationStates] }
    _modify { yield &self[Schemas.federationStates] }
  }
}

extension Schemas {
  static let federationStates = TableKey<Row<FederationState>>(primary: { .of($0.value.datacenter) })
}

extension IndexName {
  static let federationStates = "federation-states"
}

extension SnapshotRecord {
  static let federationState: UInt8 = 30
}

extension LogFeature {
  static let federationStates = LogFeature(name: "a federation state", consul: ReleaseNumber(1, 8))
}
