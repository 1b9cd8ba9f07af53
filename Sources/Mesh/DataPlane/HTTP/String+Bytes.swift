import Model

// HTTP compares bytes. Swift's own string operations treat canonically equivalent Unicode as equal, and services do not.

extension UInt8 {
  @inline(__always) var isSpaceOrTab: Bool { self == 32 || self == 9 }
  /// Anything but a control character other than the tab.
  @inline(__always) var isFieldValueByte: Bool { self >= 32 ? self != 127 : self == 9 }

  /// RFC 9110 section 5.6.2.
  @inline(__always) var isTokenByte: Bool {
    if isASCIILetter || self == UInt8(ascii: "-") || isASCIIDigit { return true }
    return self != UInt8(ascii: ":") && "!#$%&'*+.^_`|~".utf8.contains(self)
  }
}

extension String {
  @inline(__always) func isExactly(_ other: String) -> Bool {
    utf8.count == other.utf8.count && self == other && utf8.elementsEqual(other.utf8)
  }

  func begins(with other: String) -> Bool { utf8.starts(with: other.utf8) }
  func ends(with other: String) -> Bool { utf8.reversed().starts(with: other.utf8.reversed()) }

  @inline(__always) func allBytes(_ predicate: (UInt8) -> Bool) -> Bool {
    var string = self
    return string.withUTF8 { $0.allSatisfy(predicate) }
  }

  var asciiLowercased: String {
    if allBytes({ !$0.isASCIIUppercase }) { return self }
    return String(unsafeUninitializedCapacity: utf8.count) { lower in
      let count = lower.initialize(from: utf8).1
      for index in 0..<count where lower[index].isASCIIUppercase { lower[index] |= 32 }
      return count
    }
  }

  var isToken: Bool { !isEmpty && allBytes { $0.isTokenByte } }
  var isFieldValue: Bool { allBytes { $0.isFieldValueByte } }
  /// Whether it has no spaces or control characters, and so fits into a request line.
  var isVisible: Bool { allBytes { $0 > 32 && $0 != 127 } }

  /// Whether the string contains only characters that are valid in a host and port (RFC 3986 section 3.2.2).
  var isAuthority: Bool {
    // The range covers the hyphen, the dot, the digits and the colon.
    allBytes { $0.isASCIILetter || ($0 &- 45 < 14 && $0 != UInt8(ascii: "/")) || "_~%[]!$&'()*+,;=".utf8.contains($0) }
  }

  /// Splits at a separator, and trims white space from each element.
  func elements(separatedBy separator: Unicode.Scalar = ",") -> [String] {
    utf8.split(separator: UInt8(ascii: separator)).map { part in
      var part = part.drop { $0 <= 32 }
      while let last = part.last, last <= 32 { part.removeLast() }
      return String(decoding: part, as: UTF8.self)
    }
  }

  /// Splits at the first separator, if there is one.
  func cut(at separator: Unicode.Scalar) -> (before: String, after: String?) {
    guard let index = utf8.firstIndex(of: UInt8(ascii: separator)) else { return (self, nil) }
    let before = String(decoding: utf8[..<index], as: UTF8.self)
    let after = String(decoding: utf8[index...].dropFirst(), as: UTF8.self)
    return (before, after)
  }

  func dropping(bytes count: Int) -> String { String(decoding: utf8.dropFirst(count), as: UTF8.self) }
}
