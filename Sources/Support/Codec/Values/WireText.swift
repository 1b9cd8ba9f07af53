#if canImport(Glibc)
  import Glibc
#endif

/// Text as the bytes that it is outside of this process.
///
/// To Consul and to those who write keys, names and tags a text is bytes: Latin-1 clients and old snapshots hold texts
/// that are not UTF-8. A `String` repairs them, so that different keys would become one. Therefore each byte that is no part
/// of UTF-8 stands in a `String` as a mark, one of the private characters U+10FF80 to U+10FFFF for the bytes 0x80 to 0xFF.
/// The four bytes of such a character that came from outside are marked one by one, too: no two texts become the same
/// `String`, and `wireBytes` gives back what came.
///
/// Whatever looks at parts of a text (a prefix, a separator, an order) looks at `wireBytes`: a prefix may end within a character.
@usableFromInline
enum WireText {
  /// Every mark starts with this byte, and so do no characters in use: where it is missing, text and bytes are the same.
  static let lead: UInt8 = 0xF4

  @usableFromInline
  static func mayHoldMarks(_ utf8: UnsafeRawBufferPointer) -> Bool {
    guard let start = utf8.baseAddress else { return false }
    return memchr(start, Int32(lead), utf8.count) != nil
  }

  /// The byte for which the mark at `index` stands; nil if there is none.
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

  /// The text of bytes that are UTF-8 and need no marks, as nearly all are; else nil.
  static func valid(_ bytes: UnsafeRawBufferPointer) -> String? {
    mayHoldMarks(bytes) ? nil : bytes.withMemoryRebound(to: UInt8.self) { String(validating: $0, as: UTF8.self) }
  }

  /// UTF-8 with marks.
  ///
  /// - Parameter keepsForeignBytes: otherwise each byte that is no part of UTF-8 becomes U+FFFD.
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

  /// Calls `body` with the bytes that a text of marks and UTF-8 is outside: its own, if it holds no marks.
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
  /// The text of bytes that came from outside; `wireBytes` gives back the same bytes.
  public init(wire bytes: UnsafeRawBufferPointer) {
    self = WireText.valid(bytes) ?? String(decoding: WireText.marked(bytes, keepsForeignBytes: true), as: UTF8.self)
  }

  public init(wire bytes: some Collection<UInt8>) {
    self =
      bytes.withContiguousStorageIfAvailable { String(wire: UnsafeRawBufferPointer($0)) }
      ?? Array(bytes).withUnsafeBytes { String(wire: $0) }
  }

  /// The text of bytes in a format that is UTF-8, such as JSON: each byte that is no part of it becomes U+FFFD, as Go has it.
  init(repairing bytes: UnsafeRawBufferPointer) {
    self = WireText.valid(bytes) ?? String(decoding: WireText.marked(bytes, keepsForeignBytes: false), as: UTF8.self)
  }

  /// Calls `body` with the bytes that this text is outside.
  @inlinable
  public func withWireBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    // Native strings lend their bytes; a copy to take them from would be retained.
    if let result = utf8.withContiguousStorageIfAvailable({ WireText.withUnmarked(UnsafeRawBufferPointer($0), body) }) {
      return result
    }
    var text = self
    return text.withUTF8 { WireText.withUnmarked(UnsafeRawBufferPointer($0), body) }
  }

  /// The bytes that this text is outside.
  public var wireBytes: [UInt8] { withWireBytes { Array($0) } }

  /// Whether the text is UTF-8 outside; if not, it is shown with U+FFFD and cannot be told from others by that.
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
  /// Whether this stands for a byte that is no part of UTF-8.
  public var isForeignByte: Bool { (0x10FF80...0x10FFFF).contains(value) }
}
