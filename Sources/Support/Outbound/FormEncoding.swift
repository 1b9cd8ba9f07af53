import Basics

/// Encoding of forms and query strings.
package enum FormEncoding {
  package static func encode(_ pairs: [(name: String, value: String)]) -> String {
    pairs.map { "\(escape($0.name))=\(escape($0.value))" }.joined(separator: "&")
  }

  /// Everything but letters, digits and `-._~` as `%XX` (RFC 3986, section 2.3).
  package static func escape(_ text: String) -> String { PercentEncoding.encode(text.utf8) }

  /// Parses the pairs of a form; invalid parts are skipped.
  package static func decode(_ text: String) -> [(name: String, value: String)] {
    text.split(separator: "&").compactMap { part in
      let halves = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard let name = unescape(halves[0]), let value = halves.count == 2 ? unescape(halves[1]) : "" else { return nil }
      return (name, value)
    }
  }

  private static func unescape(_ text: Substring) -> String? {
    PercentEncoding.bytes(of: text.utf8, plusIsSpace: true).flatMap { String(validating: $0, as: UTF8.self) }
  }
}
