import ProconsulTelemetry
import Logging
import ProconsulAgentConfiguration
import NIOCore
import NIOPosix
import ProconsulGossip
import ProconsulKernel
import Model
import ProconsulServer
import ProconsulRPC
import ProconsulSubjects
import Synchronization

/// The gossip key of a client agent in a partition other than the default. The servers give it only to a token that may
/// register the agent's node there, so naming a partition is not enough to join it.
final class PartitionKey: Sendable {
  private let configuration: RuntimeConfiguration
  private let path: String?
  private let servers: ClusterBackend
  private let members: MemberTable
  private let credentials: AgentCredentials
  private let loop: any EventLoop
  private let known = Mutex<[UInt8]?>(nil)

  /// Nil in the default partition.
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

  /// The key of the last run, or else one that nobody shares. A damaged file is no error, since the servers have the key.
  func initial() -> [UInt8] {
    guard let path, let text = try? SmallFile.read(path), let key = Self.decode(text) else {
      return (0..<32).map { _ in UInt8.random(in: 0...255) }
    }
    known.withLock { $0 = key }
    return key
  }

  static func decode(_ text: String) -> [UInt8]? {
    (try? Model.Base64.decode(text).get()).flatMap { $0.count == 32 ? $0 : nil }
  }

  /// Gives the pool the current key, which differs if the partition was deleted and created again.
  ///
  /// - Parameter addresses: those to join. Until gossip knows a server, they are asked at this agent's `ports.server`.
  /// - Returns: why the agent has no key; nil if it has one.
  func refresh(_ pool: GossipPool, from addresses: [String]) async -> String? {
    if !members.servers.contains(where: { $0.status == .alive }) {
      servers.servers.update(ClusterConnections.serverAddresses(addresses, configuration))
    }
    let partition = configuration.scope.partition.goQuoted
    do {
      guard let key = Self.decode(try await fetch().revealed) else {
        return "partition \(partition) does not exist or has no gossip, or the agent's token has no permission in it"
      }
      pool.setKeyring(try GossipKeyring(keys: [key]))
      if known.withLock({ exchange(&$0, with: key) }) != key { await keep(key) }
      return nil
    } catch {
      return known.withLock { $0 } == nil ? "the servers gave no gossip key for partition \(partition): \(error)" : nil
    }
  }

  private func keep(_ key: [UInt8]) async {
    guard let path else { return }
    do {
      try await NIOThreadPool.singleton.runIfActive { try SmallFile.replace(path, with: Model.Base64.encode(key)) }
    } catch {
      LogOutput.logger("agent.gossip").warning(
        "cannot store the gossip key of the partition, so the next start needs a server",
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
