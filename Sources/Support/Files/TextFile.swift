#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// The one way from the bytes of a user's file to its text. Line ends stay as they are: all readers know both kinds.
package enum TextFile {
  package enum Problem: Error, Equatable, CustomStringConvertible {
    case notUTF8(line: Int)
    case notText

    package var description: String {
      switch self {
      case .notUTF8(let line): "illegal UTF-8 encoding in line \(line); save the text as UTF-8"
      case .notText:
        "the file has null characters, as in UTF-16 without a byte order mark, or is damaged; save it as UTF-8"
      }
    }
  }

  /// Reads UTF-8, or UTF-16 that begins with a byte order mark. The mark is no part of the text.
  package static func string(_ bytes: [UInt8]) throws(Problem) -> String {
    let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
    if let text = String(bytes: bytes, encoding: isUTF16 ? .utf16 : .utf8), !text.utf8.contains(0) { return text }
    if isUTF16 || bytes.contains(0) { throw .notText }
    let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    throw .notUTF8(line: lines.prefix { String(validating: $0, as: UTF8.self) != nil }.count + 1)
  }
}
