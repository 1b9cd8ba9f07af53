import NIOCore
import NIOPosix

/// An agent's event loops. They are separate, so that client load cannot make the agent look dead to the cluster.
struct EventLoops: Sendable {
  /// HTTP, DNS, proxies and checks.
  let clients = MultiThreadedEventLoopGroup(numberOfThreads: System.coreCount)
  /// Gossip, and Raft's connections to other servers.
  let cluster = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  /// Connections from other agents; nil on client agents.
  let serverPort: MultiThreadedEventLoopGroup?

  init(isServer: Bool) { serverPort = isServer ? MultiThreadedEventLoopGroup(numberOfThreads: System.coreCount) : nil }

  private var groups: [MultiThreadedEventLoopGroup] { [serverPort, cluster, clients].compactMap(\.self) }

  /// Returns once every loop has run a task.
  func turn() async {
    for loop in groups.flatMap({ $0.makeIterator() }) { try? await loop.submit {}.get() }
  }

  func shutDown() async {
    for group in groups { try? await group.shutdownGracefully() }
  }
}
