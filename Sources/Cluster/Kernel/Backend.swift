import Model
import NIOCore

/// # Kernel
///
/// What all subjects are made of: queries (`ReadQuery`), writes (`WriteRequest`), log commands (`LogCommand`), snapshot records
/// (`SnapshotSection`) and leader tasks (`LeaderTask`), with what they share: authorization, overload protection and the agent's
/// cache. `Backend` executes requests, whether the agent is a server or a client. This module knows no subject and no socket.

/// How a read wants to be answered.
package struct QueryOptions: Sendable, Equatable {
  package enum Consistency: Sendable { case leaseBased, consistent, stale }

  package var datacenter = ""
  package var token = ""
  package var consistency = Consistency.leaseBased
  /// Wait until the answer's index is above this; 0 does not wait.
  package var minIndex: UInt64 = 0
  /// How long to wait at most; zero means the default of 5 minutes. At most 10 minutes. Jitter of up to 1/16 is added.
  package var maxTime = GoDuration.zero
  package var maxStale = GoDuration.zero
  /// For reads that the agent's cache may answer: how fresh that has to be. Nil asks the servers.
  package var cache: CacheFreshness?

  package init() {}
}

/// An answer with what the reader may want to know of its origin.
package struct Answer<Reply: Sendable>: Sendable {
  package var value: Reply
  /// Never 0.
  package var index: UInt64
  /// Milliseconds since the answering server last heard of the leader; 0 on the leader.
  package var lastContactMilliseconds: UInt64 = 0
  package var knownLeader = true
  /// Whether something was left out that the token may not see.
  package var isFiltered = false
  /// Whether a stream of events kept the answer current, instead of a query that waits.
  package var isStreamed = false

  package init(value: Reply, index: UInt64) {
    self.value = value
    self.index = index
  }

  /// Whether the last contact of the responding server with the leader exceeds a limit.
  package func isOlder(than limit: GoDuration) -> Bool {
    let (nanoseconds, overflow) = lastContactMilliseconds.multipliedReportingOverflow(by: 1_000_000)
    return overflow || nanoseconds > UInt64(clamping: limit.nanoseconds)
  }
}

/// What the front ends and the local agent need from the servers.
///
/// Completions run on `loop`. A read that memory can answer completes before the call returns when the caller is on `loop`.
package protocol Backend: SnapshotBackend {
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
    _ request: Request, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Request.Reply, ServerError>) -> Void)

  /// `ip:port` of the leader's RPC address, or "" when none is known.
  var leaderAddress: String { get }
  /// `ip:port` of every server of the consensus configuration.
  var peerAddresses: [String] { get }
  /// For how long the server that this agent reads from has had no contact with a leader; nil up to `LeaderSilence.limit`.
  /// Whatever the agent keeps current in memory is then as old.
  var leaderSilence: GoDuration? { get }
}

extension Backend {
  package var leaderSilence: GoDuration? { nil }
}

package enum LeaderSilence {
  /// Leaders send their commit index every 50 to 100 ms, whatever `raft_multiplier` is.
  package static let limit = Duration.seconds(1)
}

/// A blocking query that waits; a face cancels it when its client goes away.
package protocol PendingQuery: Sendable {
  func cancel()
}
