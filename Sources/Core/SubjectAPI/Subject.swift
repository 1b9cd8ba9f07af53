package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore

/// Lists what one subject contributes to a server, to the HTTP API and to the configuration.
///
/// A subject is one directory below `Sources/Subjects`. docs/internals/how-to-add.md walks through a new one.
package protocol Subject: SendableMetatype {
  /// The subject's log commands.
  static var commands: [any LogCommand.Type] { get }
  /// How the subject's tables are written to snapshots and restored.
  static var snapshotSections: [SnapshotSection] { get }
  /// The file that the subject keeps next to the snapshots, if any. A leader sends it along with each snapshot.
  static var snapshotAttachment: SnapshotAttachment? { get }
  /// The snapshot records of the current state that survive an operator's restore. They are appended to the records of
  /// the archive.
  static func recordsOutlastingRestore(in state: StateSnapshot) -> [UInt8]
  /// The subject's RPC methods that read.
  static var queries: [any ReadQuery.Type] { get }
  /// The subject's RPC methods that write.
  static var writes: [any WriteRequest.Type] { get }
  static var endpoints: [Endpoint] { get }
  /// The subject's block in the agent's configuration, if any.
  static var settings: (any SubjectSettings.Type)? { get }
  /// Called once for each server, before it restores its state.
  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask]
  /// Called once for each server, before it can lead.
  static func addLeaderTasks(to leader: inout LeaderContext)

  /// Adds the leader tasks of one namespace. The tasks of a partition run in its default namespace. Called for the
  /// default namespace, and for any other namespace when a leader encounters it.
  static func addNamespaceTasks(to leader: inout LeaderContext)

  /// Removes a namespace's data from the datacenter-wide tables, before the namespace's own tables are dropped.
  ///
  /// - Parameters:
  ///   - transaction: a transaction in that namespace.
  ///   - limit: how many more items may be removed. The subject has finished if the limit is still above zero
  ///     afterwards.
  static func vacate(_ transaction: inout StateTransaction, limit: inout Int)
}

extension Subject {
  package static var commands: [any LogCommand.Type] { [] }
  package static var snapshotSections: [SnapshotSection] { [] }
  package static var snapshotAttachment: SnapshotAttachment? { nil }
  package static func recordsOutlastingRestore(in state: StateSnapshot) -> [UInt8] { [] }
  package static var queries: [any ReadQuery.Type] { [] }
  package static var writes: [any WriteRequest.Type] { [] }
  package static var endpoints: [Endpoint] { [] }
  package static var settings: (any SubjectSettings.Type)? { nil }
  package static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask] { [] }
  package static func addLeaderTasks(to leader: inout LeaderContext) {}
  package static func addNamespaceTasks(to leader: inout LeaderContext) {}
  package static func vacate(_ transaction: inout StateTransaction, limit: inout Int) {}
}
