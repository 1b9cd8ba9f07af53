import NIOCore

extension Channel {
  /// Tells a connection on the server port that the server is stopping. It is safe to call repeatedly.
  ///
  /// - Returns: the number of the connection's unfinished calls; nil for Raft, gRPC and snapshots, which are left
  ///   alone.
  func drain() -> EventLoopFuture<Int?> {
    eventLoop.submit { [self] in
      let handlers = pipeline.syncOperations
      if let multiplexed = try? handlers.handler(type: YamuxHandler.self) { return multiplexed.drain() }
      if let single = try? handlers.handler(type: RPCSessionHandler.self) { return single.drain() }
      // The connection has not chosen a protocol yet, and its first call may be on the way.
      return (try? handlers.handler(type: FirstByteHandler.self)).map { _ in 0 }
    }
  }
}
