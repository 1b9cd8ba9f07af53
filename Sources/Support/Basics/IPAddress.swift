import ProconsulSystem

/// An IPv4 or IPv6 address, without a port. An IPv4 address mapped into IPv6 (`::ffff:192.0.2.1`) is the IPv4 address.
public struct IPAddress: Sendable, Hashable {
  /// The address as IPv6 has it, in two halves; IPv4 addresses are mapped. So comparing needs no memory.
  private let high: UInt64
  private let low: UInt64

  private static let mappedPrefix: UInt64 = 0xFFFF << 32

  private init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }

  private init(ipv4: UInt32) { self.init(high: 0, low: Self.mappedPrefix | UInt64(ipv4)) }

  /// Reads `192.0.2.1`, `2001:db8::1` or `[2001:db8::1]`; nil for any other text.
  public init?(_ text: String) {
    let isBracketed = text.utf8.first == UInt8(ascii: "[") && text.utf8.last == UInt8(ascii: "]")
    let text = isBracketed ? String(text.dropFirst().dropLast()) : text
    if let four = Platform.parseIPv4(text) {
      self.init(ipv4: four)
    } else if let six = Platform.parseIPv6(text) {
      self.init(high: six.high, low: six.low)
    } else {
      return nil
    }
  }

  /// Takes bytes that came from outside, in network order; nil unless there are 4 or 16.
  public init?(bytes: [UInt8]) {
    func number(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
    switch bytes.count {
    case 4: self.init(ipv4: UInt32(truncatingIfNeeded: number(bytes[...])))
    case 16: self.init(high: number(bytes[..<8]), low: number(bytes[8...]))
    default: return nil
    }
  }

  /// - Parameter bytes: 4 or 16, in network order; any other number makes `::`.
  public init(_ bytes: [UInt8]) { self = IPAddress(bytes: bytes) ?? IPAddress(high: 0, low: 0) }

  /// 4 or 16 bytes, in network order.
  public var bytes: [UInt8] { withBytes { Array($0) } }

  private func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    withUnsafeBytes(of: (high.bigEndian, low.bigEndian)) {
      body(UnsafeRawBufferPointer(rebasing: $0[(isIPv4 ? 12 : 0)...]))
    }
  }

  public var isIPv4: Bool { high == 0 && low >> 32 == 0xFFFF }
  /// `0.0.0.0` or `::`: all addresses of the host.
  public var isUnspecified: Bool { high == 0 && (low == 0 || low == Self.mappedPrefix) }
  public var isLoopback: Bool { isIPv4 ? low >> 24 & 0xFF == 127 : high == 0 && low == 1 }
  public var isLinkLocal: Bool { CIDR.linkLocal.contains { $0.contains(self) } }
  /// Special purpose addresses (RFC 6890): private, shared, documentation, benchmark and loopback ranges.
  public var isSpecialPurpose: Bool { CIDR.specialPurpose.contains { $0.contains(self) } }

  /// Address and port as URLs write them: `192.0.2.1:80`, `[2001:db8::1]:80`.
  public func with(port: Int) -> String { isIPv4 ? "\(self):\(port)" : "[\(self)]:\(port)" }

  /// The first `length` bits, counted in the address's own version, and 0 behind them.
  func prefix(_ length: Int) -> IPAddress {
    let bits = isIPv4 ? 96 + min(max(length, 0), 32) : min(max(length, 0), 128)
    // A shift by 64 leaves nothing.
    return IPAddress(high: high & ~(UInt64.max >> min(bits, 64)), low: low & ~(UInt64.max >> max(bits - 64, 0)))
  }
}

extension IPAddress: CustomStringConvertible {
  /// `192.0.2.1`, or the shortest form in lower case (RFC 5952).
  public var description: String { withBytes { Platform.format(address: $0) } }
}
