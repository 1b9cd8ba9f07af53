/// A network from which virtual IPs are assigned. Its first and its last address are not used.
package struct VirtualAddressRange: Sendable, Equatable, CustomStringConvertible {
  package static let defaultIPv4 = VirtualAddressRange(unchecked: CIDR(IPAddress([240, 0, 0, 0]), length: 4))
  package static let defaultIPv6 = VirtualAddressRange(
    unchecked: CIDR(IPAddress([0x20] + [UInt8](repeating: 0, count: 15)), length: 3))

  package let network: CIDR

  private init(unchecked network: CIDR) { self.network = network }

  /// - Returns: nil unless the text is a network of that family with at least four addresses, none of them loopback.
  package init?(_ text: String, isIPv4: Bool) {
    guard let network = CIDR(text), network.network.isIPv4 == isIPv4 else { return nil }
    self.network = network
    // Connections to loopback addresses are not redirected to the proxy.
    let loopback = IPAddress(isIPv4 ? "127.0.0.1" : "::1")
    guard hostBits >= 2, !network.network.isLoopback, loopback.map(network.contains) != true else { return nil }
  }

  package var description: String { network.description }

  private var hostBits: Int { (network.network.isIPv4 ? 32 : 128) - network.length }

  /// The number of usable addresses. Of a larger network, only the first 2^32 are used.
  private var capacity: UInt64 { hostBits > 32 ? UInt64(UInt32.max) : (1 << UInt64(hostBits)) - 2 }

  /// The first free address from an offset on. Offsets beyond the range wrap around.
  ///
  /// - Returns: nil if all addresses are taken.
  package func firstAddress(from offset: UInt32, isFree: (IPAddress) -> Bool) -> IPAddress? {
    let start = UInt64(offset) + capacity - 1
    return (0..<capacity).lazy.map { address(at: UInt32((start + $0) % capacity + 1)) }.first(where: isFree)
  }

  private func address(at offset: UInt32) -> IPAddress {
    var bytes = network.network.bytes
    for place in 0..<4 { bytes[bytes.count - 1 - place] |= UInt8(truncatingIfNeeded: offset >> (8 * place)) }
    return IPAddress(bytes)
  }

  /// The offset of the IPv6 address that goes with an IPv4 address: 1 for 240.0.0.1. No two addresses have the same.
  package static func offset(matching ipv4: IPAddress) -> UInt32 {
    zip(ipv4.bytes, defaultIPv4.network.network.bytes).reduce(0) { $0 << 8 | UInt32($1.0 ^ $1.1) }
  }

  /// The IPv6 address of a service that has none from a configured range: 2000::1 for 240.0.0.1. It is not stored, so it
  /// also exists with servers that know only IPv4.
  package static func defaultIPv6(matching ipv4: IPAddress) -> IPAddress {
    defaultIPv6.address(at: offset(matching: ipv4))
  }

  /// The IPv6 address of a service or port, given the addresses that the servers have assigned to it.
  package static func ipv6(of assigned: [String]) -> IPAddress? {
    let addresses = assigned.compactMap { IPAddress($0) }
    return addresses.first { !$0.isIPv4 } ?? addresses.first.map { defaultIPv6(matching: $0) }
  }
}
