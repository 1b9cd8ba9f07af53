import Basics
import ProconsulSystem

/// Lossless conversion between byte strings and `String`.
///
/// To Consul, keys, names and tags are bytes: Latin-1 clients and old snapshots contain invalid UTF-8. `String` would
/// repair it and so merge distinct keys. Instead, each invalid byte (0x80 to 0xFF) is represented by a marker, one of
/// the private-use characters U+10FF80 to U+10FFFF. If such a character occurs in the input, its four bytes are marked
/// too. Distinct inputs thus stay distinct, and `wireBytes` returns the original.
///
/// Prefix tests, splitting and ordering must use `wireBytes`: a prefix may end within a character.
@usableFromInline
enum WireText {
  /// The first byte of every marker, and of no assigned character. A string without it equals its wire bytes.
  static let lead: UInt8 = 0xF4

  @usableFromInline
  static func mayHoldMarks(_ utf8: UnsafeRawBufferPointer) -> Bool {
    guard let start = utf8.baseAddress else { return false }
    return Platform.contains(lead, in: start, count: utf8.count)
  }

  /// The byte that the marker at `index` represents; nil if there is no marker.
  @inline(__always)
  static func markedByte(_ utf8: UnsafeRawBufferPointer, _ index: Int) -> UInt8? {
    // U+10FF80 to U+10FFFF are F4 8F BE 80 to F4 8F BF BF.
    guard index &+ 3 < utf8.count, utf8[index] == lead, utf8[index &+ 1] == 0x8F, utf8[index &+ 2] & 0xFE == 0xBE
    else { return nil }
    return 0x80 | (utf8[index &+ 2] & 1) << 6 | utf8[index &+ 3] & 0x3F
  }

  static func appendMark(_ byte: UInt8, to utf8: inout [UInt8]) {
    utf8 += [lead, 0x8F, 0xBE | byte >> 6 & 1, 0x80 | byte & 0x3F]
  }

  /// Decodes the bytes if they are all ASCII, as most strings are; nil otherwise. This is much faster than general
  /// UTF-8 validation.
  static func ascii(_ bytes: UnsafeRawBufferPointer) -> String? {
    guard bytes.reduce(0, |) < 0x80 else { return nil }
    return String(unsafeUninitializedCapacity: bytes.count) { text in
      UnsafeMutableRawBufferPointer(text).copyMemory(from: bytes)
      return bytes.count
    }
  }

  /// Fast path for valid UTF-8 that needs no markers; nil otherwise.
  static func valid(_ bytes: UnsafeRawBufferPointer) -> String? {
    if let text = ascii(bytes) { return text }
    return mayHoldMarks(bytes) ? nil : bytes.withMemoryRebound(to: UInt8.self) { String(validating: $0, as: UTF8.self) }
  }

  /// Converts bytes to UTF-8 with markers.
  ///
  /// - Parameter keepsForeignBytes: otherwise each invalid byte becomes U+FFFD.
  static func marked(_ bytes: UnsafeRawBufferPointer, keepsForeignBytes: Bool) -> [UInt8] {
    var utf8: [UInt8] = []
    utf8.reserveCapacity(bytes.count &+ 16)
    var index = 0
    while index < bytes.count {
      let length = characterLength(bytes, index)
      if length > 0, markedByte(bytes, index) == nil {
        utf8.append(contentsOf: bytes[index..<index + length])
      } else if length > 0 || keepsForeignBytes {
        for byte in bytes[index..<index + max(length, 1)] { appendMark(byte, to: &utf8) }
      } else {
        utf8 += [0xEF, 0xBF, 0xBD]
      }
      index += max(length, 1)
    }
    return utf8
  }

  /// How many bytes the character at `index` has; 0 if there is none (Unicode, table 3-7: well-formed byte sequences).
  static func characterLength(_ bytes: UnsafeRawBufferPointer, _ index: Int) -> Int {
    func follows(_ distance: Int, _ range: ClosedRange<UInt8> = 0x80...0xBF) -> Bool {
      index + distance < bytes.count && range.contains(bytes[index + distance])
    }
    switch bytes[index] {
    case 0x00...0x7F: return 1
    case 0xC2...0xDF: return follows(1) ? 2 : 0
    case 0xE0: return follows(1, 0xA0...0xBF) && follows(2) ? 3 : 0
    case 0xED: return follows(1, 0x80...0x9F) && follows(2) ? 3 : 0
    case 0xE1...0xEF: return follows(1) && follows(2) ? 3 : 0
    case 0xF0: return follows(1, 0x90...0xBF) && follows(2) && follows(3) ? 4 : 0
    case 0xF1...0xF3: return follows(1) && follows(2) && follows(3) ? 4 : 0
    case 0xF4: return follows(1, 0x80...0x8F) && follows(2) && follows(3) ? 4 : 0
    default: return 0
    }
  }

  /// Calls `body` with the wire bytes of a string, without copying if it has no markers.
  @inlinable
  static func withUnmarked<Result>(
    _ utf8: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Result
  ) -> Result {
    mayHoldMarks(utf8) ? unmarked(utf8).withUnsafeBytes(body) : body(utf8)
  }

  @usableFromInline
  static func unmarked(_ utf8: UnsafeRawBufferPointer) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(utf8.count)
    var index = 0
    while index < utf8.count {
      if let byte = markedByte(utf8, index) {
        bytes.append(byte)
        index += 4
      } else {
        bytes.append(utf8[index])
        index += 1
      }
    }
    return bytes
  }
}

extension String {
  /// Converts external bytes losslessly: `wireBytes` returns them.
  public init(wire bytes: UnsafeRawBufferPointer) {
    self = WireText.valid(bytes) ?? String(decoding: WireText.marked(bytes, keepsForeignBytes: true), as: UTF8.self)
  }

  public init(wire bytes: some Collection<UInt8>) {
    self =
      bytes.withContiguousStorageIfAvailable { String(wire: UnsafeRawBufferPointer($0)) }
      ?? Array(bytes).withUnsafeBytes { String(wire: $0) }
  }

  /// Converts bytes of a UTF-8 format such as JSON. As in Go, each invalid byte becomes U+FFFD.
  init(repairing bytes: UnsafeRawBufferPointer) {
    self = WireText.valid(bytes) ?? String(decoding: WireText.marked(bytes, keepsForeignBytes: false), as: UTF8.self)
  }

  /// Calls `body` with the string's wire bytes.
  @inlinable
  public func withWireBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    // Borrows the bytes of a native string, which avoids retaining a copy.
    if let result = utf8.withContiguousStorageIfAvailable({ WireText.withUnmarked(UnsafeRawBufferPointer($0), body) }) {
      return result
    }
    var text = self
    return text.withUTF8 { WireText.withUnmarked(UnsafeRawBufferPointer($0), body) }
  }

  /// The string's bytes on the wire.
  public var wireBytes: [UInt8] { withWireBytes { Array($0) } }

  /// Whether the wire bytes are valid UTF-8. If not, the string is displayed with U+FFFD and may look like another.
  public var isUTF8Outside: Bool {
    let mayHoldMarks =
      utf8.withContiguousStorageIfAvailable { WireText.mayHoldMarks(UnsafeRawBufferPointer($0)) } ?? true
    return !mayHoldMarks
      || withWireBytes { bytes in
        bytes.withMemoryRebound(to: UInt8.self) { String(validating: $0, as: UTF8.self) } != nil
      }
  }
}

extension Unicode.Scalar {
  /// Whether this is the marker of an invalid byte.
  public var isForeignByte: Bool { (0x10FF80...0x10FFFF).contains(value) }
}
