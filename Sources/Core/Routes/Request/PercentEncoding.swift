import Basics
import Model
import ProconsulHTTPServer

extension PercentEncoding {
  /// The decoded string, which need not be valid UTF-8 (`String(wire:)`); nil for an invalid escape.
  ///
  /// - Parameter plusIsSpace: as in the names and values of a query.
  package static func decode(_ text: UnsafeRawBufferPointer, plusIsSpace: Bool = false) -> String? {
    // Most strings contain no escapes and need no extra copy.
    let isEncoded = text.contains { $0 == UInt8(ascii: "%") || (plusIsSpace && $0 == UInt8(ascii: "+")) }
    return isEncoded ? bytes(of: text, plusIsSpace: plusIsSpace).map { String(wire: $0) } : String(wire: text)
  }

  /// The raw path with non-ASCII bytes escaped, because headers cannot carry them.
  package static func asciiPath(_ path: UnsafeRawBufferPointer) -> String { encode(path) { $0 < 0x80 } }
}
