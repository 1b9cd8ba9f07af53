import Model

/// The arguments of the extension that limits the request rate of each service instance with a token bucket.
package struct LocalRateLimit: Sendable, Equatable {
  package static let name = "builtin/http/localratelimit"

  package private(set) var maxTokens = 0
  package private(set) var tokensPerFill = 0
  /// Seconds.
  package private(set) var fillInterval = 0
  /// The percentage of requests that consume a token.
  package private(set) var enabled = 0
  /// The percentage of requests without a token that are rejected.
  package private(set) var enforced = 0
  /// The errors in the arguments.
  package private(set) var complaints: [String] = []

  package init(_ arguments: ExtensionArguments) {
    let positive = 1...Int(Int32.max)
    maxTokens = number(arguments, "MaxTokens", in: positive)
    tokensPerFill = number(arguments, "TokensPerFill", in: positive, default: 1)
    fillInterval = number(arguments, "FillInterval", in: positive)
    enabled = number(arguments, "FilterEnabled", in: 0...100, default: 100)
    enforced = number(arguments, "FilterEnforced", in: 0...100, default: 100)
  }

  private mutating func number(
    _ arguments: ExtensionArguments, _ name: String, in range: ClosedRange<Int>, default usual: Int? = nil
  ) -> Int {
    let number = arguments.value(name) == nil ? usual : Double(arguments[name]).flatMap { Int(exactly: $0) }
    if let number, range.contains(number) { return number }
    complaints.append("\(name) must be a whole number from \(range.lowerBound) to \(range.upperBound)")
    return range.lowerBound
  }
}
