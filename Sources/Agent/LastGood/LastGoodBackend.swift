import Model
import NIOCore
package import ProconsulKernel

extension AnswerKeeper {
  /// The servers, with their last good answer for the reads that may be stale.
  package var backend: any Backend { LastGoodBackend(self, serves: true) }
  /// The servers, whose answers are only kept. It is for the agent's cache, which guards its readers itself.
  package var recordingBackend: any Backend { LastGoodBackend(self, serves: false) }
}

private final class LastGoodBackend: Backend {
  private let keeper: AnswerKeeper
  private let servers: any Backend
  private let serves: Bool

  init(_ keeper: AnswerKeeper, serves: Bool) {
    self.keeper = keeper
    servers = keeper.servers
    self.serves = serves
  }

  var datacenter: String { servers.datacenter }
  var datacenters: [String] { servers.datacenters }
  var leaderAddress: String { servers.leaderAddress }
  var peerAddresses: [String] { servers.peerAddresses }
  var leaderSilence: GoDuration? { servers.leaderSilence }

  @discardableResult
  func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    guard Query.isKept else {
      return servers.query(
        query, options, on: loop, observing(completion, token: options.token, datacenter: options.datacenter))
    }
    guard serves, options.consistency == .stale || options.cache != nil else {
      return record(query, options, on: loop, completion)
    }
    return guarded(query, options, on: loop, completion)
  }

  /// Not inlined: each generic type in a function costs a lookup at its start, also on paths that do not use it.
  @inline(never)
  private func guarded<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    GuardedRead(query, options, keeper, on: loop, completion) { self.record(query, $0, on: loop, $1) }.start()
  }

  @inline(never)
  private func record<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> (any PendingQuery)? {
    servers.query(query, options, on: loop) { [keeper] result in
      if keeper.isOutage, case .success = result { keeper.serverAnswered() }
      keeper.record(result, of: query, options)
      completion(result)
    }
  }

  /// Any answer ends an outage, so that whoever has seen one gets no older answer afterwards. Any call can find that a token was
  /// deleted.
  @inline(__always)
  private func observing<Value>(
    _ completion: @escaping @Sendable (Result<Value, ServerError>) -> Void, token: String, datacenter: String
  ) -> @Sendable (Result<Value, ServerError>) -> Void {
    guard keeper.isOutage || !token.isEmpty else { return completion }
    return { [keeper] result in
      switch result {
      case .success: if keeper.isOutage { keeper.serverAnswered() }
      case .failure(.tokenNotFound): keeper.tokenNotFound(token, in: datacenter)
      case .failure: break
      }
      completion(result)
    }
  }

  func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void
  ) {
    servers.write(
      request, in: scope, datacenter: datacenter, token: token, on: loop,
      observing(completion, token: token, datacenter: datacenter))
  }

  func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) {
    servers.saveSnapshot(options, on: loop, completion)
  }

  func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    servers.restoreSnapshot(archive, datacenter: datacenter, token: token, on: loop, completion)
  }
}
