package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
import ProconsulSubjectAPI
package import ProconsulTelemetry

/// The autopilot configuration and the data format. Operator queries about Raft and gossip do not use replicated state: this folder has only
/// their messages, and the agent has the routes.
package enum OperatorSubject: Subject {
  package static let commands: [any LogCommand.Type] = [AutopilotSetConfigRequest.self, FormatRaise.self]
  package static let queries: [any ReadQuery.Type] = [AutopilotGetConfiguration.self]
  package static let writes: [any WriteRequest.Type] = [AutopilotSetConfiguration.self, UpgradeFinish.self]

  package static let snapshotSections = [
    SnapshotSection(SnapshotRecord.autopilot, of: AutopilotConfiguration.self, feature: nil) { tables, writer in
      if let row = tables.autopilot { try writer.add(rows: [row]) }
    } restore: { configuration, transaction in
      transaction.tables.autopilot = Row(configuration)
    }
  ]

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    leader.add(FormatRaiser(leader))
    let initial = leader.components[AutopilotConfiguration.self] ?? AutopilotConfiguration()
    let command = AutopilotSetConfiguration(initial).command(in: leader.datacenter)
    leader.add(InitialRecords(leader) { $0.autopilotConfiguration == nil ? [command] : [] })
  }
}

extension AutopilotSetConfigRequest: RecordCommand {
  package static let commandType = CommandType(9, feature: nil)

  package func apply(to transaction: inout StateTransaction) -> CommandResult {
    transaction.apply(self)
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var isEssential: Bool { true }

  package var applyMetric: MetricSample? { Self.metric }
  private static let metric = MetricsRegistry.shared.sample("fsm.autopilot")
}

extension Tables {
  var autopilot: Row<AutopilotConfiguration>? {
    _read { yield self[Schemas.autopilot] }
    _modify { yield &self[Schemas.autopilot] }
  }
}

extension Schemas {
  static let autopilot = StateKey<Row<AutopilotConfiguration>?>(initially: nil)
}

extension SnapshotRecord {
  static let autopilot: UInt8 = 9
}
