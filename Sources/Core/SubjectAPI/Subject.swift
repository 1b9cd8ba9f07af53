package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore

/// Lists what one subject contributes to a server, to the HTTP API and to the configuration.
///
/// A subject is one folder below `Sources/Subjects`. docs/internals/how-to-add.md walks through a new one.
package protocol Subject: SendableMetatype {
  /// Its log commands.
  static var commands: [any LogCommand.Type] { get }
  /// How its tables are written to snapshots, and restored.
  static var snapshotSections: [SnapshotSection] { get }
  /// The file that it keeps beside the snapshots and that a leader sends along with them, if any.
  static var snapshotAttachment: SnapshotAttachment? { get }
  /// Snapshot records of the present state that outlast an operator's restore. They follow those of the archive.
  static func recordsOutlastingRestore(in state: StateSnapshot) -> [UInt8]
  /// Its RPC methods that read.
  static var queries: [any ReadQuery.Type] { get }
  /// Its RPC methods that write.
  static var writes: [any WriteRequest.Type] { get }
  static var endpoints: [Endpoint] { get }
  /// Its block in the agent's configuration, if any.
  static var settings: (any SubjectSettings.Type)? { get }
  /// Called once for each server, before it restores its state.
  static func serverTasks(_ server: ServerTaskContext) -> [any ServerTask]
  /// Called once for each server, before it can lead.
  static func addLeaderTasks(to leader: inout LeaderContext)

  /// The same for the tasks that each namespace has to itself. Those of a partition run in its default namespace.
  /// Called for the default, and for another whenever a leader meets it.
  static func addNamespaceTasks(to leader: inout LeaderContext)

  /// Removes the traces that a namespace has in the tables of the datacenter, before its own tables are dropped.
  ///
  /// - Parameters:
  ///   - transaction: is in that namespace.
  ///   - limit: how many things it may still remove. The subject is done if some of that is left.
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
