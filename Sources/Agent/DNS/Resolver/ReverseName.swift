/// A name below `in-addr.arpa` (RFC 1035, section 3.5) or `ip6.arpa` (RFC 3596).
enum ReverseName: Equatable {
  case address(DNSAddress)
  /// An incomplete reverse name, with the names of a network below it.
  case part
  /// Not a valid reverse name.
  case invalid

  private static let v4 = DNSName(uncheckedLabels: "in-addr", "arpa")
  private static let v6 = DNSName(uncheckedLabels: "ip6", "arpa")

  static func isReverse(_ name: DNSName) -> Bool { name.isWithin(v4) || name.isWithin(v6) }

  /// - Returns: nil for all other names.
  init?(_ name: DNSName) {
    guard Self.isReverse(name) else { return nil }
    let labels = name.labels.dropLast(2).reversed()
    if name.isWithin(Self.v4) {
      let octets = labels.compactMap { UInt8(String(decoding: name.wire[$0], as: UTF8.self)) }
      guard octets.count == labels.count, octets.count <= 4 else {
        self = .invalid
        return
      }
      self = octets.count < 4 ? .part : .address(.v4(octets.reduce(0) { $0 << 8 | UInt32($1) }))
    } else {
      var digits = labels.map { $0.count == 1 ? name.wire[$0.lowerBound] : 0 }
      let isPart = digits.count < 32
      while digits.count < 32 { digits.append(UInt8(ascii: "0")) }
      guard let address = DNSAddress(hexadecimalLabel: digits) else {
        self = .invalid
        return
      }
      self = isPart ? .part : .address(address)
    }
  }
}
