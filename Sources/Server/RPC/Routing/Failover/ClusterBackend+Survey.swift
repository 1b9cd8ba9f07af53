import Model
package import NIOCore
package import ProconsulKernel
import ProconsulOperator
import ProconsulRPCFraming
import Synchronization

extension ClusterBackend: ServerSurvey {
  package var connectionCount: Int { client.settings.opened.value.load(ordering: .sequentiallyConsistent) }

  /// Call it on `loop`.
  package func survey(on loop: any EventLoop, _ completion: @escaping @Sendable (ClusterIdentity?) -> Void) {
    SurveyRound(self, on: loop, completion).start()
  }
}

/// Queries the agent's current server, then the next server if that fails, and all others if it is slow. Each query may
/// cost a TLS handshake.
private final class SurveyRound {
  private let backend: ClusterBackend
  private let loop: any EventLoop
  private var completion: (@Sendable (ClusterIdentity?) -> Void)?
  private var unasked: ArraySlice<String>
  private var pending = 0
  /// The server that responded, if it has a leader.
  private var current: String?

  init(_ backend: ClusterBackend, on loop: any EventLoop, _ completion: @escaping @Sendable (ClusterIdentity?) -> Void)
  {
    self.backend = backend
    self.loop = loop
    self.completion = completion
    unasked = backend.servers.addresses[...]
  }

  func start() {
    askNext()
    loop.assumeIsolated().scheduleTask(in: .nanoseconds(backend.monitor.timeout.nanoseconds / 4)) { [weak self] in
      while let self, completion != nil, !unasked.isEmpty { askNext() }
    }
  }

  private func askNext() {
    guard let address = unasked.popFirst() else {
      if pending == 0 { completion.take()?(nil) }
      return
    }
    pending += 1
    let round = NIOLoopBound(self, eventLoop: loop)
    backend.monitor.ask("Status.RaftStats", at: address, on: loop) { round.value.take($0, from: address) }
  }

  private func take(_ result: Result<ByteBuffer, RPCError>, from address: String) {
    pending -= 1
    let stats = try? RaftStats(decoding: result.get())
    // A server that has never caught up with a leader answers no read.
    guard let stats, stats.clusterID != ClusterIdentity.unread, let lastContact = GoDuration(stats.lastContact) else {
      if case .failure(.timeout) = result, let current, address == backend.servers.first {
        backend.monitor.perform([.leave(address, .silent, to: current)], in: "", on: loop)
      }
      // A server that rejects the call, for example because of a rate limit, is still reachable.
      if case .failure(.remote(let error)) = result, error.meaning != .shuttingDown {
        completion.take()?(ClusterIdentity(id: "", isAccepted: false))
      }
      if completion != nil { askNext() }
      return
    }
    if lastContact.duration <= LeaderSilence.limit { current = address }
    completion.take()?(ClusterIdentity(id: stats.clusterID, isAccepted: stats.isClusterAccepted))
  }
}
