import Model

/// Address templates: `{{ GetPrivateInterfaces | include "network" "10.0.0.0/8" | attr "address" }}`.
///
/// A template expands to one or more addresses, separated by spaces; text outside `{{ … }}` is kept. The functions are those
/// documented by go-sockaddr.
package struct AddressTemplate: Sendable {
  /// Why a template cannot be evaluated.
  package enum Failure: Error, Sendable, Equatable, CustomStringConvertible {
    case syntax(String)
    case unknownFunction(String)
    case arguments(function: String, String)

    package var description: String {
      switch self {
      case .syntax(let reason): "invalid address template: \(reason)"
      case .unknownFunction(let name): "invalid address template: function \"\(name)\" not defined"
      case .arguments(let function, let reason): "invalid address template: \(function): \(reason)"
      }
    }
  }

  let interfaces: [NetworkInterface]

  /// - Parameter interfaces: the host's, in system order.
  package init(interfaces: [NetworkInterface]) { self.interfaces = interfaces }

  /// The text with all templates replaced.
  package func resolve(_ text: String) throws(Failure) -> String {
    let pieces: [TemplateScanner.Piece]
    do {
      // Regular expressions are often written with single backslashes.
      pieces = try TemplateScanner.pieces(of: text, keepsUnknownEscapes: true)
    } catch {
      throw .syntax(error.reason)
    }
    var result = ""
    for piece in pieces {
      switch piece {
      case .text(let text): result += text
      case .action(let tokens, _): result += try evaluate(tokens)
      }
    }
    return Self.trimmed(result)
  }

  private func evaluate(_ pipeline: [TemplateScanner.Token]) throws(Failure) -> String {
    var value: Value?
    for stage in pipeline.split(separator: .sign("|"), omittingEmptySubsequences: false) {
      let words = try stage.map(Self.text(of:))
      guard let function = words.first else { throw .syntax("missing function") }
      value = try call(function, Array(words.dropFirst()), on: value)
    }
    switch value {
    case .text(let text): return text
    case .interfaces(let list): return list.map(\.address.description).joined(separator: " ")
    case nil: throw .syntax("empty template")
    }
  }

  /// The output of a pipeline stage.
  enum Value {
    case text(String)
    case interfaces([NetworkInterface])
  }

  private static func text(of token: TemplateScanner.Token) throws(Failure) -> String {
    switch token {
    case .word(let text), .string(let text): return text
    case .sign(let sign): throw .syntax("unexpected \(sign)")
    }
  }

  static func trimmed(_ text: String) -> String {
    var slice = text[...]
    while slice.first?.isWhitespace == true { slice.removeFirst() }
    while slice.last?.isWhitespace == true { slice.removeLast() }
    return String(slice)
  }
}
