import NIOCore
import NIOPosix
import ProconsulSystem

/// An agent's event loops. They are separate, so that client load cannot make the agent look dead to the cluster.
struct EventLoops: Sendable {
  /// HTTP, DNS, proxies and checks.
  let clients = MultiThreadedEventLoopGroup(numberOfThreads: HostMachine.usableProcessors)
  let gossip = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  /// Raft's connections to other servers. With thousands of members, a step of gossip can take longer than a leader's lease.
  let cluster: MultiThreadedEventLoopGroup
  /// Connections from other agents; nil on client agents.
  let serverPort: MultiThreadedEventLoopGroup?
  /// Those among them that come from the servers of this datacenter, of which there are few.
  let peers: MultiThreadedEventLoopGroup?
  /// The streams of cluster peerings; nil on client agents.
  let peering: MultiThreadedEventLoopGroup?
  private let groups: [MultiThreadedEventLoopGroup]

  init(isServer: Bool) {
    func group(threads: Int) -> MultiThreadedEventLoopGroup? {
      isServer ? MultiThreadedEventLoopGroup(numberOfThreads: threads) : nil
    }
    let raft = group(threads: 1)
    cluster = raft ?? gossip
    serverPort = group(threads: HostMachine.usableProcessors)
    peers = group(threads: min(HostMachine.usableProcessors, 4))
    peering = group(threads: 1)
    groups = [peering, serverPort, peers, raft, gossip, clients].compactMap(\.self)
  }

  /// Returns once every loop has run a task.
  func turn() async {
    for loop in groups.flatMap({ $0.makeIterator() }) { try? await loop.submit {}.get() }
  }

  func shutDown() async {
    for group in groups { try? await group.shutdownGracefully() }
  }
}
