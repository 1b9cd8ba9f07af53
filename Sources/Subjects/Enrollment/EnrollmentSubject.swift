package import ProconsulKernel
package import ProconsulRoutes
package import ProconsulStore
import ProconsulBaseSubjects
import ProconsulSubjectAPI

/// Machines that get their certificates, gossip keys and tokens from the servers. The trust model is in
/// docs/internals/decisions/0009-enrollment.md.
///
///     machine ── EnrollmentCall ──▶ EnrollmentService, on any server ── MachineAdmit ──▶ EnrollmentLeader
///             ◀──── Grant ─────────┘
package enum EnrollmentSubject: Subject {
  package static let commands: [any LogCommand.Type] = [EnrollmentChange.self]
  package static let queries: [any ReadQuery.Type] = [
    EnrollmentRevision.self, EnrollmentStatusGet.self, MachineList.self, JoinTokenList.self,
  ]
  package static let writes: [any WriteRequest.Type] = [
    MachineAdmit.self, RevisionAcknowledge.self, EnrollmentEnable.self, KeyChangeBegin.self, MachineExpel.self,
    JoinTokenCreate.self, JoinTokenRevoke.self,
  ]
  package static var endpoints: [Endpoint] { EnrollmentEndpoints.all }

  /// Like the Raft configuration, enrollment describes the running machines. Restoring an archive must not cut them
  /// off, restore a retired key, or undo an expulsion.
  package static func recordsOutlastingRestore(in state: StateSnapshot) -> [UInt8] {
    state.enrolledDatacenter == nil ? [] : state.recordsReplacingMetadata(prefix: EnrollmentKey.prefix)
  }

  package static func addLeaderTasks(to leader: inout LeaderContext) {
    guard let host = leader.components[(any EnrollmentHost).self] else { return }
    leader.add(EnrollmentLeader(host, leader))
  }
}
