extension UInt8 {
  @inlinable @inline(__always) package var isASCIIDigit: Bool { self &- 48 < 10 }
  @inlinable @inline(__always) package var isASCIIUppercase: Bool { self &- 65 < 26 }
  @inlinable @inline(__always) package var isASCIILowercase: Bool { self &- 97 < 26 }
  @inlinable @inline(__always) package var isASCIILetter: Bool { (self | 32) &- 97 < 26 }
  @inlinable @inline(__always) package var isASCIIAlphanumeric: Bool { isASCIILetter || isASCIIDigit }
  @inlinable @inline(__always) package var asciiLowercased: UInt8 { isASCIIUppercase ? self | 32 : self }
}

extension StringProtocol {
  /// Whether this is not empty, and has only ASCII letters, digits and the ASCII characters of `others`.
  @inlinable package func isName(allowing others: String) -> Bool {
    !isEmpty && utf8.allSatisfy { $0.isASCIIAlphanumeric || others.utf8.contains($0) }
  }
}

extension String {
  /// Whether this is a label of a DNS name (RFC 1035, section 2.3.4) in lower case. It may begin with a digit.
  package var isLowercaseLabel: Bool {
    let hyphen = UInt8(ascii: "-")
    return (1...63).contains(utf8.count) && utf8.first != hyphen && utf8.last != hyphen
      && utf8.allSatisfy { $0.isASCIILowercase || $0.isASCIIDigit || $0 == hyphen }
  }
}
