/// The releases that the agents run, as far as a server knows them from gossip. Failed agents count, since they may return.
package struct AgentReleases: Sendable {
  package typealias Agent = (name: String, build: String, isAlive: Bool)
  package typealias Agents = @Sendable () -> [Agent]

  private let local: Agents
  private let remote: Agents

  /// - Parameters:
  ///   - local: the agents of this datacenter, in all partitions.
  ///   - remote: the servers of the other datacenters.
  package init(local: @escaping Agents, remote: @escaping Agents) {
    self.local = local
    self.remote = remote
  }

  package var failedAgentCount: Int { local().count { !$0.isAlive } }

  package func agents(lacking feature: LogFeature) -> [String] { Self.names(in: local(), lacking: feature) }
  package func remoteServers(lacking feature: LogFeature) -> [String] { Self.names(in: remote(), lacking: feature) }

  private static func names(in agents: [Agent], lacking feature: LogFeature) -> [String] {
    let outdated = Set(agents.map(\.build)).filter { ServerSoftware(build: $0).map(feature.isKnown) != true }
    return agents.filter { outdated.contains($0.build) }.map(\.name)
  }

  /// The first few names, and the number of the others.
  package static func abridged(_ names: [String]) -> [String] {
    names.count > 6 ? names.prefix(5) + ["\(names.count - 5) more"] : names
  }
}
