import Basics
import Logging
package import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulCA
package import ProconsulKernel
import ProconsulStore
import Synchronization

// Admitting machines.

extension EnrollmentLeader {
  /// Stores the enrollment of a datacenter's first server. Repeating the call changes nothing.
  ///
  /// - Parameters:
  ///   - new: stored unless the state comes from a backup with an enrollment. The servers in that backup are expelled.
  ///   - managementToken: created if ACLs are enabled.
  package func found(_ new: EnrolledDatacenter, by server: Machine, managementToken: Secret) async throws(ServerError) {
    try await inTurn { [self] state in
      let stored = state.enrolledDatacenter.flatMap { $0.id == new.id ? $0 : nil }
      if stored?.founder != server.id {
        var edit = EnrollmentEdit(state)
        if stored == nil { edit.removeAll() }
        let former = stored == nil ? [] : state.machines.filter { $0.isServer || $0.label.isSameName(as: server.label) }
        for machine in former { edit.expel(machine) }
        var enrolled = stored ?? new
        enrolled.founder = server.id
        enrolled.serverSecret = .randomKey()
        enrolled.restoredAt = state.restoredAt
        enrolled.settings = host.setup.settings
        edit.publish(enrolled)
        edit.put(server)
        try await commit(edit)
        try await deleteTokens(of: former)
      }
      // DNS must not resolve to the lost servers, and one of them may have this server's name.
      for (node, _) in state.catalogServers where node.id != server.nodeID {
        var request = DeregisterRequest()
        request.node = node.node
        try await commit(Command(request))
      }
      guard host.setup.settings.acl?.enabled == true else { return }
      if state.aclTokenRow(secret: managementToken) == nil {
        try await commit(Self.creation(ofManagementToken: managementToken, isFirst: state.aclBootstrapIndex == 0))
      }
      try await createTokens(for: server)
    }
  }

  /// Creates the datacenter of a founding token, unless the state has an enrollment. Its record is stored last, so the
  /// next leader completes an attempt that was interrupted.
  package func found(with token: FoundingToken) async throws(ServerError) {
    try await inTurn { [self] state in
      guard state.enrollmentIndex == 0 else { return }
      var enrolled = token.datacenter
      enrolled.serverSecret = .randomKey()
      enrolled.settings = host.setup.settings
      if enrolled.hasACLs, state.aclTokenRow(secret: token.managementToken) == nil {
        try await commit(Self.creation(ofManagementToken: token.managementToken, isFirst: state.aclBootstrapIndex == 0))
      }
      var edit = EnrollmentEdit(state)
      edit.publish(enrolled)
      for record in token.joinTokens { edit.put(record) }
      try await commit(edit)
      logger.info("created the datacenter from the founding token", metadata: ["datacenter": "\(enrolled.name)"])
    }
  }

  private static func creation(ofManagementToken secret: Secret, isFirst: Bool) -> Command {
    var token = ACLToken()
    token.accessorID = Identifier.random()
    token.secretID = secret
    token.description = "Management token of the first server"
    token.policies = [ACLLink(id: ACLPolicy.managementID, name: BuiltinPolicies.management.name)]
    token.createTime = WallClock.now()
    return ACLLeaderTasks.command(token, isBootstrap: isFirst)
  }

  /// - Returns: nil if the machine is enrolled now.
  func admit(_ applicant: Applicant, serverSecret: Secret) async throws(ServerError) -> EnrollmentRefusal? {
    try await inTurn { [self] state -> EnrollmentRefusal? in
      var enrolled = try state.enrollment(of: host)
      guard serverSecret == enrolled.serverSecret else { throw ServerError.onlyServersAdmit }
      var edit = EnrollmentEdit(state)
      var machine = applicant.machine
      if !machine.isServer { absences.withLock { $0.noteCall(by: applicant.machine.id, at: .now) } }
      switch Admission(applicant, state, now: WallClock.now(), isAlive: host.isAlive) {
      case .refused(let refusal): return refusal
      case .known(let stored):
        machine = stored
        if Identifier.isValid(applicant.machine.nodeID) { machine.nodeID = applicant.machine.nodeID }
        if applicant.isSender { machine.extraNames = applicant.machine.extraNames }
        if machine != stored { edit.put(machine) }
      case .admitted(let token, let former):
        // A server names its founding token itself, so that expelling it tells the operator to revoke that token.
        if !applicant.isSender { machine.joinTokenID = token?.id ?? "" }
        machine.forgetAfter = token?.forgetAfter ?? .zero
        machine.enrolledAt = WallClock.now()
        machine.partitionID = state.partitionID(of: machine.scope) ?? ""
        if var token {
          token.uses += 1
          edit.put(token)
        }
        if let former, former.id != machine.id {
          edit.expel(former)
          enrolled.serverSecret = .randomKey()
          edit.publish(enrolled)
        }
        edit.put(machine)
        try await commit(edit)
        if let former, former.id != machine.id { try await deleteTokens(of: [former]) }
        edit = EnrollmentEdit(state)
      }
      if !edit.change.entries.isEmpty { try await commit(edit) }
      try await createTokens(for: machine)
      return nil
    }
  }
}

extension ServerError {
  static let onlyServersAdmit = ServerError.permissionDenied(
    "only a server with up-to-date state can enroll a machine")
}
