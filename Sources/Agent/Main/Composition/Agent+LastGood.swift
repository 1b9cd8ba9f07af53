import Basics
package import Model
import NIOCore
import ProconsulACL
import ProconsulAgentConfiguration
import ProconsulAuthorization
import ProconsulBaseSubjects
import ProconsulCA
import ProconsulGossip
package import ProconsulKernel
import ProconsulLastGood
import ProconsulLocalAgent
import ProconsulRPC
import ProconsulServer
import ProconsulTelemetry
import Synchronization

extension LastGoodSettings {
  init(_ configuration: RuntimeConfiguration, path: String?) {
    let options = configuration.lastGoodAnswers
    let acl = configuration.acl
    self.init()
    self.path = path
    ageMax = options.ageMax
    sizeMax = options.sizeMax
    persists = options.persists
    servesDefaultReads = options.servesDefaultReads
    keyPrefixes = options.keyPrefixes
    partition = configuration.scope
    services = options.services.map { text in
      let parts = text.split(separator: "/", maxSplits: 1).map(String.init)
      guard configuration.hasTenancy, parts.count == 2 else { return ServiceName(text, in: configuration.scope) }
      return ServiceName(parts[1], in: Scope(namespace: parts[0], partition: configuration.scope.partition))
    }
    downPolicy = acl.enabled ? DownPolicy(rawValue: acl.downPolicy) ?? .extendCache : nil
    scope = "\(configuration.datacenter) \(acl.enabled ? acl.defaultPolicy : "open") \(acl.downPolicy)"
    isEnabled = options.enabled && downPolicy != .deny
  }
}

extension AnswerKeeper {
  /// Returns nil on a server, after removing any answers that it kept when it was a client agent.
  static func make(
    _ configuration: RuntimeConfiguration, dataDirectory: String?, servers: ClusterBackend, on loop: any EventLoop
  ) -> AnswerKeeper? {
    let path = dataDirectory.map { $0 + "/last-good-answers" }
    guard configuration.isServer else {
      return AnswerKeeper(
        .init(configuration, path: path), servers: servers, on: loop, logger: LogOutput.logger("agent.last_good"))
    }
    if let path { SmallFile.remove(path) }
    return nil
  }
}

extension Agent: KeeperEnvironment {
  /// The number of agents in the whole cluster that try to join in each round. A join exchanges the whole member list,
  /// and gossip informs the other agents.
  private static let joinsPerRound = 8

  /// Whether this is a client agent whose servers are unreachable.
  var isCutOff: Bool { lastGood.map { $0.contact.isLost && $0.knowsServers } ?? false }

  package var nodeCount: Int { members.count }
  package var localRevision: Int { local.revision }
  package var isSynced: Bool { local.inAllNamespaces.allSatisfy(\.isSynced) }
  package var listingTokens: Set<String> { [credentials.dns, credentials.user] }
  package var registeringTokens: Set<String> { Set(local.inAllNamespaces.flatMap(\.registrations).map(\.token)) }

  package var serverAddresses: [String] {
    members.servers.filter { $0.status != .left }.compactMap { members.member(named: $0.name) }
      .map { HostAndPort.join($0.address, $0.port) }.sorted()
  }

  package var memberStates: [String: Bool] {
    Dictionary(members.members().map { ($0.name.folded, $0.status == .alive) }) { $0 || $1 }
  }

  package var registrations: LocalKnowledge {
    var knowledge = LocalKnowledge()
    knowledge.node = Row(local.catalogNode)
    for agent in local.inAllNamespaces {
      for (token, registrations) in Dictionary(grouping: agent.registrations, by: \.token) {
        let reader = knownReader(token: token, in: agent.scope)
        for service in registrations.map(\.service) {
          let names = [service.service, service.connectDestination ?? service.service]
          knowledge.add(service, isPermitted: names.allSatisfy { reader?.allows(.serviceWrite($0)) == true })
        }
      }
      for check in agent.checks() { knowledge.add(check) }
    }
    return knowledge
  }

  package func knownReader(token: String, in scope: Scope) -> Reader? {
    guard let resolver = access as? RemoteTokenResolver, !state.withLock({ $0.configuration.acl.dryRun }) else {
      return try? RequestAuthorization(token, in: scope, OpenResolver()).reader()
    }
    let isKnown = resolver.recalls(token) {
      let (query, options) = TokenRead.describing(token, in: cache.datacenter)
      let loop = group.any()
      return try? cache.lastGood(of: cache.entry(for: query, options, on: loop), on: loop)?.result.get().value
        as? TokenRead.Found
    }
    return isKnown ? try? RequestAuthorization(token, in: scope, resolver).reader() : nil
  }

  package func refreshPermissions(of token: String, _ changed: @escaping @Sendable () -> Void) {
    guard let access else { return }
    let before = try? access.authorizer(for: token).identity
    access.find(token) { if (try? access.authorizer(for: token).identity) != before { changed() } }
  }

  /// Tries to rejoin former servers. On its own, gossip retries a failed member only every 30 seconds, and forgets it
  /// after a restart.
  package func findServers(at addresses: [String]) {
    guard let pool = pools.lan, !members.servers.contains(where: { $0.status == .alive }),
      Int.random(in: 0..<max(members.count, 1)) < Self.joinsPerRound
    else { return }
    for address in addresses where serversBeingJoined.withLock({ $0.insert(address).inserted }) {
      Task {
        _ = await pool.join([address])
        serversBeingJoined.withLock { _ = $0.remove(address) }
      }
    }
  }

  package func serversReturned() { if !isSynced { local.serversAvailable() } }

  package func prepareForOutage() {
    cache.read(DatacenterList(self), DatacenterList.options, isCached: false, on: group.any()) { _ in }
    leaves.prepareForOutage()
  }
}
