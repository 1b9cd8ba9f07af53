/// An error that has arrived as text, such as `rpc error making call: raft apply failed: invalid session "a"`.
///
/// Messages quote keys and names, so a phrase is significant only at the start of the text, or directly after a wrapper
/// that a caller has added. Only the decoders of a wire use this, to give an error its type; `make lint` checks that.
package struct ErrorChain {
  /// The whole text, followed by the text that remains after each wrapper is removed.
  private var causes: [Substring]

  package init(_ text: String) {
    causes = [text[...]]
    while let cause = causes.last.flatMap(Self.unwrapped) { causes.append(cause) }
  }

  /// The error without any wrapper.
  package var root: Substring { causes[causes.count - 1] }

  /// The outermost cause that begins with a phrase.
  package func cause(_ phrase: String) -> String? {
    causes.first { $0.utf8.starts(with: phrase.utf8) }.map(String.init)
  }

  package func has(_ phrase: String) -> Bool { cause(phrase) != nil }

  /// Whether a phrase occurs in the leading words of the root cause, before anything that the error may quote.
  package func mentions(_ phrase: String) -> Bool { Self.words(of: root).contains(phrase) }

  /// Whether a phrase occurs anywhere outside of double quotes. Unquoted names can fake it, so it only suits advice.
  package func says(_ phrase: String) -> Bool {
    let parts = causes[0].replacing("\\\"", with: "").split(separator: "\"", omittingEmptySubsequences: false)
    return parts.enumerated().contains { $0.offset.isMultiple(of: 2) && $0.element.contains(phrase) }
  }

  /// The words that identify a wrapper. A wrapper says that a step has failed, and quotes nothing.
  private static let wrapperWords: Set = ["rpc", "error", "failed", "exist", "unauthenticated"]

  private static func words(of text: Substring) -> Substring {
    text.prefix { $0.isASCII && ($0.isLetter || $0 == " ") }
  }

  private static func unwrapped(_ text: Substring) -> Substring? {
    if text.hasPrefix("code = "), let mark = text.firstRange(of: " desc = ") { return text[mark.upperBound...] }
    let words = words(of: text)
    let rest = text[words.endIndex...]
    let isWrapper =
      rest.hasPrefix(": ") && words.split(separator: " ").contains { wrapperWords.contains($0.lowercased()) }
    return isWrapper ? rest.dropFirst(2) : nil
  }
}
