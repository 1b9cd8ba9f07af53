import Model

// The functions of address templates.
extension AddressTemplate {
  /// Functions that start a pipeline.
  private static let sources = [
    "GetAllInterfaces", "GetDefaultInterfaces", "GetPrivateInterfaces", "GetPublicInterfaces", "GetPrivateIP",
    "GetPrivateIPs", "GetPublicIP", "GetPublicIPs", "GetInterfaceIP", "GetInterfaceIPs",
  ]
  static let functions =
    sources + ["include", "exclude", "sort", "unique", "limit", "offset", "math", "attr", "Attr", "join"]

  func call(_ function: String, _ values: [Dynamic]) throws(Failure) -> Dynamic {
    if Self.sources.contains(function) { return try source(function, words(function, values)) }
    guard let list = values.last.flatMap(NetworkInterface.list) else {
      throw .arguments(function: function, "needs a list of interfaces")
    }
    let arguments = try words(function, values.dropLast())
    switch function {
    case "include": return value(try included(list, arguments))
    case "exclude": return value(try excluded(list, arguments))
    case "sort": return value(try sorted(list, by: arguments.first ?? ""))
    case "unique": return value(try unique(list, arguments))
    case "limit": return value(Array(list.prefix(try number(function, arguments))))
    case "offset": return value(offset(list, try number(function, arguments)))
    case "math": return value(try calculated(list, arguments))
    case "join": return .string(try joined(list, arguments))
    default: return .string(try list.first.map { (first) throws(Failure) in try attribute(first, arguments) } ?? "")
    }
  }

  /// The arguments as text. Only `limit` and `offset` take a number without quotes.
  private func words(_ function: String, _ values: [Dynamic]) throws(Failure) -> [String] {
    try values.map { (value) throws(Failure) in
      if case .int(let number) = value, ["limit", "offset"].contains(function) { return String(number) }
      guard let text = value.string else { throw .arguments(function: function, "write its arguments in quotes") }
      return text
    }
  }

  private func value(_ list: [NetworkInterface]) -> Dynamic { .array(list.map(\.templateValue)) }

  private func source(_ function: String, _ arguments: [String]) throws(Failure) -> Dynamic {
    func first(_ list: [NetworkInterface]) -> Dynamic { .string(list.first?.address.description ?? "") }
    let isPrivate = function.hasPrefix("GetPrivate")
    switch function {
    case "GetAllInterfaces": return value(interfaces)
    case "GetDefaultInterfaces": return value(interfaces.filter(\.isDefault))
    case "GetPrivateInterfaces", "GetPublicInterfaces": return value(try usable(private: isPrivate))
    case "GetPrivateIP", "GetPublicIP": return first(try usable(private: isPrivate))
    case "GetPrivateIPs", "GetPublicIPs":
      let list = forwardable(interfaces.filter { $0.address.isSpecialPurpose == isPrivate })
      return .string(addresses(try sorted(list, by: "type,size")))
    case "GetInterfaceIP": return first(forwardable(try named(function, arguments)))
    // Nothing can listen on a link-local IPv6 address without the name of its interface.
    default:
      return .string(addresses(try named(function, arguments).filter { $0.address.isIPv4 || !$0.address.isLinkLocal }))
    }
  }

  /// The private or the public addresses of interfaces that are up; the default route's first.
  private func usable(private isPrivate: Bool) throws(Failure) -> [NetworkInterface] {
    let list = interfaces.filter { $0.flags.contains("up") && $0.address.isSpecialPurpose == isPrivate }
    return try sorted(forwardable(list), by: "default,type,size")
  }

  /// Addresses that are reserved for documentation count only if there are no others.
  private func forwardable(_ list: [NetworkInterface]) -> [NetworkInterface] {
    let all = list.filter { $0.flags.contains("forwardable") }
    let real = all.filter { interface in !Self.documentation.contains { $0.contains(interface.address) } }
    return real.isEmpty ? all : real
  }

  private static let documentation =
    ["192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"].compactMap { CIDR($0) }

  func addresses(_ list: [NetworkInterface]) -> String { list.map(\.address.description).joined(separator: " ") }

