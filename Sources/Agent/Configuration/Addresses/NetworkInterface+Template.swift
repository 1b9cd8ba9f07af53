import Model

// An interface as a value of a template, with the fields that go-sockaddr documents for an `IfAddr`.
extension NetworkInterface {
  /// The address with the length of its network, unless that is a single host.
  var addressWithLength: String {
    network.length == address.bytes.count * 8 ? address.description : "\(address)/\(network.length)"
  }

  /// The flags of the interface itself, without those of its address.
  var linkFlags: String { flags.filter { $0 != "forwardable" && !$0.hasSuffix(" unicast") }.joined(separator: "|") }

  var family: String { address.isIPv4 ? "IPv4" : "IPv6" }

  /// Names in lower case are only for `init(templateValue:)`.
  var templateValue: Dynamic {
    let link: [(String, Dynamic)] = [
      ("Name", .string(name)), ("Index", .int(Int64(index))), ("Flags", ["String": .string(linkFlags)]),
    ]
    let socket: Dynamic = [
      "String": .string(addressWithLength), "Type": .string(family), "NetIP": ["String": .string(address.description)],
      "Host": .string(address.description), "Network": .string(network.description),
      "Maskbits": .int(Int64(network.length)),
    ]
    let own: [(String, Dynamic)] = [
      ("Interface", .object(DynamicObject(link))), ("SockAddr", socket), ("Type", .string(family)),
      ("String", .string(address.description)), ("flags", .array(flags.map(Dynamic.string))),
      ("isDefault", .bool(isDefault)),
    ]
    return .object(DynamicObject(link + own))
  }

  private init?(templateValue value: Dynamic) {
    guard let name = value["Name"]?.string, let address = value["String"]?.string.flatMap({ IPAddress($0) }),
      let length = value["SockAddr"]?["Maskbits"]?.int, let flags = value["flags"]?.array
    else { return nil }
    self.init(
      name: name, address: address, network: CIDR(address, length: Int(length)), flags: flags.compactMap(\.string),
      isDefault: value["isDefault"] == .bool(true))
    index = Int(value["Index"]?.int ?? 0)
  }

  /// Nil unless the value is an interface or a list of them.
  static func list(_ value: Dynamic) -> [NetworkInterface]? {
    let elements = value.array ?? [value]
    let list = elements.compactMap(NetworkInterface.init(templateValue:))
    return list.count == elements.count ? list : nil
  }
}
