import Basics
import Logging
import ProconsulAgentConfiguration
import ProconsulGossip
import ProconsulRaft
import ProconsulTelemetry

/// Handles the Raft state of a Consul server that this server replaces: it moves the state aside and replicates it from the
/// remaining servers. If there are none, the state would be lost, so the server refuses to start.
struct ConsulMigration {
  let configuration: RuntimeConfiguration
  let dataDirectory: String

  /// - Throws: `AgentError.storage` if no other server can have the state. Nothing is changed then.
  func moveStateAside() throws {
    guard let state = try ForeignState.find(dataDirectory: dataDirectory) else { return }
    guard hasPeers else { throw AgentError.storage(refusal(state.path)) }
    let folder = try state.putAside()
    LogOutput.logger("agent.server").info("moved the Raft state of Consul aside", metadata: ["folder": "\(folder)"])
  }

  /// Logs at every start that the server still waits for its state.
  func warnWhileWaiting(_ storage: RaftStorage) throws {
    guard try storage.awaitsState, storage.damage.isEmpty else { return }
    var text = "this server has no state yet: it waits for the leader to replicate it and does not vote until then"
    if let folder = try ForeignState.lastPutAside(dataDirectory: dataDirectory) {
      text += """
        . If there is no leader, go back to Consul: stop this agent, move the directory raft out of the data directory, rename \
        \(folder) to raft, and start Consul. Migrate servers one at a time, and a single server with a snapshot: run \
        `consul snapshot save FILE` before and `consul snapshot restore FILE` after the migration
        """
    }
    LogOutput.logger("agent.server").warning("\(text)")
  }

  /// Whether other servers probably exist: those alive when this one last ran, or else those to join. A server that bootstraps
  /// by itself has none.
  var hasPeers: Bool {
    guard !configuration.isDevelopment else { return false }
    if !knownServers.isEmpty { return true }
    return !configuration.bootstrap && configuration.join.lan.contains { !isOwn($0) }
  }

  /// The other servers of the datacenter according to the WAN pool, where they are named `<node>.<datacenter>`.
  private var knownServers: Set<String> {
    let suffix = "." + configuration.datacenter
    let names = (try? GossipPool.namesOfNodes(inSnapshot: "\(dataDirectory)/serf/remote.snapshot")) ?? []
    return names.filter { $0.hasSuffix(suffix) && $0 != configuration.nodeName + suffix }
  }

  /// Servers often share one configuration that lists the addresses of all of them.
  private func isOwn(_ address: String) -> Bool {
    [configuration.addresses.advertiseLAN, configuration.addresses.bind].map(\.description).contains { own in
      address == own || address.hasPrefix("[\(own)]") || (!own.contains(":") && address.hasPrefix("\(own):"))
    }
  }

  private func refusal(_ path: String) -> String {
    """
    \(path) contains the state of a Consul server, and this agent knows no other server to replicate it from. If there are others, \
    add them to `retry_join`, and remove `bootstrap` or `bootstrap_expect = 1`. If not, migrate with a snapshot: start Consul on \
    this data directory again, run `consul snapshot save FILE`, stop it, move the directory raft out of the data directory, start \
    this agent, and run `consul snapshot restore FILE`
    """
  }
}
