package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

// The requests that agents and servers send to the leader. None needs an ACL token, since a machine may not have one.

/// Reads `EnrolledDatacenter.revision`; "" without enrollment. Agents watch it to learn when to request a new grant.
package struct EnrollmentRevision: PlainQuery, IndexedQuery {
  package static let method = "Enrollment.Revision"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<String> {
    QueryResult(index: state.enrollmentIndex, value: state.enrollmentRevision, watch: [.enrolledDatacenter])
  }

  package var isOpen: Bool { true }
  package func limit(_ reply: inout String, to reader: Reader) -> Bool { false }

  package typealias Value = String
  package typealias Response = IndexedReply<Self>
  package static let schema = describe("EnrollmentRevisionResponse", "Revision")
}

/// Tells the leader that a machine uses the keys of a revision.
package struct RevisionAcknowledge: DescribedWrite {
  package static let method = "Enrollment.Acknowledge"
  package static var authorizesItself: Bool { true }

  private var node = ""
  private var partition = ""
  /// Authenticates the machine. Only the machine and the servers know the whole hash, and it cannot be used to renew a
  /// certificate.
  private var secretHash = ""
  private var revision = ""

  package init() {}

  package init(_ revision: String, by machine: Machine) {
    node = machine.node
    partition = machine.partition
    secretHash = machine.secretHash
    self.revision = revision
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    guard let machine = context.state.machine(node, in: Scope(partition: partition)), machine.secretHash == secretHash
    else { throw .permissionDenied("this machine is not enrolled") }
    try context.enrollmentLeader().acknowledge(revision.shortened(to: 64), by: machine)
    return .immediate(())
  }

  package typealias Response = RPCEmpty
  package static let arguments = describe("RevisionAcknowledgeRequest") {
    $0.field("Node", \.write.node)
    $0.field("MachinePartition", \.write.partition)
    $0.field("SecretHash", \.write.secretHash)
    $0.field("Revision", \.write.revision)
  }
}

/// Forwards an applicant from a server to the leader. The response contains only the refusal, if there is one.
struct MachineAdmit: DescribedWrite {
  static let method = "Enrollment.Admit"
  static var authorizesItself: Bool { true }

  var applicant = Applicant()
  var serverSecret = Secret()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<EnrollmentAnswer> {
    // Also checked here, so that unauthenticated callers cannot fill the leader's queue.
    guard context.state.enrolledDatacenter?.serverSecret == serverSecret else { throw .onlyServersAdmit }
    return try context.byEnrollmentLeader { leader in
      var answer = EnrollmentAnswer()
      answer.refusal = try await leader.admit(applicant, serverSecret: serverSecret)
      return answer
    }
  }

  typealias Response = EnrollmentAnswer
  static let arguments = describe("MachineAdmitRequest") {
    $0.field("Applicant", \.write.applicant)
    $0.field("ServerSecret", \.write.serverSecret)
  }
}

extension WriteContext {
  func enrollmentLeader() throws(ServerError) -> EnrollmentLeader {
    guard let leader = components[EnrollmentLeader.self] else { throw .notEnrolled }
    return leader
  }

  func byEnrollmentLeader<Reply>(_ work: @escaping @Sendable (EnrollmentLeader) async throws -> Reply)
    throws(ServerError) -> PreparedWrite<Reply>
  {
    let leader = try enrollmentLeader()
    return .work { completion in
      Task {
        do {
          completion(.success(try await work(leader)))
        } catch {
          completion(.failure(ServerError(any: error)))
        }
      }
    }
  }

  /// Whoever can enroll a server can read every token, so `operator:write` alone is not enough.
  func requireEnrollmentPermissions() throws(ServerError) {
    try require(.operatorWrite)
    try require(.aclWrite)
  }
}
