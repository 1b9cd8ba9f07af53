import Basics
import Model

@testable import ProconsulRPC
@testable import ProconsulRaft
@testable import ProconsulSimulation

/// A client agent that reaches every server, and chooses among them as real ones do.
final class RoamingAgent {
  var choice = ServerChoice()
  /// The name of the server that its calls go to.
  var server = "s0"
  /// Since when each server has been of use, and since when the agent's own has been of none.
  var usefulSince: [String: UInt64] = [:]
  var strandedSince: UInt64?
  var moves = 0
}

// What servers say about the leader, and what client agents make of it.
extension DatacenterSimulation {
  /// Real nanoseconds for a time on the slowest clock.
  private func realTime(_ duration: Duration) -> UInt64 { duration.clampedNanoseconds * 10 / 9 + 1_000_000 }

  func checkFreshness(_ server: Server) {
    guard let replica = server.replica else { return }
    let lease = realTime(server.settings.leaderLeaseTimeout)
    if answersAsLeader(server), let succession = oversight.succession(of: server.machine.leaderTerm),
      clock.now > succession + lease
    {
      report("\(server.id) answers as leader \((clock.now - succession) / 1_000_000) ms after another took over")
    }
    guard !replica.core.isOnlyVoter else { return }
    let contact = server.leaderContact(now: cluster.now)
    let age = plan.lie == .frozenContact ? replica.status(isShutDown: false).lastContact : contact.age
    // A leader's own lease counts as contact, and it gives a new voter one lease to answer.
    let silence = cluster.now.since(server.heardAt)
    if let age, silence > realTime(age) + 2 * lease, replica.core.membership.isCommitted {
      report("\(server.id) reports a last contact of \(age) after \(silence / 1_000_000) ms of silence")
    }
  }

  /// One round of the agent's probes. It has to leave a server that is of no use while another one is.
  func probeServers() {
    guard !isLoadOver else { return }
    checkRoaming()
    perform(roamer.choice.beginRound(inUse: [roamer.server]))
    later(ServerChoice.probeInterval.clampedNanoseconds) { [self] in probeServers() }
  }

  private func condition(of server: Server) -> ServerChoice.Condition {
    guard server.isRunning, server.pausedUntil <= cluster.now else { return .silent }
    return ServerChoice.Condition(lastContact: server.leaderContact(now: cluster.now).age)
  }

  private func perform(_ actions: [ServerChoice.Action]) {
    for action in actions {
      switch action {
      case .probe(let name):
        guard let server = cluster.servers.first(where: { $0.name == name }) else { continue }
        let condition = condition(of: server)
        let isSilent = server.isRunning && condition == .silent
        later(isSilent ? ServerChoice.probeTimeout.clampedNanoseconds : 1_000_000) { [self] in
          perform(roamer.choice.found(condition, at: name, candidates: cluster.servers.map(\.name)))
        }
      case .leave(let name, _, let better):
        guard plan.lie != .loyalAgents, roamer.server == name else { continue }
        roamer.server = better
        roamer.strandedSince = nil
        roamer.moves += 1
      }
    }
  }

  private func checkRoaming() {
    for server in cluster.servers {
      let isUseful = condition(of: server) == .current
      roamer.usefulSince[server.name] = isUseful ? roamer.usefulSince[server.name] ?? clock.now : nil
    }
    roamer.strandedSince = roamer.usefulSince[roamer.server] == nil ? roamer.strandedSince ?? clock.now : nil
    guard let stranded = roamer.strandedSince, let useful = roamer.usefulSince.values.min() else { return }
    if clock.now - max(stranded, useful) >= 2_000_000_000 {
      report("an agent stays with \(roamer.server), which has been of no use for 2 s while another server was")
    }
  }
}
