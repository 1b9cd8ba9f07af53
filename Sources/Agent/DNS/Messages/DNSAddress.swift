import Basics
import ProconsulSystem

/// An IPv4 or IPv6 address in A and AAAA records.
package enum DNSAddress: Hashable, Sendable {
  /// The address as a big-endian number: 192.0.2.1 is 0xC000_0201.
  case v4(UInt32)
  /// The upper and lower eight bytes, likewise.
  case v6(UInt64, UInt64)

  /// Reads `192.0.2.1` or `2001:db8::1` (also with a trailing IPv4 part). Rejects zones (`%eth0`), ports, brackets and leading
  /// zeros in IPv4 parts. An IPv4-mapped address (`::ffff:192.0.2.1`) is the IPv4 address.
  package init?(_ text: String) {
    var copy = text
    let parsed = copy.withUTF8 { bytes -> DNSAddress? in
      guard (2...45).contains(bytes.count) else { return nil }
      if bytes.contains(UInt8(ascii: ":")) {
        // The C library would stop reading at a null byte.
        guard !bytes.contains(0), let address = Platform.parseIPv6(text) else { return nil }
        return DNSAddress(upper: address.high, lower: address.low)
      }
      return Self.parseV4(bytes).map(DNSAddress.v4)
    }
    guard let parsed else { return nil }
    self = parsed
  }

  /// An IPv6 address, or the IPv4 address that is mapped into it.
  init(upper: UInt64, lower: UInt64) {
    self = upper == 0 && lower >> 32 == 0xFFFF ? .v4(UInt32(truncatingIfNeeded: lower)) : .v6(upper, lower)
  }

  /// - Parameter bytes: 4 or 16, in network order. A mapped address stays IPv6, as it does in an AAAA record.
  init(bytes: some Collection<UInt8>) {
    func number(_ part: some Sequence<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
    self = bytes.count == 4 ? .v4(UInt32(number(bytes))) : .v6(number(bytes.prefix(8)), number(bytes.dropFirst(8)))
  }

  /// In network order.
  var bytes: [UInt8] {
    switch self {
    case .v4(let value): withUnsafeBytes(of: value.bigEndian) { Array($0) }
    case .v6(let upper, let lower): withUnsafeBytes(of: (upper.bigEndian, lower.bigEndian)) { Array($0) }
    }
  }

  /// Runs for each address of an answer, with less than half the instructions of `Platform.parseIPv4`.
  private static func parseV4(_ bytes: UnsafeBufferPointer<UInt8>) -> UInt32? {
    var address: UInt32 = 0
    var part: UInt32 = 0
    var digits = 0
    var dots = 0
    for byte in bytes {
      if byte == UInt8(ascii: ".") {
        guard digits > 0, dots < 3 else { return nil }
        address = address << 8 | part
        dots += 1
        part = 0
        digits = 0
      } else {
        let digit = byte &- UInt8(ascii: "0")
        guard digit < 10, digits == 0 || part != 0 else { return nil }
        part = part * 10 + UInt32(digit)
        digits += 1
        guard part <= 255 else { return nil }
      }
    }
    return dots == 3 && digits > 0 ? address << 8 | part : nil
  }

  /// Reads the label that ``hexadecimalLabel(into:)`` writes: 8 digits for IPv4, 32 for IPv6.
  package init?(hexadecimalLabel label: some Collection<UInt8>) {
    let digits = label.compactMap(Hexadecimal.value)
    guard digits.count == label.count, digits.count == 8 || digits.count == 32 else { return nil }
    self.init(bytes: stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] })
  }

  /// Calls `body` with the address as hexadecimal digits: `c0000201` for 192.0.2.1.
  package func hexadecimalLabel(into body: (UInt8) -> Void) {
    func digits(_ value: UInt64, count: Int) {
      for shift in stride(from: (count - 1) * 4, through: 0, by: -4) {
        body(Hexadecimal.digit(UInt8(truncatingIfNeeded: value >> UInt64(shift)) & 0xF))
      }
    }
    switch self {
    case .v4(let value): digits(UInt64(value), count: 8)
    case .v6(let upper, let lower):
      digits(upper, count: 16)
      digits(lower, count: 16)
    }
  }

  /// The record type for the address.
  package var recordType: DNSRecordType {
    switch self {
    case .v4: .a
    case .v6: .aaaa
    }
  }
}

extension DNSAddress: CustomStringConvertible {
  /// Dotted decimal, or the format of RFC 5952.
  package var description: String { bytes.withUnsafeBytes { Platform.format(address: $0) } }
}
