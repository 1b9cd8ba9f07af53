import Model
import NIOCore
import ProconsulProxySpec
import Testing

@testable import ProconsulDataPlane

@Suite struct HeaderLimitTests {
  /// Sizes are in KiB. Each request is the first of its connection, and fits into one HTTP/2 frame when it is compressed.
  @Test(arguments: Wire.http, [(0, 20, true), (21, 20, true), (19, 20, false), (8, 10, false)])
  func `The listener's limit decides which heads are forwarded`(wire: Wire, _ row: (limit: Int, size: Int, Bool)) throws
  {
    let proxy = try TestProxy(wire) { snapshot in
      snapshot.chain.http?.maxRequestHeadersKB = row.limit
      snapshot.cluster.protocol = "http"
    }
    proxy.hasRawUpstreams = true
    let value = String(repeating: "a", count: row.size << 10)
    try proxy.request(headers: ["x-large": value])
    #expect(proxy.rawUpstreams.contains { $0.text.contains(value) } == row.2)
  }

  @Test(arguments: [1, 2, 7, 10, 1000])
  func `The acknowledgement moves behind the client's settings however the bytes arrive`(pieceSize: Int) {
    let ack: [UInt8] = [0, 0, 0, 4, 1, 0, 0, 0, 0]
    let start = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0]
    // A payload that looks like an acknowledgement.
    let data: [UInt8] = [0, 0, 9, 0, 0, 0, 0, 0, 1] + ack
    for (sent, expected) in [([data, ack, data, ack], [ack, data, data, ack]), ([ack, data], [ack, data])] {
      var rewriter = EarlySettingsAck()
      var input = ByteBuffer(bytes: start + sent.joined())
      var output: [UInt8] = []
      while input.readableBytes > 0, let piece = input.readSlice(length: min(pieceSize, input.readableBytes)) {
        output += rewriter.rewrite(piece).readableBytesView
      }
      #expect(output == start + expected.joined())
    }
  }
}
