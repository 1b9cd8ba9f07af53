package import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulKernel
package import ProconsulStore

/// The ACL tokens of a machine. Their accessors are derived from the machine's ID, so no record has to link to them.
package enum MachineToken: String, CaseIterable, Sendable {
  case agent, dns

  /// Precedes the machine's ID at the end of the description of an ephemeral machine's token.
  private static let ephemeralMark = ", the ephemeral machine "

  func accessor(of machine: Machine) -> String { accessor(ofMachine: machine.id) }
  private func accessor(ofMachine id: String) -> String { Identifier.derived(from: "\(rawValue) token of \(id)") }

  /// Nil if the machine has no such token.
  package func secret(of machine: Machine, in state: StateSnapshot) -> Secret? {
    guard state.tables.isWritable(machine.scope) else { return nil }
    return state.in(machine.scope).aclToken(accessor: accessor(of: machine)).value?.secretID
  }

  private func make(for machine: Machine, in datacenter: String, now: Timestamp) -> ACLToken {
    var token = ACLToken()
    token.accessorID = accessor(of: machine)
    token.secretID = Secret(Identifier.random())
    token.local = true
    token.createTime = now
    switch self {
    case .agent:
      token.description = "Agent token of the enrolled node \(machine.node)"
      var identity = ACLNodeIdentity()
      identity.nodeName = machine.node
      identity.datacenter = datacenter
      token.nodeIdentities = [identity]
    case .dns:
      token.description = "DNS token of the enrolled node \(machine.node)"
      var policy = ACLTemplatedPolicy()
      policy.templateID = PolicyTemplate.dns.id
      policy.templateName = PolicyTemplate.dns.name
      token.templatedPolicies = [policy]
    }
    if machine.isEphemeral { token.description += Self.ephemeralMark + machine.id }
    token.hash = token.contentHash
    return token
  }

  static func missing(of machine: Machine, in state: StateSnapshot) -> [MachineToken] {
    allCases.filter { $0.secret(of: machine, in: state) == nil }
  }

  /// The command that creates the missing tokens; nil if there are none.
  static func creation(for machine: Machine, in datacenter: String, _ state: StateSnapshot, now: Timestamp) -> Command?
  {
    var request = ACLTokenBatchSetRequest()
    request.tokens = missing(of: machine, in: state).map { $0.make(for: machine, in: datacenter, now: now) }
    return request.tokens.isEmpty ? nil : Command(AccessControlCommand.setTokens(request)).in(machine.scope)
  }

  /// The command that deletes the remaining tokens; nil if there are none.
  static func deletion(for machine: Machine, _ state: StateSnapshot) -> Command? {
    let accessors = allCases.filter { $0.secret(of: machine, in: state) != nil }.map { $0.accessor(of: machine) }
    if accessors.isEmpty { return nil }
    return Command(AccessControlCommand.deleteTokens(ACLTokenBatchDeleteRequest(accessors))).in(machine.scope)
  }

  /// The commands that delete the tokens of forgotten machines, which a restore brings back. No record of those machines
  /// is left, so each token is recognized by the ID in its description, from which its accessor is derived.
  static func deletionsOfForgotten(in state: StateSnapshot) -> [Command] {
    let enrolled = Set(state.machines.map(\.id))
    return state.tables.partitions.filter(state.tables.isWritable).compactMap { scope in
      let accessors = state.in(scope).aclTokens().value.filter { token in
        let id = String(token.description.suffix(32))
        return token.description.hasSuffix(ephemeralMark + id) && !enrolled.contains(id)
          && allCases.contains { $0.accessor(ofMachine: id) == token.accessorID }
      }.map(\.accessorID)
      if accessors.isEmpty { return nil }
      return Command(AccessControlCommand.deleteTokens(ACLTokenBatchDeleteRequest(accessors))).in(scope)
    }
  }
}
