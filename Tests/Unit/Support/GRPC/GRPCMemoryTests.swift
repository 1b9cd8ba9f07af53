import NIOCore
import NIOEmbedded
import Testing

@testable import ProconsulGRPC

@Test func aConnectionDoesNotKeepTheBufferThatTLSReadsInto() throws {
  let loop = EmbeddedEventLoop()
  let channel = EmbeddedChannel(handlers: GRPCServer().handlers(on: loop), loop: loop)
  try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 8300)).wait()
  var read = channel.allocator.buffer(capacity: 32 << 10)
  // The client's preface and an empty SETTINGS frame (RFC 9113, section 3.4).
  read.writeString("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
  read.writeBytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
  try channel.writeInbound(read)
  let isUnshared = read.modifyIfUniquelyOwned { _ in true } ?? false
  #expect(isUnshared && channel.isActive)
  _ = try channel.finish()
}
