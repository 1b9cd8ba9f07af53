/// Carries messages between servers. Connections are the implementation's concern.
package protocol RaftTransport: AnyObject, Sendable {
  /// Starts delivering requests from other servers and lost connections to `receiver`.
  func start(_ receiver: any RaftReceiver)

  /// Sends a request without blocking. `completion` is called exactly once, also when the connection is lost or the request
  /// times out. Requests on one `lane` to one server are answered in order.
  func send(
    _ request: RaftRequest, from: RaftHeader, to: RaftServer, lane: RaftLane,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void)

  /// Sends an `installSnapshot` request followed by `content` (`request.size` bytes), without blocking the caller.
  func sendSnapshot(
    _ request: InstallSnapshotRequest, content: any SnapshotContent, from: RaftHeader, to: RaftServer,
    completion: @escaping @Sendable (Result<RaftResponse, PeerFailure>) -> Void)

  func stop()
}

/// Requests that must not block each other use different connections.
package enum RaftLane: Sendable, Hashable {
  case heartbeat
  case append
  case vote
  case repair
}

/// Receives requests from a transport.
package protocol RaftReceiver: AnyObject, Sendable {
  /// - Parameters:
  ///   - content: the snapshot after an `installSnapshot` request, nil for others. Reading may block. If
  ///     `reply` is called before all of it was read, the transport drains the rest.
  ///   - reply: called once, from any thread.
  func receive(
    _ request: RaftRequest, from: RaftHeader, content: (any SnapshotContent)?,
    reply: @escaping @Sendable (RaftResponse) -> Void)

  /// The connection to a server was lost.
  func connectionLost(_ server: ServerID)

  /// Whether a server is a member according to the local log; without a log, every server is accepted.
  func isMember(_ server: ServerID) -> Bool
}
