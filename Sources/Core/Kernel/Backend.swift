import Model
import NIOCore

/// # Kernel
///
/// What all subjects are made of: queries (`ReadQuery`), writes (`WriteRequest`), log commands (`LogCommand`), snapshot records
/// (`SnapshotSection`) and leader tasks (`LeaderTask`), with what they share: authorization, overload protection and the agent's
/// cache. `Backend` executes requests, whether the agent is a server or a client. This module knows no subject and no socket.

/// The consistency and blocking options of a read.
package struct QueryOptions: Sendable, Equatable {
  package enum Consistency: Sendable { case leaseBased, consistent, stale }

  package var datacenter = ""
  package var token = ""
  /// The namespace to read, or `*` for all namespaces of a partition.
  package var scope: Scope
  /// Whether a stream may serve the read. False for a token without permission in the namespace, because a stream's
  /// index would reveal when a service changes.
  package var mayStream = true
  package var consistency = Consistency.leaseBased
  /// Block until the result's index exceeds this; 0 does not block.
  package var minIndex: UInt64 = 0
  /// `ReadPosition.accessIndex` of the result that the caller holds; nil if it does not keep the result current.
  package var heldAccessIndex: UInt64?
  /// The maximum wait: 5 minutes if zero, at most 10 minutes. Jitter of up to 1/16 is added.
  package var maxTime = GoDuration.zero
  package var maxStale = GoDuration.zero
  /// The freshness required of a response from the agent's cache; nil bypasses the cache.
  package var cache: CacheFreshness?
  /// Whether a read in the default consistency mode accepts the last good answer during an outage. Stale reads always
  /// accept it.
  package var acceptsLastGood = false
  /// The reply that the caller already has, which a server need not send again. The agent's cache sets it.
  package var lastReply: LastReply?

  package init(in scope: Scope) { self.scope = scope }
}

/// What the HTTP API, DNS and the local agent need from the servers.
///
/// Completions run on `loop`. If the caller is on `loop`, a read served from memory completes before the call returns.
package protocol Backend: AnyObject, SnapshotBackend {
  /// The agent's own datacenter.
  var datacenter: String { get }
  /// All known datacenters, nearest first.
  var datacenters: [String] { get }

  @discardableResult
  func query<Query: ReadQuery>(
    _ query: Query, _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<Query.Reply>, ServerError>) -> Void
  ) -> PendingQuery?

  func write<Request: WriteRequest>(
    _ request: Request, in scope: Scope, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void)

  /// `ip:port` of the leader's RPC address, or "" when none is known.
  var leaderAddress: String { get }
  /// `ip:port` of every server in the Raft configuration.
  var peerAddresses: [String] { get }
  /// How long the server that this agent reads from has had no contact with a leader; nil up to `LeaderSilence.limit`.
  /// The agent's caches and views are stale by the same amount.
  var leaderSilence: GoDuration? { get }
}

extension Backend {
  package var leaderSilence: GoDuration? { nil }
}

package enum LeaderSilence {
  /// Leaders send their commit index every 50 to 100 ms, whatever `raft_multiplier` is.
  package static let limit = Duration.seconds(1)
}

/// A pending blocking query. The caller cancels it when its client disconnects.
package protocol PendingQuery: AnyObject, Sendable {
  func cancel()
}
