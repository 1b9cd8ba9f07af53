import NIOCore
import ProconsulSystem

// HTTP allows bytes that are not UTF-8 in a head, but a `String` cannot hold them. So each of them is kept as the private-use
// character U+10FF00 plus its value, and turned back when it is sent. Such a character in the input counts as four raw bytes.

extension String {
  private static let rawBytes: ClosedRange<UInt32> = 0x10_FF80...0x10_FFFF

  /// Text from which `wireBytes` gives the same bytes again.
  init(wireBytes bytes: some Collection<UInt8>) {
    var scalars = String.UnicodeScalarView()
    var rest = bytes[...]
    while let first = rest.first {
      var decoder = UTF8()
      var iterator = rest.makeIterator()
      if case .scalarValue(let scalar) = decoder.decode(&iterator), !Self.rawBytes.contains(scalar.value) {
        scalars.append(scalar)
        rest = rest.dropFirst(UTF8.width(scalar))
      } else {
        scalars.append(Unicode.Scalar(0x10_FF00 + UInt32(first)) ?? "?")
        rest = rest.dropFirst()
      }
    }
    self.init(scalars)
  }

  /// False if `wireBytes` are the same as `utf8`. All characters from U+100000 on begin with the byte that this looks for.
  @inline(__always) var mayHaveRawBytes: Bool {
    var string = self
    return string.withUTF8 { bytes in
      bytes.baseAddress.map { Platform.find(0xF4, in: $0, count: bytes.count) != nil } ?? false
    }
  }

  var wireBytes: [UInt8] {
    guard mayHaveRawBytes else { return Array(utf8) }
    var bytes: [UInt8] = []
    for scalar in unicodeScalars {
      if Self.rawBytes.contains(scalar.value) {
        bytes.append(UInt8(truncatingIfNeeded: scalar.value))
      } else {
        bytes += scalar.utf8
      }
    }
    return bytes
  }
}

extension ByteBuffer {
  mutating func writeWireBytes(of text: String) {
    if text.mayHaveRawBytes { writeBytes(text.wireBytes) } else { writeString(text) }
  }
}
