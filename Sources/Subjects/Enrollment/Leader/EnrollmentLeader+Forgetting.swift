import Basics
import Logging
import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore
import Synchronization

extension EnrollmentLeader {
  /// The number of machines that one round forgets, so that joins do not wait behind a whole fleet.
  private static let forgottenPerRound = 64

  /// Forgets the ephemeral machines that have left, or have been gone for too long.
  func forgetAbsent(among machines: [Machine], _ state: StateSnapshot) async throws(ServerError) {
    let members = machines.isEmpty ? [] : host.members
    let present = Dictionary(grouping: members, by: \.nodeID)
    let departed = Dictionary(grouping: machines.isEmpty ? [] : host.departedMembers, by: \.nodeID)
    func member(of machine: Machine, in list: [String: [GossipMember]]) -> GossipMember? {
      list[machine.nodeID]?.first { $0.isAgent(of: machine) }
    }
    let validTokens = Set(machines.map(\.joinTokenID)).filter {
      state.joinToken(id: $0)?.status(at: WallClock.now()) == .valid
    }
    let observations = machines.map { machine in
      var presence = AbsenceTracker.Observation.Presence.missing
      if member(of: machine, in: departed) != nil { presence = .left }
      if member(of: machine, in: present)?.isAlive == true { presence = .alive }
      return AbsenceTracker.Observation(
        id: machine.id, presence: presence, forgetAfter: machine.forgetAfter.duration,
        canReturn: validTokens.contains(machine.joinTokenID))
    }
    let hasLiveClients = members.contains { $0.isAlive && !$0.isServer }
    let overdue = absences.withLock { $0.overdue(among: observations, hasLiveClients: hasLiveClients, at: .now) }
    for machine in machines.filter({ overdue.contains($0.id) }).prefix(Self.forgottenPerRound) {
      guard let member = member(of: machine, in: present) ?? member(of: machine, in: departed) else {
        try await forget(machine, state)
        continue
      }
      // The name becomes free a round later, so that this message cannot hit the machine's successor.
      host.prune(member)
    }
  }

  /// The record is removed last, so the next round or the next leader completes what fails here.
  private func forget(_ machine: Machine, _ state: StateSnapshot) async throws(ServerError) {
    if let command = MachineToken.deletion(for: machine, state) { try await commit(command) }
    if state.tables.isWritable(machine.scope), state.in(machine.scope).node(named: machine.node) != nil {
      var request = DeregisterRequest()
      request.node = machine.node
      try await commit(Command(request).in(machine.scope))
    }
    var edit = EnrollmentEdit(state)
    edit.remove(machine)
    try await commit(edit)
    logger.info("forgot an ephemeral machine", metadata: ["node": "\(machine.label)"])
  }
}
