import NIOCore

/// Buffer sizes for downstream and upstream sockets alike.
enum SocketBuffers {
  /// One large read per turn instead of several small ones. Only connections that fill their buffer get a larger one.
  static var receiveAllocator: AdaptiveRecvByteBufferAllocator {
    AdaptiveRecvByteBufferAllocator(minimum: 2048, initial: 2048, maximum: 256 << 10)
  }

  /// Above the size of one read, so that a peer that keeps up never causes back-pressure.
  static var writeWaterMark: ChannelOptions.Types.WriteBufferWaterMark { .init(low: 128 << 10, high: 320 << 10) }
}
