import ProconsulTelemetry
import Synchronization

// Requests from other servers.

extension RaftNode {
  func receive(
    _ request: RaftRequest, from: RaftHeader, content: (any SnapshotContent)?,
    reply: @escaping @Sendable (RaftResponse) -> Void
  ) {
    let duration = RaftMetrics.handling(request)
    let start = MetricClock.now
    let token = replies.withLock { replies in
      replies.next += 1
      replies.waiting[replies.next] = {
        reply($0)
        duration?.record(since: start)
      }
      return replies.next
    }
    if !submit(.request(request, from: from, token: token, content: content)) {
      _ = replies.withLock { $0.waiting.removeValue(forKey: token) }
    }
  }

  func connectionLost(_ server: ServerID) { _ = submit(.connectionLost(server)) }

  func isMember(_ server: ServerID) -> Bool {
    let servers = configuration.servers
    return servers.servers.isEmpty || servers.server(server) != nil
  }
}

/// A weak reference for the transport, which the node itself retains.
final class Receiver: RaftReceiver {
  private let node: Mutex<Weak>

  private struct Weak { weak var node: RaftNode? }

  init(node: RaftNode) { self.node = Mutex(Weak(node: node)) }

  func receive(
    _ request: RaftRequest, from: RaftHeader, content: (any SnapshotContent)?,
    reply: @escaping @Sendable (RaftResponse) -> Void
  ) {
    node.withLock { $0.node }?.receive(request, from: from, content: content, reply: reply)
  }

  func connectionLost(_ server: ServerID) { node.withLock { $0.node }?.connectionLost(server) }

  func isMember(_ server: ServerID) -> Bool { node.withLock { $0.node }?.isMember(server) ?? true }
}

extension RequestContext {
  var lane: RaftLane {
    switch self {
    case .heartbeat: .heartbeat
    case .append, .snapshot: .append
    case .vote, .preVote, .timeoutNow: .vote
    case .survey, .fetch: .repair
    }
  }
}
