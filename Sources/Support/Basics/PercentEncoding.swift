/// Percent-encoding for URLs and headers: `%2F` is a slash (RFC 3986, section 2.1).
///
/// It works on bytes, because user-supplied names need not be UTF-8.
public enum PercentEncoding {
  /// Letters, digits and `-._~`, which mean nothing special anywhere in a URL (RFC 3986, section 2.3).
  @inlinable public static func isUnreserved(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
      UInt8(ascii: "~"):
      true
    default: false
    }
  }

  /// - Parameters:
  ///   - spaceIsPlus: as in the names and values of a query.
  ///   - isKept: whether a byte, which must be ASCII, is left unescaped.
  @inlinable public static func encode(
    _ bytes: some Sequence<UInt8>, spaceIsPlus: Bool = false, keeping isKept: (UInt8) -> Bool = isUnreserved
  ) -> String {
    var encoded: [UInt8] = []
    encoded.reserveCapacity(bytes.underestimatedCount)
    for byte in bytes {
      if isKept(byte) {
        encoded.append(byte)
      } else if spaceIsPlus, byte == UInt8(ascii: " ") {
        encoded.append(UInt8(ascii: "+"))
      } else {
        encoded.append(UInt8(ascii: "%"))
        encoded.append(upperDigit(byte >> 4))
        encoded.append(upperDigit(byte & 15))
      }
    }
    return String(decoding: encoded, as: UTF8.self)
  }

  /// Decodes; nil if a `%` is not followed by two hexadecimal digits.
  ///
  /// - Parameter plusIsSpace: as in the names and values of a query.
  @inlinable public static func bytes(of text: some Collection<UInt8>, plusIsSpace: Bool = false) -> [UInt8]? {
    var decoded: [UInt8] = []
    decoded.reserveCapacity(text.count)
    var rest = text.makeIterator()
    while let byte = rest.next() {
      switch byte {
      case UInt8(ascii: "%"):
        guard let escaped = escaped(&rest) else { return nil }
        decoded.append(escaped)
      case UInt8(ascii: "+") where plusIsSpace: decoded.append(UInt8(ascii: " "))
      default: decoded.append(byte)
      }
    }
    return decoded
  }

  /// Decodes leniently: a `%` that is not followed by two hexadecimal digits is kept.
  @inlinable public static func lenientBytes(of text: some Collection<UInt8>) -> [UInt8] {
    var decoded: [UInt8] = []
    decoded.reserveCapacity(text.count)
    var rest = text.makeIterator()
    while let byte = rest.next() { decoded.append(byte == UInt8(ascii: "%") ? escaped(&rest) ?? byte : byte) }
    return decoded
  }

  /// Consumes the two digits after a `%`; nil if they are missing.
  @inlinable static func escaped(_ rest: inout some IteratorProtocol<UInt8>) -> UInt8? {
    var digits = rest
    guard let high = digits.next().flatMap(Hexadecimal.value), let low = digits.next().flatMap(Hexadecimal.value)
    else { return nil }
    rest = digits
    return high << 4 | low
  }

  @inlinable static func upperDigit(_ value: UInt8) -> UInt8 {
    value < 10 ? UInt8(ascii: "0") &+ value : UInt8(ascii: "A") &- 10 &+ value
  }
}
