import Basics
import Logging
import Model
package import NIOCore
import ProconsulKernel
import ProconsulRPCFraming
import ProconsulRaft
package import ProconsulServer
import Synchronization

/// Bootstraps a cluster together with the other expected servers (`bootstrap_expect`); see `BootstrapDecision`. Done as soon as
/// this server has a log, whichever server bootstrapped the cluster.
package final class ClusterBootstrap: Sendable {
  /// How often each server is asked for an existing cluster, with exponential backoff.
  private static let attempts = 6
  private static let backoff = Backoff(from: .seconds(1), upTo: .seconds(60))

  private let server: ServerNode
  private let client: RPCClient
  private let expect: Int
  private let loop: any EventLoop
  private let isAsking = Mutex(false)

  /// - Parameter expect: the expected number of servers.
  package init(_ server: ServerNode, client: RPCClient, expect: Int, on loop: any EventLoop) {
    self.server = server
    self.client = client
    self.expect = expect
    self.loop = loop
    server.members.observe { [weak self] change in
      guard case .changed(let member) = change, member.status == .alive, ServerMember(member) != nil else { return }
      self?.bootstrapIfReady()
    }
  }

  private var logger: Logger { server.settings.logger }

  package func bootstrapIfReady() {
    guard server.raft.lastIndex == 0 else { return }
    let decision = BootstrapDecision.make(
      server.members.servers, ownID: server.raftID, expect: expect, datacenter: server.datacenter)
    switch decision {
    case .wait: break
    case .conflict(let reason): logger.error("\(reason)")
    case .bootstrap(let others, let configuration):
      guard
        isAsking.withLock({ asking in
          defer { asking = true }
          return !asking
        })
      else { return }
      ask(others[...], configuration)
    }
  }

  /// Asks the servers one by one. If any belongs to a cluster, this server waits to be added to it instead.
  private func ask(_ others: ArraySlice<ServerMember>, _ configuration: RaftConfiguration, attempt: Int = 1) {
    guard let next = others.first else { return begin(configuration) }
    let argument = RPCArgument(DCSpecificRequest(), in: server.datacenter)
    _ = client.call("Status.Peers", argument, to: next.rpcAddress, on: loop) { [self] result in
      switch result.decoded(as: [String].self) {
      case .success(let peers) where peers.isEmpty: ask(others.dropFirst(), configuration)
      case .success:
        logger.info(
          "another server already belongs to a cluster, waiting to be added to it", metadata: ["server": "\(next.name)"]
        )
        end()
      case .failure(let error) where attempt >= Self.attempts:
        logger.error(
          "cannot ask a server whether it already belongs to a cluster",
          metadata: ["server": "\(next.name)", "error": "\(error)"])
        end()
      case .failure:
        let pause = TimeAmount(Self.backoff.delay(after: attempt))
        loop.scheduleTask(in: pause) { self.ask(others, configuration, attempt: attempt + 1) }
      }
    }
  }

  private func begin(_ configuration: RaftConfiguration) {
    logger.info(
      "all servers of bootstrap_expect have joined, bootstrapping the cluster",
      metadata: ["peers": "\(configuration.servers.map(\.address).joined(separator: ","))"])
    server.raft.bootstrap(configuration) { [self] result in
      if case .failure(let error) = result {
        logger.info("the cluster was bootstrapped by other servers", metadata: ["reason": "\(error)"])
      }
      end()
    }
  }

  private func end() { isAsking.withLock { $0 = false } }
}
