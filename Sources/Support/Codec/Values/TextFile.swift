/// Text files as editors, Windows and scripts save them: the one way from the bytes of a user's file to its text.
///
/// A byte order mark goes away, UTF-16 becomes UTF-8, null characters behind the text are none of it. What remains open (a code
/// page, UTF-16 without its mark) is refused with its cause instead of being guessed. Line ends stay as they are: all readers
/// know both kinds.
public enum TextFile {
  /// Why bytes are no text that can be read for certain.
  public enum Problem: Error, Equatable, CustomStringConvertible {
    case unmarkedUTF16
    /// Half a character: the file was cut, or changed by a program that took it for something else.
    case damagedUTF16(line: Int)
    case utf32
    case nullCharacter(line: Int)
    case notUTF8(byte: UInt8, line: Int)

    public var description: String {
      switch self {
      case .unmarkedUTF16: "the text is UTF-16 without a byte order mark; save it as UTF-8"
      case .damagedUTF16(let line): "the text is damaged UTF-16 (line \(line))"
      case .utf32: "the text is UTF-32; save it as UTF-8"
      case .nullCharacter(let line): "unexpected null character (0x00) in line \(line): this is no text file"
      case .notUTF8(let byte, let line):
        "illegal UTF-8 encoding in line \(line) (byte 0x\(String(byte, radix: 16, uppercase: true))): "
          + "the text seems to be Latin-1 or Windows-1252; save it as UTF-8"
      }
    }
  }

  /// The text as UTF-8, without a byte order mark.
  public static func utf8(_ bytes: [UInt8]) throws(Problem) -> [UInt8] {
    if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) { throw .utf32 }
    if bytes.starts(with: [0xFF, 0xFE]) { return try utf16(bytes, high: 1) }
    if bytes.starts(with: [0xFE, 0xFF]) { return try utf16(bytes, high: 0) }
    if isUnmarkedUTF16(bytes) { throw .unmarkedUTF16 }
    return try checked(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(bytes.dropFirst(3)) : bytes)
  }

  /// The text of a file.
  public static func string(_ bytes: [UInt8]) throws(Problem) -> String {
    // It is UTF-8 already.
    String(wire: try utf8(bytes))
  }

  /// Texts for agents begin with ASCII, of which UTF-16 has every other byte zero.
  private static func isUnmarkedUTF16(_ bytes: [UInt8]) -> Bool {
    guard bytes.count >= 4 else { return false }
    let zeros = bytes[..<4].map { $0 == 0 }
    return zeros == [false, true, false, true] || zeros == [true, false, true, false]
  }

  private static func utf16(_ bytes: [UInt8], high: Int) throws(Problem) -> [UInt8] {
    var units: [UInt16] = []
    units.reserveCapacity(bytes.count / 2)
    var index = 2
    while index + 1 < bytes.count {
      units.append(UInt16(bytes[index + high]) << 8 | UInt16(bytes[index + 1 - high]))
      index += 2
    }
    var text: [UInt8] = []
    text.reserveCapacity(units.count)
    let isDamaged = transcode(units.makeIterator(), from: UTF16.self, to: UTF8.self, stoppingOnError: true) {
      text.append($0)
    }
    // One byte too many may be the null or the line end that a program of bytes has put behind the text.
    let isCut = index < bytes.count && ![0x00, 0x0A].contains(bytes[index])
    if isDamaged || isCut { throw .damagedUTF16(line: line(at: text.count, in: text)) }
    return try checked(text)
  }

  /// The text without null characters at its end.
  private static func checked(_ text: [UInt8]) throws(Problem) -> [UInt8] {
    let end = (text.lastIndex { $0 != 0 } ?? -1) + 1
    if let place = text[..<end].firstIndex(of: 0) { throw .nullCharacter(line: line(at: place, in: text)) }
    let problem = text.withUnsafeBytes { bytes -> Problem? in
      var index = 0
      while index < end {
        let length = bytes[index] < 0x80 ? 1 : WireText.characterLength(bytes, index)
        if length == 0 { return .notUTF8(byte: bytes[index], line: line(at: index, in: text)) }
        index += length
      }
      return nil
    }
    if let problem { throw problem }
    return end == text.count ? text : Array(text[..<end])
  }

  private static func line(at place: Int, in text: [UInt8]) -> Int {
    text[..<place].count { $0 == UInt8(ascii: "\n") } + 1
  }
}
