import Model
import NIOCore
import ProconsulSystem

// HTTP allows bytes that are not UTF-8 in a head, but a `String` cannot hold them. So `String(wire:)` keeps each of them as a
// private-use character, and `wireBytes` turns it back when it is sent.

extension String {
  /// False if `wireBytes` are the same as `utf8`. All characters from U+100000 on begin with the byte that this looks for.
  @inline(__always) var mayHaveRawBytes: Bool {
    var string = self
    return string.withUTF8 { bytes in
      bytes.baseAddress.map { Platform.find(0xF4, in: $0, count: bytes.count) != nil } ?? false
    }
  }
}

extension ByteBuffer {
  mutating func writeWireBytes(of text: String) {
    if text.mayHaveRawBytes { writeBytes(text.wireBytes) } else { writeString(text) }
  }
}
