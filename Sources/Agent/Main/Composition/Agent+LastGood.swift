import Basics
import Model
import NIOCore
import ProconsulAgentConfiguration
import ProconsulGossip
import ProconsulKernel
import ProconsulLastGood
import ProconsulLocalAgent
import ProconsulRPC
import ProconsulServer
import ProconsulTelemetry
import Synchronization

extension AnswerKeeper {
  /// Nil on servers, and if the agent keeps no answers; it then removes those of an earlier process.
  static func make(
    _ configuration: RuntimeConfiguration, dataDirectory: String?, servers: any Backend, on loop: any EventLoop
  ) -> AnswerKeeper? {
    let options = configuration.lastGoodAnswers
    let acl = configuration.acl
    let path = dataDirectory.map { $0 + "/last-good-answers" }
    var settings = LastGoodSettings()
    settings.ageMax = options.ageMax
    settings.sizeMax = options.sizeMax
    settings.services = options.services
    settings.partition = configuration.scope
    settings.downPolicy = acl.enabled ? DownPolicy(rawValue: acl.downPolicy) ?? .extendCache : nil
    settings.scope = "\(configuration.datacenter) \(acl.enabled ? acl.defaultPolicy : "open") \(acl.downPolicy)"
    let isEnabled = options.enabled && !configuration.isServer && settings.downPolicy != .deny
    if isEnabled, options.persists { settings.path = path } else if let path { SmallFile.remove(path) }
    guard isEnabled else { return nil }
    return AnswerKeeper(settings, servers: servers, on: loop, logger: LogOutput.logger("agent.last_good"))
  }
}

extension Agent {
  func startKeepingAnswers() {
    guard let lastGood else { return }
    var environment = KeeperEnvironment()
    environment.firstHand = { [local, members] in FirstHand(local, members) }
    environment.nodeCount = { [members] in members.count }
    environment.tokens = { [credentials] in [credentials.dns, credentials.user] }
    environment.serverAddresses = { [members] in
      members.servers.filter { $0.status != .left }.compactMap { members.member(named: $0.name) }
        .map { HostAndPort.join($0.address, $0.port) }.sorted()
    }
    environment.findServers = { [search = ServerSearch(members: members, pools: pools)] in search.join($0) }
    environment.reportStreams = { [views = cluster.views] in views?.reportCurrentViews() }
    environment.serversReturned = { [weak cache] in cache?.resume() }
    cluster.views?.observe { [weak lastGood] query, options, answer in
      lastGood?.record(.success(answer), of: query, options)
    }
    lastGood.start(environment)
  }

  /// Whether this is a client agent whose servers are away.
  var isCutOff: Bool { lastGood.map { $0.isOutage && $0.knowsServers } ?? false }
}

extension FirstHand {
  fileprivate init(_ local: LocalAgent, _ table: MemberTable) {
    self.init()
    nodeName = local.nodeName
    partition = local.scope.partitionOrEmpty
    for agent in local.inAllNamespaces {
      serviceIDs[agent.scope] = Set(agent.services().map(\.id.folded))
      checks += agent.checks()
    }
    for member in table.members() {
      members[member.name.folded] = member.status == .alive || members[member.name.folded] == true
    }
  }
}

/// Joins the last known servers while gossip has none as alive. By itself, gossip tries a failed member only every 30 seconds,
/// and forgets it in a restart.
private final class ServerSearch: Sendable {
  /// So many agents of the cluster try in each round. A join exchanges the whole list of members, and gossip tells the others.
  private static let agentsPerRound = 8

  private let members: MemberTable
  private let pools: GossipPools
  private let joining = Mutex<Set<String>>([])

  init(members: MemberTable, pools: GossipPools) {
    self.members = members
    self.pools = pools
  }

  func join(_ addresses: [String]) {
    guard let pool = pools.lan, !members.servers.contains(where: { $0.status == .alive }),
      Int.random(in: 0..<max(members.count, 1)) < Self.agentsPerRound
    else { return }
    for address in addresses where joining.withLock({ $0.insert(address).inserted }) {
      Task {
        _ = await pool.join([address])
        joining.withLock { _ = $0.remove(address) }
      }
    }
  }
}
