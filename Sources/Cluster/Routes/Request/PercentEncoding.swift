import Basics
import Model
import ProconsulHTTPServer

extension PercentEncoding {
  /// What was encoded as text, which need not be UTF-8 (`String(wire:)`); nil for `%` without two hexadecimal digits.
  ///
  /// - Parameter plusIsSpace: as in the names and values of a query.
  package static func decode(_ text: UnsafeRawBufferPointer, plusIsSpace: Bool = false) -> String? {
    // Most texts hold nothing to decode, and need no copy of their bytes.
    let isEncoded = text.contains { $0 == UInt8(ascii: "%") || (plusIsSpace && $0 == UInt8(ascii: "+")) }
    return isEncoded ? bytes(of: text, plusIsSpace: plusIsSpace).map { String(wire: $0) } : String(wire: text)
  }

  /// A path as it was written, without bytes outside ASCII, which headers cannot carry.
  package static func asciiPath(_ path: UnsafeRawBufferPointer) -> String { encode(path) { $0 < 0x80 } }
}
