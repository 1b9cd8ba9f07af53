import NIOCore

/// Moves a client's acknowledgement of the server's settings forward, to just after the client's own settings.
///
/// NIOHTTP2 accepts only 16 KiB of headers until it sees the acknowledgement. Clients send their first requests before that,
/// so a larger head would close every new connection. The other settings apply early too: the window only grows, and clients open
/// far fewer streams than the limit before they know it.
struct EarlySettingsAck {
  /// RFC 9113 sections 3.4, 4.1 and 6.5.
  private static let prefaceSize = 24
  private static let frameHeaderSize = 9
  private static let acknowledgement: [UInt8] = [0, 0, 0, 4, 1, 0, 0, 0, 0]

  /// The bytes of the preface or of a payload that are still to come.
  private var remaining = Self.prefaceSize
  /// The start of a frame's header.
  private var header: [UInt8] = []
  private var frameCount = 0
  private var isDone = false

  /// The bytes to give to the codec in place of those that were received.
  mutating func rewrite(_ bytes: ByteBuffer) -> ByteBuffer {
    if isDone { return bytes }
    var input = bytes
    var output = ByteBuffer()
    while !isDone, input.readableBytes > 0 {
      if remaining > 0, let payload = input.readSlice(length: min(remaining, input.readableBytes)) {
        output.writeImmutableBuffer(payload)
        remaining -= payload.readableBytes
      } else {
        header += input.readBytes(length: min(Self.frameHeaderSize - header.count, input.readableBytes)) ?? []
        if header.count == Self.frameHeaderSize { passHeader(to: &output) }
      }
    }
    output.writeImmutableBuffer(input)
    return output
  }

  private mutating func passHeader(to output: inout ByteBuffer) {
    defer { header.removeAll(keepingCapacity: true) }
    frameCount += 1
    if frameCount == 2 { output.writeBytes(Self.acknowledgement) }
    // Undefined flags and the reserved bit of the stream id must be ignored.
    var defined = header
    defined[4] &= 1
    defined[5] &= 0x7F
    isDone = frameCount > 1 && defined == Self.acknowledgement
    if isDone { return }
    output.writeBytes(header)
    remaining = Int(header[0]) << 16 | Int(header[1]) << 8 | Int(header[2])
  }
}
