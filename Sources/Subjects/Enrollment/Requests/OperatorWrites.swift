import Basics
import Model
import ProconsulCertificates
import ProconsulKernel
import ProconsulStore

/// Starts adopting enrollment in a running datacenter. Returns false if the datacenter already has enrollment.
struct EnrollmentEnable: DescribedWrite {
  static let method = "Enrollment.Enable"

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.requireEnrollmentPermissions()
    return try context.byEnrollmentLeader { leader in
      try await leader.inTurn { state in
        if (try? state.enrollment(of: leader.host)) != nil { return false }
        var enrolled = try EnrolledDatacenter(
          named: leader.datacenter, .adopting, leader.host.setup, now: WallClock.seconds)
        enrolled.restoredAt = state.restoredAt
        var edit = EnrollmentEdit(state)
        // A restored archive of another datacenter may have left that datacenter's enrollment here.
        edit.removeAll()
        edit.publish(enrolled)
        try await leader.commit(edit)
        return true
      }
    }
  }

  typealias Response = Bool
  static let arguments = describe("EnrollmentEnableRequest") { _ in }
}

/// Plans a change, which the leader then carries out by itself.
struct KeyChangeBegin: DescribedWrite {
  static let method = "Enrollment.ChangeKeys"

  var change = KeyChange.authority

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    try context.requireEnrollmentPermissions()
    return try context.byEnrollmentLeader { leader in
      try await leader.inTurn { state in
        var enrolled = try state.enrollment(of: leader.host)
        switch change {
        case .gossipKey where enrolled.stage == .adopting:
          throw ServerError.invalid(
            "the servers manage the gossip key only after `consul operator enrollment enforce`: until then, use `consul keyring`"
          )
        case .enforcement where enrolled.stage > .adopting: return
        case .enforcement: try Self.requireAllEnrolled(state, leader.host)
        case .authority, .gossipKey: break
        }
        enrolled.plan(change)
        var edit = EnrollmentEdit(state)
        edit.publish(enrolled)
        try await leader.commit(edit)
      }
    }
  }

  private static func requireAllEnrolled(_ state: StateSnapshot, _ host: any EnrollmentHost) throws(ServerError) {
    let others = host.federatedDatacenters
    guard others.isEmpty else {
      throw .invalid(
        "enforcing enrollment would cut off the federated datacenters \(others.joined(separator: ", ")): keep the servers' "
          + "TLS files and gossip key, or replace the federation with cluster peering")
    }
    // A failed server may still count for the quorum.
    let missing = host.members.filter {
      ($0.isAlive || $0.isServer) && state.machine($0.name, in: $0.scope).map($0.isAgent(of:)) != true
    }
    guard missing.isEmpty else {
      throw .invalid(
        "these agents are not enrolled, and would be cut off: \(AgentReleases.abridged(missing.map(\.label)).joined(separator: ", ")). "
          + "Restart each client agent with a join token; servers enroll themselves")
    }
  }

  typealias Response = RPCEmpty
  static let arguments = describe("KeyChangeRequest") { $0.field("Change", \.write.change) }
}
