import Basics
import Logging
import Model
import ProconsulACL
import ProconsulCA
import ProconsulCertificates
package import ProconsulKernel
import ProconsulStore
import Synchronization

/// Makes all changes to the enrollment, one at a time, and guides the agents through the steps of a `KeyChange`.
package final class EnrollmentLeader: LeaderTask {
  private struct State {
    var rounds: Task<Void, Never>?
    /// The revision that each machine has acknowledged, keyed by machine ID. A new leader starts with none, so agents
    /// repeat their acknowledgements until the change is complete.
    var acknowledgedRevisions: [String: String] = [:]
    var waitingFor: [String] = []
    /// The time until which expelled machines may still have to be removed from gossip.
    var removalsEnd = ContinuousClock.now
    var hasDeletedTokens = false
    /// The servers and the ephemeral machines, which every round needs, as of a `StateSnapshot.machinesIndex`.
    var watched: (index: UInt64, machines: [Machine])?
  }

  /// How long removals are attempted. An expelled machine that keeps running fails in gossip only after the gossip key
  /// has been replaced.
  private static let removalTime = Duration.seconds(600)

  let host: any EnrollmentHost
  let datacenter: String
  let logger: Logger
  let absences = Mutex(AbsenceTracker())
  private let store: StateStore
  private let proposals: LeaderProposals
  private let hasLocalTokens: @Sendable () -> Bool
  private let turns = SerialTasks()
  private let state = Mutex(State())

  init(_ host: any EnrollmentHost, _ leader: LeaderContext) {
    self.host = host
    datacenter = leader.datacenter
    logger = leader.logger
    store = leader.store
    proposals = leader.proposals
    let hasACLs = leader.components[AccessControlSettings.self] != nil
    hasLocalTokens = { [secondary = leader.secondary] in hasACLs && secondary?.allowsLocalTokens ?? true }
  }

  package func startLeading() {
    stopLeading()
    guard store.current.enrollmentIndex > 0 else { return }
    state.withLock { state in
      state.removalsEnd = .now + Self.removalTime
      state.rounds = Task { await self.tendUntilCancelled() }
    }
  }

  package func stopLeading() {
    state.withLock { state in
      state.rounds?.cancel()
      state = State()
    }
    absences.withLock { $0 = AbsenceTracker() }
  }

  package func applied(_ batch: AppliedBatch) {
    if !batch.commands(EnrollmentChange.self).isEmpty, state.withLock({ $0.rounds == nil }) { startLeading() }
  }

  // MARK: Changes

  /// Runs `work` on the latest state, after all earlier work.
  func inTurn<Value: Sendable>(_ work: @escaping @Sendable (StateSnapshot) async throws -> Value)
    async throws(ServerError) -> Value
  {
    try await CancellableCall<Value>().result { completion in
      turns.add { [store] in
        do {
          completion(.success(try await work(store.current)))
        } catch {
          completion(.failure(ServerError(any: error)))
        }
      }
      return nil
    }
  }

  func commit(_ edit: EnrollmentEdit) async throws(ServerError) {
    guard try await proposals.commit(Command(edit.change)) else {
      throw .rejected("another request changed the enrollment at the same time: try again")
    }
  }

  func commit(_ command: Command) async throws(ServerError) { _ = try await proposals.commit(command) }

  func createTokens(for machine: Machine) async throws(ServerError) {
    guard hasLocalTokens(),
      let command = MachineToken.creation(for: machine, in: datacenter, store.current, now: WallClock.now())
    else { return }
    try await commit(command)
  }

  /// Completes expulsions by deleting the machines' tokens. If this fails, the next round retries.
  func deleteTokens(of machines: [Machine]) async throws(ServerError) {
    let hadDeletedTokens = state.withLock { state in
      state.removalsEnd = .now + Self.removalTime
      return exchange(&state.hasDeletedTokens, with: false)
    }
    for machine in machines {
      if let command = MachineToken.deletion(for: machine, store.current) { try await commit(command) }
    }
    state.withLock { $0.hasDeletedTokens = hadDeletedTokens }
  }

  func acknowledge(_ revision: String, by machine: Machine) {
    state.withLock { $0.acknowledgedRevisions[machine.id] = revision }
  }

  /// The live agents that have not completed the current step of a change yet.
  package var waitingFor: [String] { state.withLock { $0.waitingFor } }

  // MARK: Regular work

  private func tendUntilCancelled() async {
    var lastFailure = ""
    var pause = Duration.zero
    while (try? await Task.sleep(for: pause)) != nil {
      pause = .seconds(1)
      do {
        // Packets and handshakes that use the previous step's keys must arrive before the next step. In a large
        // datacenter, comparing the members with the records also takes time.
        if try await inTurn(tend) { pause += .milliseconds(host.members.count / 2) }
        lastFailure = ""
      } catch {
        if Task.isCancelled || exchange(&lastFailure, with: error.description) == error.description { continue }
        logger.warning("enrollment: a task of the leader failed and will be retried", metadata: ["error": "\(error)"])
      }
    }
  }

  private func watchedMachines(in current: StateSnapshot) -> [Machine] {
    if let watched = state.withLock({ $0.watched }), watched.index == current.machinesIndex { return watched.machines }
    let machines = current.machines.filter { $0.isServer || $0.isEphemeral }
    state.withLock { $0.watched = (current.machinesIndex, machines) }
    return machines
  }

  /// - Returns: whether a change is in progress, or there are ephemeral machines.
  @Sendable private func tend(_ current: StateSnapshot) async throws -> Bool {
    guard let stored = try? current.enrollment(of: host) else { return false }
    // A previous leader may not have deleted the tokens, or a restore may have brought them back.
    if !state.withLock({ $0.hasDeletedTokens }) || stored.restoredAt != current.restoredAt {
      try await deleteTokens(of: current.expelledMachines)
      for command in MachineToken.deletionsOfForgotten(in: current) { try await commit(command) }
      state.withLock { $0.hasDeletedTokens = true }
    }
    if state.withLock({ $0.removalsEnd > .now }) { removeExpelledMembers(current) }
    var enrolled = stored
    let setup = host.setup
    let watched = watchedMachines(in: current)
    enrolled.settings = setup.settings
    enrolled.serverNames = Set(watched.flatMap(\.extraNames)).sorted()
    // After a restore, machines may have different ACL tokens or none. A new revision makes them request a new grant.
    enrolled.restoredAt = current.restoredAt
    if enrolled == stored, let change = stored.changes.first, haveAllAcknowledged(stored.revision, current) {
      try enrolled.advance(ownGossip: setup.gossip, now: WallClock.seconds)
      let progress = enrolled.stepsTaken == 0 ? "finished" : "step \(enrolled.stepsTaken) of \(KeyChange.stepCount)"
      logger.info("enrollment: changing keys", metadata: ["change": "\(change.rawValue)", "progress": "\(progress)"])
    }
    if enrolled != stored {
      var edit = EnrollmentEdit(current)
      edit.publish(enrolled)
      try await commit(edit)
      state.withLock { $0.waitingFor = [] }
    }
    let ephemeral = watched.filter(\.isEphemeral)
    try await forgetAbsent(among: ephemeral, current)
    return !enrolled.changes.isEmpty || !ephemeral.isEmpty
  }

  /// Does not wait for offline machines, which get the keys when they return.
  private func haveAllAcknowledged(_ revision: String, _ current: StateSnapshot) -> Bool {
    let acknowledged = state.withLock { $0.acknowledgedRevisions }
    let waitingFor = host.members.filter { member in
      guard member.isAlive, let machine = current.machine(member.name, in: member.scope), member.isAgent(of: machine)
      else { return false }
      return acknowledged[machine.id] != revision
    }
    state.withLock { $0.waitingFor = waitingFor.map(\.label) }
    return waitingFor.isEmpty
  }

  private func removeExpelledMembers(_ current: StateSnapshot) {
    let failed = host.members.filter { !$0.isAlive }
    if failed.isEmpty { return }
    let expelled = Dictionary(grouping: current.expelledMachines, by: \.nodeID)
    for member in failed where expelled[member.nodeID, default: []].contains(where: member.isAgent(of:)) {
      if current.machine(member.name, in: member.scope).map(member.isAgent(of:)) != true { host.forceLeave(member) }
    }
  }
}
