import Model
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulServer
@testable import ProconsulSimulation
@testable import ProconsulStore

// The checks after all faults are healed.
extension DatacenterSimulation {
  /// After healing and without clients: all servers have the same state, and no session is left.
  func mend() throws {
    isLoadOver = true
    cluster.mend()
    // Beyond every TTL that any clock has set.
    if plan.hasExpiringKeys || plan.hasNamespaces, !wallClocksAgree {
      for clock in wallClocks { clock.set(4_100_000_000) }
    }
    let deadline = cluster.now + 120_000_000_000
    let stepsMax = cluster.step + 500_000
    let marker = Marker()
    var nextTry: UInt64 = 0
    while cluster.now < deadline {
      if cluster.step > stepsMax { throw cluster.violation("livelock: \(cluster.summary)") }
      try step()
      for position in cluster.servers.indices where !cluster.servers[position].isRunning { try start(position) }
      if marker.index == nil, clock.now >= nextTry {
        nextTry = clock.now + 100_000_000
        var entry = KVEntry()
        entry.key = "marker"
        write(KVApply(.set, entry)) { outcome in if case .answered(true) = outcome { marker.index = 1 } }
      }
      guard marker.index != nil, openCount <= watchers.count, isSettled else { continue }
      if disagreement == nil { return try checkAgreement() }
      peer?.keepPeered(self)
    }
    if let disagreement { throw cluster.violation(disagreement) }
    throw cluster.violation("not settled two minutes after all faults were healed: \(cluster.summary)")
  }

  private final class Marker { var index: LogIndex? }

  /// The servers in the leader's configuration.
  var members: [Server] {
    guard let leader = cluster.leaders.first, let core = leader.replica?.core else { return [] }
    let ids = core.membership.latest.servers.map(\.id)
    return cluster.servers.filter { ids.contains($0.id) }
  }

  /// All servers are up to date, all blocking queries have returned their changes, and expired sessions are gone.
  private var isSettled: Bool {
    guard let leader = cluster.leaders.first, leader.machine.leadership.isLeading else { return false }
    let state = leader.machine.store.current
    return state.sessions().value.isEmpty && watchers.allSatisfy { $0.hasSeen(state) }
      && members.allSatisfy { $0.machine.lastIndex == leader.replica?.core.log.lastIndex }
  }

  private var disagreement: String? {
    if let server = cluster.running.first(where: { $0.proposalsWithoutResult != 0 }) {
      return "a proposal at \(server.id) never gets its result"
    }
    guard let state = cluster.leaders.first?.machine.store.current else { return nil }
    return clients.lazy.compactMap { $0.disagreement(with: state, self) }.first
  }

  private func checkAgreement() throws {
    let index = members.first?.machine.lastIndex ?? 0
    let expected = oversight.state(at: index)
    for server in members where server.machine.store.current.bytes != expected {
      throw cluster.violation("the state of \(server.id) at \(index) differs from that of the committed commands")
    }
    let entry = members.first?.machine.store.current.kvEntry(LockBook.lock).value
    if let entry, !entry.value.session.isEmpty { throw cluster.violation("the lock outlived its session") }
  }

  func checkClients() throws {
    guard let state = members.first?.machine.store.current else { return }
    let restorations = effectiveRestorations
    for register in registers.registers {
      let last = state.kvEntry(register.key).value.map { RegisterClient.number($0.value) } ?? 0
      let now = clock.now
      let final = RegisterOperation(client: -1, kind: .read, invoked: now, returned: now, result: last)
      let history = register.operations + restorations.map { $0.write(of: register.key) } + [final]
      guard LinearizabilityChecker.isLinearizable(history) else {
        let told = history.sorted { $0.invoked < $1.invoked }.map(\.description).joined(separator: "\n")
        throw cluster.violation("the history of \(register.key) is not linearizable:\n\(told)")
      }
    }
    let counter = state.kvEntry(LockBook.counter).value.map { RegisterClient.number($0.value) } ?? 0
    let eras = [LockBook.Era()] + restorations.map(\.era)
    if let contradiction = locks.contradiction(counter: counter, eras: eras) { throw cluster.violation(contradiction) }
  }
}
