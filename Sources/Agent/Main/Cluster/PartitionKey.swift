import Basics
import Logging
import Model
import NIOCore
import NIOPosix
import ProconsulAgentConfiguration
import ProconsulGossip
import ProconsulKernel
import ProconsulRPC
import ProconsulServer
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// The gossip key of a client agent in a non-default partition. The servers give it only to a token that is allowed to
/// register the agent's node in that partition, so naming a partition is not enough to join it.
final class PartitionKey: Sendable {
  /// The pause between attempts to get the key while gossip knows no live server.
  private static let retryPause = Duration.seconds(5)

  private let configuration: RuntimeConfiguration
  private let path: String?
  private let servers: ClusterBackend
  private let members: MemberTable
  private let credentials: AgentCredentials
  private let loop: any EventLoop
  private let known = Mutex<[UInt8]?>(nil)

  /// Returns nil in the default partition.
  init?(
    _ configuration: RuntimeConfiguration, dataDirectory: String?, servers: ClusterBackend, members: MemberTable,
    credentials: AgentCredentials, on loop: any EventLoop
  ) {
    if configuration.scope.isDefault { return nil }
    self.configuration = configuration
    path = dataDirectory.map { "\($0)/serf/partition-\(configuration.scope.partition).key" }
    self.servers = servers
    self.members = members
    self.credentials = credentials
    self.loop = loop
  }

  /// The key from the last run, or else a key that no other agent has. A damaged file is not an error, because the
  /// servers have the key.
  func initial() -> [UInt8] {
    guard let key = stored() else { return (0..<32).map { _ in UInt8.random(in: 0...255) } }
    known.withLock { $0 = key }
    return key
  }

  private func stored() -> [UInt8]? {
    guard let path else { return nil }
    var reason = "it is not a key of 32 bytes in base64"
    do {
      guard let text = try SmallFile.read(path) else { return nil }
      if let key = Self.decode(text) { return key }
    } catch {
      reason = "\(error)"
    }
    LogOutput.logger("agent").warning(
      "ignoring a damaged file; the agent joins its partition once a server has sent it the gossip key",
      metadata: ["file": "\(path)", "reason": "\(reason)"])
    return nil
  }

  static func decode(_ text: String) -> [UInt8]? {
    (try? Base64.decode(text).get()).flatMap { $0.count == 32 ? $0 : nil }
  }

  static func decodeAll(_ keys: Secret) -> [[UInt8]] {
    keys.revealed.split(separator: ",").compactMap { decode(String($0)) }
  }

  /// Applies each step of a key rotation, until the task is cancelled.
  func follow(_ pool: GossipPool) async {
    let query = RepeatedQuery(
      PartitionGossipKey(node: configuration.nodeName), in: configuration.scope, backend: servers, on: loop,
      backoff: Backoff(from: .seconds(1), upTo: .seconds(3)), token: { [credentials] in credentials.agent }
    ) { [self] answer, done in
      Task { done(await take(answer.value, for: pool)) }
    }
    query.start()
    defer { query.cancel() }
    // An agent that was cut off during a rotation sees all servers as failed.
    while (try? await Task.sleep(for: Self.retryPause)) != nil {
      guard !members.servers.contains(where: { $0.status == .alive }) else { continue }
      let addresses = members.servers.compactMap { members.member(named: $0.name) }.map {
        HostAndPort.join($0.address, $0.port)
      }
      if !addresses.isEmpty, await refresh(pool, from: addresses) == nil {
        _ = await pool.join(addresses, ignoresOldEvents: true)
      }
    }
  }

  /// - Returns: false if there is no key.
  private func take(_ answer: Secret, for pool: GossipPool) async -> Bool {
    let keys = Self.decodeAll(answer)
    guard let primary = keys.first, let keyring = try? GossipKeyring(keys: keys) else { return false }
    pool.setKeyring(keyring)
    if known.withLock({ exchange(&$0, with: primary) }) != primary { await keep(primary) }
    return true
  }

  /// Installs the current key in the pool. The key changes with a rotation, or if the partition was deleted and created
  /// again.
  ///
  /// - Parameter addresses: the join addresses. Until gossip knows a server, they are queried at this agent's
  ///   `ports.server`.
  /// - Returns: the reason why the agent has no key; nil if it has one.
  func refresh(_ pool: GossipPool, from addresses: [String]) async -> String? {
    await refresh(pool, fromServers: ClusterConnections.serverAddresses(addresses, configuration))
  }

  /// - Parameter addresses: the RPC addresses of the servers.
  func refresh(_ pool: GossipPool, fromServers addresses: [String]) async -> String? {
    if !members.servers.contains(where: { $0.status == .alive }) { servers.servers.update(addresses) }
    let partition = configuration.scope.partition.goQuoted
    do {
      guard await take(try await fetch(), for: pool) else {
        return "partition \(partition) does not exist or has no gossip, or the agent's token has no permission in it"
      }
      return nil
    } catch {
      return known.withLock { $0 } == nil
        ? "cannot get the gossip key for partition \(partition) from the servers: \(error)" : nil
    }
  }

  private func keep(_ key: [UInt8]) async {
    guard let path else { return }
    do {
      try await NIOThreadPool.singleton.runIfActive { try SmallFile.replace(path, with: Base64.encode(key)) }
    } catch {
      LogOutput.logger("agent.gossip").warning(
        "cannot store the gossip key of the partition, so the agent needs a reachable server at its next start",
        metadata: ["error": "\(error)"])
    }
  }

  private func fetch() async throws -> Secret {
    var options = ProconsulKernel.QueryOptions(in: configuration.scope)
    options.token = credentials.agent
    let answer = loop.makePromise(of: Secret.self)
    servers.query(PartitionGossipKey(node: configuration.nodeName), options, on: loop) {
      answer.completeWith($0.map(\.value).mapError { $0 })
    }
    return try await answer.futureResult.get()
  }
}
