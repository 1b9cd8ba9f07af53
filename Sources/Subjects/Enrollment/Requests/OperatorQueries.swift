package import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

package struct EnrollmentStatus: Record {
  package var isEnabled = false
  package var stage = EnrollmentStage.adopting
  /// The agent CAs that agents trust, in PEM, the signing CA first.
  package var authorities: [String] = []
  /// The change in progress, followed by the queued changes.
  package var changes: [KeyChange] = []
  package var stepsTaken = 0
  /// The live agents that have not completed the latest step yet. Only the leader knows them.
  package var waitingFor: [String] = []

  package init() {}

  package static let schema = Schema<EnrollmentStatus>("EnrollmentStatus") {
    $0.field("Enabled", \.isEnabled)
    $0.field("Stage", \.stage)
    $0.field("CACertificates", \.authorities, .neverNil)
    $0.field("Changes", \.changes, .neverNil)
    $0.field("StepsTaken", \.stepsTaken)
    $0.field("WaitingFor", \.waitingFor, .neverNil)
  }
}

struct EnrollmentStatusGet: PlainQuery, IndexedQuery, SinglePermissionQuery {
  static let method = "Enrollment.Status"

  private var leader: EnrollmentLeader?

  var requiredPermission: Permission { .operatorRead }

  func with(_ server: ServerContext) -> Self {
    var query = self
    query.leader = server.components[EnrollmentLeader.self]
    return query
  }

  func evaluate(_ state: StateSnapshot) -> QueryResult<EnrollmentStatus> {
    var status = EnrollmentStatus()
    if let leader, let enrolled = try? state.enrollment(of: leader.host) {
      status.isEnabled = true
      status.stage = enrolled.stage
      status.authorities = enrolled.trustedAuthorities
      status.changes = enrolled.changes
      status.stepsTaken = enrolled.stepsTaken
      status.waitingFor = leader.waitingFor
    }
    return QueryResult(index: state.enrollmentIndex, value: status, watch: [.enrolledDatacenter])
  }

  static let empty = EnrollmentStatus()
  typealias Response = IndexedReply<Self>
  static let schema = describe("EnrollmentStatusResponse", "Status")
}

/// An enrolled machine, or a member of gossip that is not enrolled.
package struct ListedMachine: Record {
  package var node = ""
  package var partition = ""
  package var isServer = false
  /// `alive`, `failed`, or `absent` if the machine has left or was reaped.
  package var status = ""
  /// When the machine enrolled; nil for a member that is not enrolled.
  package var enrolledAt: Timestamp?
  package var joinTokenID = ""
  /// Zero unless the machine is ephemeral.
  package var forgetAfter = GoDuration.zero

  package init() {}

  package static let schema = Schema<ListedMachine>("ListedMachine") {
    $0.field("Node", \.node)
    $0.field("Partition", \.partition)
    $0.field("Server", \.isServer)
    $0.field("Status", \.status)
    $0.field("EnrolledAt", \.enrolledAt)
    $0.field("JoinTokenID", \.joinTokenID)
    $0.field("ForgetAfter", \.forgetAfter, [.omitEmpty, .durationText])
  }
}

/// Lists the machines, ordered by partition and name.
struct MachineList: PlainQuery, IndexedQuery, SinglePermissionQuery {
  static let method = "Enrollment.MachineList"

  private var host: (any EnrollmentHost)?

  var requiredPermission: Permission { .operatorRead }

  func with(_ server: ServerContext) -> Self {
    var query = self
    query.host = server.components[EnrollmentLeader.self]?.host
    return query
  }

  func evaluate(_ state: StateSnapshot) -> QueryResult<[ListedMachine]> { state.enrollmentListing() }

  var needsRefining: Bool { true }

  func refine(_ reply: [ListedMachine], in state: StateSnapshot) -> [ListedMachine] {
    guard let host else { return [] }
    var members = Dictionary(grouping: host.members, by: \.nodeID)
    let machines = (try? state.enrollment(of: host)) == nil ? [] : state.machines
    let enrolled = machines.map { machine in
      let own = members[machine.nodeID]?.first { $0.isAgent(of: machine) }
      members[machine.nodeID]?.removeAll { $0 == own }
      var listed = Self.listed(machine.node, machine.scope, isServer: machine.isServer, own)
      listed.enrolledAt = Timestamp(unixSeconds: machine.enrolledAt.unixSeconds)
      listed.joinTokenID = machine.joinTokenID
      listed.forgetAfter = machine.forgetAfter
      return listed
    }
    let others = members.values.joined().map { Self.listed($0.name, $0.scope, isServer: $0.isServer, $0) }
    return (enrolled + others).sorted { ($0.partition, $0.node) < ($1.partition, $1.node) }
  }

  private static func listed(_ node: String, _ scope: Scope, isServer: Bool, _ member: GossipMember?) -> ListedMachine {
    var listed = ListedMachine()
    listed.node = node
    listed.partition = scope.partition
    listed.isServer = isServer
    listed.status = member.map { $0.isAlive ? "alive" : "failed" } ?? "absent"
    return listed
  }

  typealias Value = [ListedMachine]
  typealias Response = IndexedReply<Self>
  static let schema = describe("MachineListResponse", "Machines", .neverNil)
}
