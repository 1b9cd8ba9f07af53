/// A network: `192.0.2.0/24`.
public struct CIDR: Sendable, Hashable, CustomStringConvertible {
  public let network: IPAddress
  /// Leading bits that are the same for all addresses of the network.
  public let length: Int

  public init?(_ text: String) {
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let address = IPAddress(String(parts[0])), let length = Int(parts[1]),
      (0...(address.isIPv4 ? 32 : 128)).contains(length), parts[1].first?.isNumber == true
    else { return nil }
    self.init(address, length: length)
  }

  /// The network of that size in which `address` lies.
  public init(_ address: IPAddress, length: Int) {
    network = address.prefix(length)
    self.length = length
  }

  public func contains(_ address: IPAddress) -> Bool {
    address.isIPv4 == network.isIPv4 && address.prefix(length) == network
  }

  public var description: String { "\(network)/\(length)" }

  /// RFC 3927 and RFC 4291.
  public static let linkLocal = ["169.254.0.0/16", "fe80::/10"].compactMap { CIDR($0) }

  /// RFC 6890, tables of special purpose addresses that are not globally reachable.
  public static let specialPurpose = [
    "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
    "192.0.2.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4",
    "::1/128", "::/128", "64:ff9b::/96", "100::/64", "2001::/23", "2001:db8::/32", "fc00::/7", "fe80::/10",
  ].compactMap { CIDR($0) }
}
