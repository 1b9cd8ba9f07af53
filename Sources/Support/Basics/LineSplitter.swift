/// Cuts a stream that arrives in pieces into its lines.
package struct LineSplitter: Sendable {
  private var unfinished: [UInt8] = []

  package init() {}

  /// The lines that end in this piece, without their line feeds. Empty lines are left out.
  package mutating func lines(endingIn piece: [UInt8]) -> [[UInt8]] {
    var lines: [[UInt8]] = []
    for (index, part) in piece.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated() {
      if index > 0, !unfinished.isEmpty { lines.append(exchange(&unfinished, with: [])) }
      unfinished += part
    }
    return lines
  }
}
