import ProconsulHTTPServer
import Model
import NIOCore
import NIOHPACK

/// Sends the HTTP/2 headers that NIOHTTP2 cannot: those that need more than one frame, and those with bytes that are not UTF-8.
///
/// NIOHTTP2 gets a short stand-in, which keeps its view of the stream right. The frame that it makes of that is then replaced by
/// frames with the real fields. Neither version adds to the dynamic table, so the peer's table stays the same as NIOHTTP2's.
final class LiteralHeaderBlocks {
  /// Every peer accepts frames of this size (RFC 9113 section 4.2).
  private static let frameSize = 16 << 10
  private static let frameHeaderSize = 9
  /// Numbers a stand-in. It is a codec field, so no forwarded head has it.
  private static let marker = "http2-settings"

  private var blocks: [Int: ByteBuffer] = [:]
  private var lastNumber = 0

  /// A byte can take almost four when it is Huffman-coded.
  static func isNeeded(for fields: HPACKHeaders) -> Bool {
    var size = 0
    for (name, value, _) in fields {
      if value.mayHaveRawBytes { return true }
      size += name.utf8.count + value.utf8.count + 4
    }
    return size > frameSize / 4
  }

  /// - Parameter written: completes when NIOHTTP2 has written or dropped the frame.
  func standIn(for fields: HPACKHeaders, until written: EventLoopFuture<Void>) -> HPACKHeaders {
    var block = ByteBuffer()
    var standIn = HPACKHeaders()
    for (name, value, _) in fields {
      name.wireBytes.withUnsafeBytes { name in
        value.wireBytes.withUnsafeBytes { block.writeLiteralField(name: name, value: $0) }
      }
      switch name {
      case ":scheme", ":status", "content-length": standIn.add(name: name, value: value, indexing: .nonIndexable)
      case ":method": standIn.add(name: name, value: value == "HEAD" ? "HEAD" : "POST", indexing: .nonIndexable)
      case ":path": standIn.add(name: name, value: "/", indexing: .nonIndexable)
      default: break
      }
    }
    lastNumber += 1
    let number = lastNumber
    blocks[number] = block
    written.assumeIsolated().whenComplete { _ in self.blocks[number] = nil }
    standIn.add(name: Self.marker, value: String(number), indexing: .nonIndexable)
    return standIn
  }

  /// Nil unless the fields are a stand-in.
  func block(for fields: HPACKHeaders) -> ByteBuffer? {
    if blocks.isEmpty { return nil }
    return fields.first(name: Self.marker).flatMap { Int($0) }.flatMap { blocks[$0] }
  }

  /// A HEADERS frame and its CONTINUATION frames, in place of the frame of a stand-in.
  static func frames(of block: ByteBuffer, replacing frame: ByteBuffer) -> ByteBuffer {
    let bytes = Array(frame.readableBytesView)
    let endHeaders: UInt8 = 4
    var rest = ByteBuffer(bytes: tableSizeUpdates(in: bytes.dropFirst(frameHeaderSize)))
    rest.writeImmutableBuffer(block)
    var frames = ByteBuffer()
    var type = UInt8(1)
    var flags = bytes[4] & ~endHeaders
    while rest.readableBytes > 0, let fragment = rest.readSlice(length: min(rest.readableBytes, frameSize)) {
      frames.writeMultipleIntegers(UInt8(0), UInt16(fragment.readableBytes), type)
      frames.writeInteger(rest.readableBytes == 0 ? flags | endHeaders : flags)
      frames.writeBytes(bytes[5..<frameHeaderSize])
      frames.writeImmutableBuffer(fragment)
      type = 9
      flags = 0
    }
    return frames
  }

  /// They can only begin a block (RFC 7541 section 6.3).
  private static func tableSizeUpdates(in block: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = block
    while let first = rest.first, first >> 5 == 1 {
      rest.removeFirst()
      if first & 31 == 31 { rest = rest.drop { $0 >= 128 }.dropFirst() }
    }
    return block.dropLast(rest.count)
  }

}
