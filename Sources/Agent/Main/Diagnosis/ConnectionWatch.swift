import ProconsulKernel
import ProconsulServer

/// Finds the client agents that have had no connection to this server for a long time, among those that do not answer
/// roll calls. A pure core.
struct ConnectionWatch {
  private struct Client {
    var lastSeen: Duration
    var hasConnected = false
  }

  private var clients: [String: Client] = [:]

  /// - Parameters:
  ///   - members: the live client agents that do not answer roll calls.
  ///   - connected: the IP addresses with an open connection.
  ///   - size: the number of agents in the datacenter. The more there are, the less often each calls a server.
  /// - Returns: the absent members, and whether each has ever connected from its own address. One that has not may be
  ///   behind NAT.
  mutating func absent(among members: [ClusterMember], connected: Set<String>, size: Int, now: Duration)
    -> [(member: ClusterMember, hasConnected: Bool)]
  {
    let former = clients
    clients = [:]
    return members.compactMap { member in
      var client = former[member.label] ?? Client(lastSeen: now)
      if connected.contains(member.address) { client = Client(lastSeen: now, hasConnected: true) }
      clients[member.label] = client
      // Proconsul probes its server all the time. An idle agent of Consul may call only every three minutes.
      let isConsul = ServerSoftware(build: member.tags["build"] ?? "")?.own == nil
      let patience = Duration.seconds(isConsul ? 200 + size / 32 : 15 + size / 100)
      return now - client.lastSeen > patience ? (member, client.hasConnected) : nil
    }
  }
}
