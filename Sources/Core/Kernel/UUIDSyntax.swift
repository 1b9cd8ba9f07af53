import Model

package enum UUIDSyntax {
  /// Why the text is not a UUID; nil if it is one.
  package static func problem(of id: String) -> String? {
    if id.utf8.count != 36 { return "a UUID has 36 characters" }
    let hyphens = id.utf8.count { $0 == UInt8(ascii: "-") }
    if hyphens > 4 { return "a UUID has 4 hyphens, not \(hyphens)" }
    if (id.utf8.count - hyphens) % 2 != 0 { return "UUID must have an even number of hexadecimal digits" }
    let odd = id.unicodeScalars.first { $0 != "-" && !($0.isASCII && $0.properties.isASCIIHexDigit) }
    return odd.map { "'\($0)' (U+\(Self.code($0))) is not a hexadecimal digit" }
  }

  private static func code(_ scalar: UnicodeScalar) -> String {
    String(scalar.value, radix: 16, uppercase: true).leftPadded(to: 4)
  }
}
