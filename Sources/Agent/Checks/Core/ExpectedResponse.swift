import ProconsulSystem
import Model

/// The status codes and body text that an HTTP check expects in a response.
struct ExpectedResponse: Sendable {
  /// The accepted status codes. If empty, the default mapping of codes to statuses applies.
  var codes: [Int] = []
  /// Text that the body must contain. If empty, any body is accepted.
  var text = ""

  /// Returns the status of the check, and the unmet expectation if the status line does not show it.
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
  /// The last bytes seen so far, which may contain the start of the text.
  private var tail: [UInt8] = []
  private(set) var isFound: Bool

  init(_ text: String = "") {
    self.text = Array(text.utf8)
    isFound = text.isEmpty
  }

  mutating func feed(_ bytes: some Collection<UInt8>) {
    if isFound { return }
    checkInvariant(tail.count < text.count, "the tail is too short to contain the whole text")
    tail += bytes
    isFound = tail.firstRange(of: text) != nil
    tail = tail.suffix(text.count - 1)
  }
}
