import ProconsulKernel
import ProconsulRoutes

/// # Subjects
///
/// What a datacenter stores and serves, one folder for each subject. A folder holds the subject's tables, log commands,
/// snapshot records, queries, writes, HTTP routes and leader tasks, and one type that lists them.
/// docs/internals/how-to-add.md walks through a new one.

/// Lists what one subject contributes to a server and to the HTTP API.
package protocol Subject: SendableMetatype {
  /// Its log commands.
  static var commands: [any LogCommand.Type] { get }
  /// How its tables are written to snapshots, and restored.
  static var snapshotSections: [SnapshotSection] { get }
  /// Its RPC methods that read.
  static var queries: [any ReadQuery.Type] { get }
  /// Its RPC methods that write.
  static var writes: [any WriteRequest.Type] { get }
  static var endpoints: [Endpoint] { get }
  /// Called once for each server, before it can lead.
  static func addLeaderTasks(to leader: inout LeaderContext)
}

extension Subject {
  package static var commands: [any LogCommand.Type] { [] }
  package static var snapshotSections: [SnapshotSection] { [] }
  package static var queries: [any ReadQuery.Type] { [] }
  package static var writes: [any WriteRequest.Type] { [] }
  package static var endpoints: [Endpoint] { [] }
  package static func addLeaderTasks(to leader: inout LeaderContext) {}
}

/// The keys of all tables, in an extension for each subject. Nested enumerations give the positions of secondary indexes.
enum Schemas {}