  /// The addresses of the interfaces whose name matches a regular expression. If it matches whole names, only those
  /// count, so that `eth1` means neither `eth10` nor `veth1`.
  private func named(_ function: String, _ arguments: [String]) throws(Failure) -> [NetworkInterface] {
    guard arguments.count == 1 else { throw .arguments(function: function, "needs the name of an interface") }
    let matchesPart = try matcher(function, arguments[0])
    let matchesWhole = try matcher(function, "^(?:\(arguments[0]))$")
    let matches = interfaces.contains { matchesWhole($0.name) } ? matchesWhole : matchesPart
    return try sorted(interfaces.filter { matches($0.name) }, by: "type,size")
  }

  // MARK: Filters

  /// Of several networks or RFCs, the addresses in the first come first.
  private func included(_ list: [NetworkInterface], _ arguments: [String]) throws(Failure) -> [NetworkInterface] {
    guard arguments.count == 2 else { throw .arguments(function: "include", "needs an attribute and a value") }
    let attribute = arguments[0].lowercased()
    var rest = list
    var result: [NetworkInterface] = []
    for value in ["network", "rfc", "rfcs"].contains(attribute) ? alternatives(arguments[1]) : [arguments[1]] {
      let test = try predicate("include", attribute, value)
      result += rest.filter(test)
      rest.removeAll(where: test)
    }
    return result
  }

  private func excluded(_ list: [NetworkInterface], _ arguments: [String]) throws(Failure) -> [NetworkInterface] {
    guard arguments.count == 2 else { throw .arguments(function: "exclude", "needs an attribute and a value") }
    let test = try predicate("exclude", arguments[0].lowercased(), arguments[1])
    return list.filter { !test($0) }
  }

  private func predicate(
    _ function: String, _ attribute: String, _ value: String
  ) throws(Failure) -> (NetworkInterface) -> Bool {
    switch attribute {
    case "name":
      let matches = try matcher(function, value)
      return { matches($0.name) }
    case "address":
      let matches = try matcher(function, value)
      return { matches($0.address.description) || matches($0.addressWithLength) }
    case "network":
      let networks = try alternatives(value).map { (text) throws(Failure) in
        guard let network = CIDR(text) else { throw .arguments(function: function, "invalid network \(text)") }
        return network
      }
      return { interface in networks.contains { $0.contains(interface.address) } }
    case "flag", "flags":
      // An interface must have all of the states, and be of one of the kinds.
      let wanted = alternatives(value.lowercased())
      let states = wanted.filter(["up", "broadcast", "multicast", "point-to-point", "pointtopoint"].contains)
      let kinds = wanted.filter { !states.contains($0) }
      return { states.allSatisfy($0.has(flag:)) && (kinds.isEmpty || kinds.contains(where: $0.has(flag:))) }
    case "port": return { _ in value == "0" }
    case "type":
      return { interface in
        alternatives(value.lowercased()).contains {
          $0 == "ip" || $0 == (interface.address.isIPv4 ? "ipv4" : "ipv6")
        }
      }
    case "size":
      guard let length = Int(value.hasPrefix("/") ? String(value.dropFirst()) : value) else {
        throw .arguments(function: function, "invalid size \(value)")
      }
      return { $0.network.length == length }
    case "rfc", "rfcs":
      let ranges = try alternatives(value).map { (rfc) throws(Failure) in try Self.ranges(rfc: rfc, function) }
      return { interface in ranges.joined().contains { $0.contains(interface.address) } }
    default: throw .arguments(function: function, "unknown attribute \(attribute)")
    }
  }

  /// The parts separated by `|`.
  private func alternatives(_ value: String) -> [String] { value.split(separator: "|").map(String.init) }

