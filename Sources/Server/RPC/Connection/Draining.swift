import NIOCore

extension Channel {
  /// Tells a connection to the server port that the server stops. It may be repeated.
  ///
  /// - Returns: the number of its unfinished calls; nil for Raft, gRPC and snapshots, which are left alone.
  func drain() -> EventLoopFuture<Int?> {
    eventLoop.submit { [self] in
      let handlers = pipeline.syncOperations
      if let multiplexed = try? handlers.handler(type: YamuxHandler.self) { return multiplexed.drain() }
      if let single = try? handlers.handler(type: RPCSessionHandler.self) { return single.drain() }
      // Its first call may be on the way.
      return (try? handlers.handler(type: FirstByteHandler.self)).map { _ in 0 }
    }
  }
}
