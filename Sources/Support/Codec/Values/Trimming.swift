extension StringProtocol {
  /// Without leading and trailing white space.
  package var trimmed: String {
    let rest = drop(while: \.isWhitespace)
    return rest.lastIndex { !$0.isWhitespace }.map { String(rest[...$0]) } ?? ""
  }

  /// A URL or path without its final slash, so that another path can be appended.
  package var withoutFinalSlash: String { String(hasSuffix("/") ? dropLast() : self[...]) }
}
