import Logging
import Model
import ProconsulEnrollment
import ProconsulKernel
import ProconsulRPC
import ProconsulRaft
import ProconsulServer
import ProconsulStore
import TransportSecurity

/// A server's progress in applying the enrollment data from its own copy of the state.
struct OwnStateProgress {
  var watch: StateWatch?
  /// Whether the datacenter adopts enrollment, and this server has no grant yet.
  var isAdopting = false
  /// The revision whose expulsions are being enforced. `revisionSince` is when it became the current revision.
  var revision = ""
  var revisionSince = ContinuousClock.now
  var nextRequestToLeader = ContinuousClock.now
}

extension EnrollmentKeeper {
  /// A rotation counts as stalled once it has spent this long at one step.
  private static let stepTimeMax = Duration.seconds(60)

  /// Reads and applies this server's grant from its own copy of the state.
  func followState(of server: ServerNode) async throws {
    guard let host = agent.cluster.enrollmentHost, let service = agent.cluster.enrollmentService else { return }
    let state = server.store.current
    stopWatchingState()
    ownState.watch = server.store.register([.enrolledDatacenter], seen: state) { [self] _ in wake() }
    if ownState.watch == nil { wake() }
    ownState.isAdopting = false
    guard let enrolled = state.enrolledDatacenter else {
      if let token = credentials?.foundingToken, server.isLeader {
        try await server.enrollmentLeader?.found(with: token)
      }
      return
    }
    var held = credentials ?? MachineCredentials(agent.configuration)
    ownState.isAdopting = held.grant == nil && enrolled.stage == .adopting
    guard ownState.isAdopting || held.grant?.datacenterID == enrolled.id else { return }
    refuseExpelledMachines(of: state, revision: enrolled.revision)
    var own = held.machine(nodeID: agent.nodeID)
    own.joinTokenID = held.joinTokenID
    own.extraNames = host.setup.extraNames
    if state.isExpelled(own) { return await leaveAsExpelled() }
    // The log may not have been replayed up to the grant yet. After a recovery with an older log, it never will be.
    if let grant = held.grant, state.appliedIndex < grant.index {
      guard server.raft.leader != nil, await server.catchUpWithLeader(),
        server.store.current.enrolledDatacenter == enrolled
      else { return }
    }
    let machine = state.machine(own.node, in: .default).flatMap { $0.secretHash == own.secretHash ? $0 : nil }
    if let machine {
      let grant = Grant(for: machine, enrolled, state, host.setup, servers: held.grant?.servers ?? host.servers)
      held.grant?.index = grant.index
      if held.grant != grant {
        held.grant = grant
        held.foundingToken = nil
        try await take(held)
      }
    }
    let lacksTokens = enrolled.hasACLs && MachineToken.allCases.contains { $0.secret(of: own, in: state) == nil }
    guard machine?.nodeID != own.nodeID || machine?.extraNames != own.extraNames || lacksTokens,
      server.raft.leader != nil,
      ContinuousClock.now >= ownState.nextRequestToLeader
    else { return }
    ownState.nextRequestToLeader = .now + .seconds(machine == nil ? 1 : 10)
    if credentials == nil { try await agent.enrollment.write(held) }
    try await service.enrollOwnServer(own, enrolled)
    wake()
  }

  func stopWatchingState() {
    if let watch = ownState.watch.take() { agent.server?.store.cancel(watch) }
  }

  /// Refuses the machines that the state lists as expelled. Each expulsion creates a new revision.
  private func refuseExpelledMachines(of state: StateSnapshot, revision: String) {
    guard exchange(&ownState.revision, with: revision) != revision else { return }
    ownState.revisionSince = .now
    agent.security.setRevokedURIs(Set(state.expelledMachines.map(\.uri)))
    agent.cluster.listener?.closeRevokedConnections()
  }

  /// The finding for a stalled rotation. Only the leader knows which agents a rotation is waiting for.
  var stalledChange: Finding? {
    guard ContinuousClock.now > ownState.revisionSince + Self.stepTimeMax,
      let waitingFor = agent.server?.enrollmentLeader?.waitingFor, !waitingFor.isEmpty
    else { return nil }
    return Finding(
      "enrollment", .warning,
      "A change of keys has waited for more than a minute for \(AgentReleases.abridged(waitingFor).joined(separator: ", ")).",
      remedy:
        """
        The logs of these agents show why. The change continues once each of them has applied it, or is stopped or \
        expelled.
        """)
  }
}
