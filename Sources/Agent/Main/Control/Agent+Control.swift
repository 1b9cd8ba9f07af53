import ProconsulGossip
package import Model
package import NIOCore
import ProconsulAgentConfiguration
package import ProconsulHTTPAPI
import ProconsulLocalAgent
import ProconsulServer
import ProconsulTelemetry
import Synchronization
import TransportSecurity

extension Agent: AgentControl {
  package var nodeName: String { configuration.nodeName }
  package var isServer: Bool { server != nil }

  package var version: AgentVersion {
    var version = AgentVersion()
    version.sha = Commit.revision
    version.buildDate = Commit.date
    version.human = Release.version
    return version
  }

  /// This agent as a member of the LAN pool.
  var ownMember: ClusterMember {
    ClusterMember(configuration, nodeID: nodeID, usesTLS: security.usesTLSForRPC)
  }

  package func members(wan: Bool, in partition: Scope) -> [AgentMember]? {
    if wan, !isServer { return nil }
    let all: [ClusterMember]
    if wan || partition == configuration.scope {
      all = members.members(of: wan ? .wan : .lan)
    } else {
      all = pools.partitions[partition]?.members.map(ClusterMember.init) ?? []
    }
    // The agent itself comes first.
    let own = wan ? "\(nodeName).\(configuration.datacenter)" : nodeName
    return (all.filter { $0.name == own } + all.filter { $0.name != own }).map { AgentMember($0) }
  }

  package func join(_ address: String, wan: Bool, on loop: any EventLoop) -> EventLoopFuture<Void> {
    loop.makeFutureWithTask { [pools] in try await pools.join(address, wan: wan) }
  }

  package func forceLeave(_ node: String, in partition: Scope, wan: Bool, prune: Bool, on loop: any EventLoop)
    -> EventLoopFuture<Void>
  {
    do throws(AgentError) {
      try pools.forceLeave(node, in: partition, wan: wan, prune: prune)
      return loop.makeSucceededVoidFuture()
    } catch {
      return loop.makeFailedFuture(error)
    }
  }

  package func leave(on loop: any EventLoop) -> EventLoopFuture<Void> {
    let promise = loop.makePromise(of: Void.self)
    let isWaiting = state.withLock { state in
      state.leaveWaiters?.append(promise)
      return state.leaveWaiters != nil
    }
    if isWaiting { exitContinuation.yield(.leave) } else { promise.succeed() }
    return promise.futureResult
  }

  package func reload(on loop: any EventLoop) -> EventLoopFuture<Void> {
    loop.makeFutureWithTask { try await self.reloadConfiguration() }
  }

  package func setToken(_ kind: AgentTokenKind, _ token: String, on loop: any EventLoop) -> EventLoopFuture<Void> {
    let tokens = state.withLock { state in
      state.configuration.acl.tokens[kind] = token
      tokenStore.complete(&state.configuration.acl.tokens)
      return state.configuration.acl.tokens
    }
    useTokens(tokens)
    do throws(AgentError) {
      try tokenStore.keep(kind, token)
      return loop.makeSucceededVoidFuture()
    } catch {
      return loop.makeFailedFuture(error)
    }
  }

  /// Passes the agent's tokens to the components that use them.
  func useTokens(_ tokens: RuntimeConfiguration.ACL.Tokens) {
    credentials.set(tokens)
    access?.setRecoveryToken(Secret(tokens.agentRecovery))
    server?.setReplicationToken(Secret(tokens.replication))
    local.setTokens(.init(configuration))
  }

  package func monitor(
    level: String, json: Bool, _ receive: @escaping @Sendable (String) -> Void
  ) -> any LogSubscription {
    let sink = MonitorSink(level: LogLevel(level) ?? .info, json: json, receive)
    LogOutput.shared.add(sink)
    return sink
  }
}

/// Streams log lines to a client of `consul monitor`.
private final class MonitorSink: LogSink, LogSubscription {
  let level: LogLevel
  private let json: Bool
  private let receive: @Sendable (String) -> Void

  init(level: LogLevel, json: Bool, _ receive: @escaping @Sendable (String) -> Void) {
    self.level = level
    self.json = json
    self.receive = receive
  }

  func write(_ record: LogRecord) { receive(json ? record.json : record.line) }
  func cancel() { LogOutput.shared.remove(self) }
}

extension AgentMember {
  /// Converts a member to its API form, with Serf's protocol versions.
  init(_ member: ClusterMember) {
    self.init()
    name = member.name
    address = member.address
    port = member.port
    // The tags of `ClusterClaim` are left out, so that scripts which parse `members -detailed` see Consul's list.
    tags = StringMap(member.tags.filter { !$0.key.hasPrefix("cluster") }.map { (key: $0.key, value: $0.value) })
    status =
      switch member.status {
      case .none: 0
      case .alive: 1
      case .leaving: 2
      case .left: 3
      case .failed: 4
      }
    protocolMin = member.protocolMinimum
    protocolMax = member.protocolMaximum
    protocolCurrent = member.protocolCurrent
    delegateMin = 2
    delegateMax = 5
    delegateCurrent = 4
  }
}
