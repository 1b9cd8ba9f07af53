import Model

/// What an HTTP check expects of a response.
struct ExpectedResponse: Sendable {
  /// Empty for the usual ones.
  var codes: [Int] = []
  /// Empty for any body.
  var text = ""

  /// The status of the check, and what was missed if the status line does not tell.
  func judge(code: Int, hasText: Bool) -> (status: CheckStatus, reason: String?) {
    guard codes.isEmpty || codes.contains(code) else {
      return (
        code == 429 ? .warning : .critical, "expected the status \(codes.map(String.init).joined(separator: " or "))"
      )
    }
    let status = codes.isEmpty ? CheckStatus(httpStatus: code) : .passing
    return status == .passing && !hasText ? (.critical, "expected the text \(text.goQuoted)") : (status, nil)
  }
}

/// Looks for a text in a body that arrives in pieces.
struct TextSearch: Sendable {
  private let text: [UInt8]
  /// The last bytes, in which the text may have begun.
  private var tail: [UInt8] = []
  private(set) var isFound: Bool

  init(_ text: String = "") {
    self.text = Array(text.utf8)
    isFound = text.isEmpty
  }

  mutating func feed(_ bytes: some Collection<UInt8>) {
    if isFound { return }
    tail += bytes
    isFound = tail.firstRange(of: text) != nil
    tail = tail.suffix(text.count - 1)
  }
}
