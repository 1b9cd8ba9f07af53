import Model
import NIOCore
import ProconsulGossip
import ProconsulKernel
import ProconsulOperator
import ProconsulRPC
import ProconsulRPCFraming
import ProconsulServer

// The asking side of the roll call. It uses gossip, which still reaches agents that cannot call a server, and which
// identifies them by name, whatever address they connect from.

extension GossipPools {
  /// Up to this size of a datacenter, all agents try new connections and respond. In a larger one, about this many
  /// try, and only agents with a problem respond.
  static let rollCallSample = 32

  /// The problems of the other agents in this agent's pools.
  func rollCall() async -> [AgentProblem] {
    await withTaskGroup { group in
      for pool in [lan].compactMap(\.self) + partitions.all { group.addTask { await self.rollCall(in: pool) } }
      return await group.reduce(into: []) { $0 += $1 }
    }
  }

  private func rollCall(in pool: GossipPool) async -> [AgentProblem] {
    // Servers respond only in the default partition's pool, which is the one without a label.
    let others = pool.members.map { ClusterMember($0) }.filter {
      $0.status == .alive && $0.answersRollCalls && $0.name != pool.settings.name
        && ($0.isClient || pool.settings.label.isEmpty)
    }
    var awaited = Dictionary(others.map { ($0.name, $0.label) }) { first, _ in first }
    if awaited.isEmpty { return [] }
    var options = ProconsulGossip.QueryOptions()
    let spreading = pool.settings.gossipInterval.duration * (2 + 2 * String(others.count).count)
    options.timeout = GoDuration(ClusterBackend.trialTimeout + spreading)
    let (outcomes, sink) = AsyncStream.makeStream(of: QueryOutcome.self)
    let sent: Void? = try? await pool.query(AgentProblem.rollCall, payload: [], options: options) { sink.yield($0) }
    if sent == nil { return [] }
    var problems: [AgentProblem] = []
    for await outcome in outcomes {
      if outcome == .finished { break }
      guard case .answered(let name, let payload) = outcome, let label = awaited.removeValue(forKey: name) else {
        continue
      }
      let reported = (try? [AgentProblem](decoding: ByteBuffer(bytes: payload))) ?? []
      problems += reported.map { AgentProblem($0.cause, agent: label, server: $0.server, detail: $0.detail) }
      if awaited.isEmpty { break }
    }
    // A single answer can get lost, and in a large datacenter healthy agents do not answer.
    guard awaited.count == others.count, others.count > 1, members.datacenterSize <= Self.rollCallSample,
      let own = pool.members.first(where: { $0.name == pool.settings.name })
    else { return problems }
    return [AgentProblem(.noAnswers, agent: ClusterMember(own).label)]
  }
}

extension ClusterMember {
  var answersRollCalls: Bool {
    ServerSoftware(build: tags["build"] ?? "")?.isOursAndRecent ?? false
  }

  /// The member's name, with its partition unless that is the default.
  var label: String { tags["ap"].map { $0 == "default" ? name : "\($0)/\(name)" } ?? name }
}
