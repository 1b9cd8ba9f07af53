package import NIOCore

extension ByteBuffer {
  /// The readable bytes, copied if they are a small part of their storage. TLS decrypts into buffers of 32 KiB, and
  /// whoever keeps a slice of one keeps all of it.
  package var compacted: ByteBuffer {
    readableBytes < storageCapacity / 4 ? withUnsafeReadableBytes { ByteBuffer(bytes: $0) } : self
  }
}

/// Passes small reads on in buffers of their own size.
///
/// It belongs in front of `NIOHTTP2Handler`, which keeps the first buffer that it receives for as long as the connection
/// lives. The TLS handler would then copy that buffer, so that an idle connection would occupy 64 KiB for a few bytes.
package final class CompactReads: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer
  package typealias InboundOut = ByteBuffer

  package init() {}

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    context.fireChannelRead(wrapInboundOut(unwrapInboundIn(data).compacted))
  }
}
