import Basics
import Model
import ProconsulBaseSubjects
import ProconsulGossip
import ProconsulKernel
import ProconsulOperator
import ProconsulRPC
import ProconsulServer
import ProconsulStore
import Synchronization

// What an agent observes about agents that cannot answer a roll call: those outside its gossip pools, and those that
// run Consul or an earlier release.

extension Agent {
  /// The addresses whose handshakes or gossip keep failing.
  func refusedCallers() async -> [AgentProblem] {
    var otherKeys = await pools.lan?.peersWithOtherKeys() ?? []
    if !otherKeys.isEmpty {
      // Joins are retried slowly, so a repaired agent would otherwise be reported for another minute.
      let joined = Set(liveMembers.map(\.address))
      otherKeys.removeAll { $0.silence > .seconds(5) && joined.contains($0.address) }
    }
    let handshakes = cluster.listener?.refusedCallers ?? []
    return handshakes.map { AgentProblem($0.reason, agent: $0.address) }
      + otherKeys.map { AgentProblem(.gossipKey, agent: $0.address, detail: $0.reason.description) }
  }

  private var liveMembers: [ClusterMember] {
    let partitions = server?.store.current.tables.partitions.dropFirst() ?? []
    return (members.members() + partitions.flatMap { members.members(ofPartition: $0) }).filter { $0.status == .alive }
  }

  /// On a server, keeps the observations on the board up to date, until the task is cancelled.
  func watchCallers() async {
    guard let server, let listener = cluster.listener else { return }
    let start = ContinuousClock.now
    var watch = ConnectionWatch()
    var observed = CallerObservations()
    var nextSearch = start
    while (try? await Task.sleep(for: .seconds(2))) != nil {
      observed.refused = await refusedCallers()
      if nextSearch <= .now {
        let size = members.datacenterSize
        nextSearch = .now + .milliseconds(5 * size)
        let absent = watch.absent(
          among: liveMembers.filter { $0.isClient && !$0.answersRollCalls }, connected: listener.connectedAddresses,
          size: size, now: .now - start)
        let state = server.store.current
        observed.absent = absent.map(\.member.label)
        observed.lost = absent.filter { member, hasConnected in
          // The leader registers a new member without the addresses that the member's own agent adds.
          let node = state.in(Scope(partition: member.tags["ap"] ?? "")).node(named: member.name)?.value
          return hasConnected || node?.taggedAddresses.isEmpty == true
        }.map(\.member.label)
      }
      findings.callers.withLock { [observed] in $0 = observed }
    }
  }
}
