/// Something that takes bytes from outside.
protocol FuzzTarget {
  var name: String { get }
  /// Inputs that it understands, to begin with.
  var corpus: [[UInt8]] { get }
  /// Pieces that mean something in its inputs.
  var tokens: [String] { get }
  /// Takes an input. Those of `corpus` must be accepted.
  ///
  /// - Throws: `BrokenPromise`
  func take(_ input: [UInt8]) throws(BrokenPromise) -> Outcome
}

extension FuzzTarget {
  var tokens: [String] { [] }
}

/// What became of an input.
enum Outcome: Hashable {
  /// It was understood; the text tells as what.
  case accepted(String)
  case refused(String)

  /// By the words of an error: its numbers and names differ with every input.
  static func refused(by error: any Error) -> Outcome {
    .refused(String("\(error)".filter { $0.isLetter || $0 == " " }.prefix(60)))
  }
}

extension Outcome {
  /// What nobody may be believed for is refused, however well it is made.
  static func disbelieved(_ error: any Error) -> Outcome {
    guard case .refused(let words) = refused(by: error) else { return .accepted("") }
    return .accepted("disbelieved: \(words)")
  }
}

/// Something that always holds did not.
struct BrokenPromise: Error {
  let what: String
}
