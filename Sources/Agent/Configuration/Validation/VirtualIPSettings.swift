import Model

/// Validates the ranges of virtual IPs.
enum VirtualIPSettings {
  static func check(_ connect: RuntimeConfiguration.Connect) throws(ConfigurationError) {
    try check(connect.virtualIPv4Range, version: 4, example: "240.0.0.0/4")
    try check(connect.virtualIPv6Range, version: 6, example: "fd00:c0::/64")
  }

  private static func check(_ text: String, version: Int, example: String) throws(ConfigurationError) {
    guard !text.isEmpty, VirtualAddressRange(text, isIPv4: version == 4) == nil else { return }
    throw .invalid(
      "connect.virtual_ip_cidr_v\(version): cannot assign addresses from \(text.goQuoted): use an IPv\(version) network with "
        + "at least four addresses and no loopback address, such as \(example)")
  }
}
