package import NIOCore

extension ByteBuffer {
  /// Writes a header field for HPACK, as a literal that is not indexed (RFC 7541 section 6.2.2). The name becomes lower case.
  package mutating func writeLiteralField(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
    // Each length takes at most 10 bytes.
    writeWithUnsafeMutableBytes(minimumWritableBytes: 21 + name.count + value.count) { out in
      var count = 0
      func write(_ byte: UInt8) {
        out[count] = byte
        count += 1
      }
      // RFC 7541 sections 5.1 and 5.2.
      func write(length: Int) {
        write(UInt8(min(length, 127)))
        var rest = length - 127
        while rest >= 0 {
          write(UInt8(rest & 127) | (rest > 127 ? 128 : 0))
          rest = rest > 127 ? rest >> 7 : -1
        }
      }
      write(0)
      write(length: name.count)
      for byte in name { write((0x41...0x5A).contains(byte) ? byte | 0x20 : byte) }
      write(length: value.count)
      precondition(count <= 21 + name.count, "the value fits into the reserved bytes")
      UnsafeMutableRawBufferPointer(rebasing: out[count...]).copyMemory(from: value)
      return count + value.count
    }
  }
}
