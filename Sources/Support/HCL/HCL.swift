import Basics
import ProconsulCodec

/// # HCL
///
/// Parses HCL version 1 and JSON, the languages of the agent's files, into a tree with positions. This module owns the two
/// grammars, their limits and error texts. It does not know the meaning of documents.

/// HCL, version 1: the language of agent configuration files, service definitions, configuration entries and ACL rules.
///
/// `HCL.parse` returns an `HCLObject`: the entries in document order, with positions; repeated keys stay separate entries. JSON
/// documents result in the same tree. Readers that need no labels and positions use the plain form (`HCLObject.plain`).
package enum HCL {
  /// Size limits; documents beyond them are rejected.
  package struct Limits: Sendable, Equatable {
    /// Maximum size of the document in bytes.
    package var size: Int
    /// Maximum nesting of objects and lists.
    package var depth: Int

    package init(size: Int = 16 << 20, depth: Int = Nesting.written) {
      self.size = size
      self.depth = depth
    }
  }

  /// Parses an HCL document, or JSON if it starts with `{`.
  package static func parse(_ text: String, limits: Limits = Limits()) throws(HCLError) -> HCLObject {
    let bytes = try content(text, limits)
    if bytes.first(where: { !$0.isWhitespace }) == UInt8(ascii: "{") { return try parseJSON(text, limits: limits) }
    var parser = HCLParser(bytes, depthLimit: limits.depth)
    return try parser.document()
  }

  /// The same for UTF-8 that `TextFile` has checked.
  package static func parse(_ utf8: [UInt8]) throws(HCLError) -> HCLObject {
    try parse(String(decoding: utf8, as: UTF8.self))
  }

  /// Parses a JSON document with an object at the top level. An empty document is an empty object.
  package static func parseJSON(_ text: String, limits: Limits = Limits()) throws(HCLError) -> HCLObject {
    let bytes = try content(text, limits)
    if bytes.allSatisfy(\.isWhitespace) { return HCLObject(entries: [], position: .start) }
    do {
      return try JSONDocument.parse(bytes, depthLimit: limits.depth)
    } catch {
      var error = error
      error.isInSingleLine = !bytes.dropLast().contains(UInt8(ascii: "\n"))
      throw error
    }
  }

  /// Parses an integer: decimal, hexadecimal (`0x1F`) or octal (`017`); nil for any other text.
  package static func integer(_ text: String) -> Int64? { HCLScanner.integer(text) }

  private static func content(_ text: String, _ limits: Limits) throws(HCLError) -> [UInt8] {
    guard text.utf8.count <= limits.size else {
      throw HCLError(.tooLarge(limit: limits.size), at: .start, language: .hcl)
    }
    // A client of the API may send the rules of a policy with the byte order mark of their file.
    return Array(text.utf8.dropFirst(text.unicodeScalars.first == "\u{FEFF}" ? 3 : 0))
  }
}

/// A position in a document. Lines and columns start at 1; columns count characters, not bytes.
package struct HCLPosition: Sendable, Equatable, CustomStringConvertible {
  package var line: Int
  package var column: Int

  package init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }

  package static let start = HCLPosition(line: 1, column: 1)

  package var description: String { "\(line):\(column)" }
}

/// The entries between two braces, or of a whole document, in document order.
package struct HCLObject: Sendable, Equatable {
  package var entries: [HCLEntry]
  package var position: HCLPosition
  /// The members of a JSON object that a later member of the same name has replaced.
  var overridden: [HCLEntry] = []

  package init(entries: [HCLEntry], position: HCLPosition = .start) {
    self.entries = entries
    self.position = position
  }
}

/// `key = value`, `key { … }` or `key "label" { … }`.
package struct HCLEntry: Sendable, Equatable {
  package var key: String
  /// The quoted or bare words between the key and the opening brace of a block.
  package var labels: [String] = []
  package var value: HCLValue
  /// The position of the key.
  package var position: HCLPosition
}

/// A value and its position.
package struct HCLValue: Sendable, Equatable {
  package enum Kind: Sendable, Equatable {
    /// Only in JSON.
    case null
    case bool(Bool)
    case int(Int64)
    case double(Double)
    case string(String)
    case list([HCLValue])
    case object(HCLObject)
  }

  package var kind: Kind
  package var position: HCLPosition

  package init(_ kind: Kind, at position: HCLPosition = .start) {
    self.kind = kind
    self.position = position
  }
}

extension UInt8 {
  var isWhitespace: Bool { self == 0x20 || (0x09...0x0D).contains(self) }

  /// The value of a hexadecimal digit, nil for anything else.
  var hexadecimalDigit: UInt32? { Hexadecimal.value(self).map { UInt32($0) } }
}