  private static func ranges(rfc: String, _ function: String) throws(Failure) -> [CIDR] {
    switch rfc {
    case "6890": CIDR.specialPurpose
    case "1918": ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"].compactMap { CIDR($0) }
    case "6598": [CIDR("100.64.0.0/10")].compactMap { $0 }
    case "3927": [CIDR("169.254.0.0/16")].compactMap { $0 }
    case "4193": [CIDR("fc00::/7")].compactMap { $0 }
    case "4291": ["::1/128", "fe80::/10", "ff00::/8"].compactMap { CIDR($0) }
    case "5737": documentation.filter(\.network.isIPv4)
    case "5735": documentation.filter(\.network.isIPv4) + [CIDR("198.18.0.0/15")].compactMap { $0 }
    case "1122": ["0.0.0.0/8", "127.0.0.0/8"].compactMap { CIDR($0) }
    case "3330":
      [
        "0.0.0.0/8", "10.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.2.0/24", "192.168.0.0/16",
        "198.18.0.0/15", "224.0.0.0/4", "240.0.0.0/4",
      ].compactMap { CIDR($0) }
    case "3849": [CIDR("2001:db8::/32")].compactMap { $0 }
    case "2544": [CIDR("198.18.0.0/15")].compactMap { $0 }
    case "1112", "5771": [CIDR("224.0.0.0/4")].compactMap { $0 }
    default: throw .arguments(function: function, "unknown RFC \(rfc)")
    }
  }

  /// Returns a predicate that searches for a regular expression.
  private func matcher(_ function: String, _ pattern: String) throws(Failure) -> (String) -> Bool {
    guard let expression = try? Pattern(pattern) else {
      throw .arguments(function: function, "invalid regular expression \(pattern)")
    }
    return { expression.matches($0) }
  }

  // MARK: Order and parts

  private func sorted(_ list: [NetworkInterface], by keys: String) throws(Failure) -> [NetworkInterface] {
    var result = Array(list.enumerated())
    for key in keys.lowercased().filter({ !$0.isWhitespace }).split(separator: ",").reversed() {
      let descending = key.hasPrefix("-")
      let name = key.drop { $0 == "+" || $0 == "-" }
      let text = try sortKey(String(name))
      result = result.enumerated().sorted { a, b in
        let first = text(a.element.element)
        let second = text(b.element.element)
        if first != second { return (first < second) != descending }
        return a.offset < b.offset
      }.map(\.element)
    }
    return result.map(\.element)
  }

  private func sortKey(_ name: String) throws(Failure) -> (NetworkInterface) -> String {
    switch name {
    case "name": return { $0.name }
    case "address": return { Self.hexadecimal($0.address) }
    case "default": return { $0.isDefault ? "0" : "1" }
    case "private": return { $0.address.isSpecialPurpose ? "0" : "1" }
    // Larger networks first.
    case "size": return { String(1000 + $0.network.length) }
    case "type": return { $0.address.isIPv4 ? "0" : "1" }
    case "port": return { _ in "" }
    default: throw .arguments(function: "sort", "unknown key \(name)")
    }
  }

  private static func hexadecimal(_ address: IPAddress) -> String {
    (address.isIPv4 ? "4" : "6") + address.bytes.map { String(256 + Int($0), radix: 16) }.joined()
  }

  private func unique(_ list: [NetworkInterface], _ arguments: [String]) throws(Failure) -> [NetworkInterface] {
    var seen: Set<String> = []
    var result: [NetworkInterface] = []
    for interface in list where seen.insert(try attribute(interface, arguments)).inserted { result.append(interface) }
    return result
  }

  private func number(_ function: String, _ arguments: [String]) throws(Failure) -> Int {
    guard arguments.count == 1, let number = Int(arguments[0]), function != "limit" || number >= 0 else {
      throw .arguments(function: function, "needs a number")
    }
    return number
  }

  /// A negative offset counts from the end.
  private func offset(_ list: [NetworkInterface], _ count: Int) -> [NetworkInterface] {
    count >= 0 ? Array(list.dropFirst(count)) : list.suffix(-max(count, -list.count))
  }

  private func joined(_ list: [NetworkInterface], _ arguments: [String]) throws(Failure) -> String {
    guard arguments.count == 2 else { throw .arguments(function: "join", "needs an attribute and a separator") }
    var parts: [String] = []
    for interface in list { parts.append(try attribute(interface, [arguments[0]])) }
    return parts.joined(separator: arguments[1])
  }
}

extension NetworkInterface {
  /// Whether a flag name matches: those in `flags`, and some derived from them or from the address.
  fileprivate func has(flag: String) -> Bool {
    switch flag {
    case "down": !flags.contains("up")
    case "point-to-point": flags.contains("pointtopoint")
    case "unspecified": address.isUnspecified
    // Interfaces join multicast groups but have no multicast addresses.
    case "interface-local multicast", "link-local multicast": false
    default: flags.contains(flag)
    }
  }
}
