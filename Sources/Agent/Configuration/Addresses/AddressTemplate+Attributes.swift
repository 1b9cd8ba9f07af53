import Model

// The attributes and arithmetic of address templates.
extension AddressTemplate {
  func attribute(_ interface: NetworkInterface, _ arguments: [String]) throws(Failure) -> String {
    guard arguments.count == 1 else { throw .arguments(function: "attr", "needs the name of an attribute") }
    let address = interface.address
    let network = interface.network
    switch arguments[0].lowercased() {
    case "name": return interface.name
    case "flags": return interface.linkFlags
    case "type": return interface.family
    case "address", "host": return address.description
    case "string": return interface.addressWithLength
    // Interfaces have none.
    case "port": return "0"
    case "path": return ""
    case "network": return network.network.description
    case "netmask": return network.mask.description
    case "mask_bits": return String(network.length)
    case "size": return network.addressCount
    case "first_usable": return (network.hostBits < 2 ? network.network : network.address(at: 1)).description
    case "last_usable":
      return network.address(at: address.isIPv4 && network.hostBits >= 2 ? -2 : -1).description
    case "broadcast": return address.isIPv4 ? network.address(at: -1).description : ""
    case "octets": return address.bytes.map { String($0) }.joined(separator: " ")
    case "hex": return address.digits(radix: 16, perByte: 2)
    case "binary": return address.digits(radix: 2, perByte: 8)
    case "uint32": return address.isIPv4 ? String(address.number) : ""
    case "uint128": return address.isIPv4 ? "" : String(address.number)
    default: throw .arguments(function: "attr", "unknown attribute \(arguments[0])")
    }
  }

  /// `math "address" "+1"`, `math "network" "-2"`, `math "mask" "24"`: the same interfaces with changed addresses.
  func calculated(_ list: [NetworkInterface], _ arguments: [String]) throws(Failure) -> [NetworkInterface] {
    guard arguments.count == 2 else { throw .arguments(function: "math", "needs an attribute and a value") }
    var result: [NetworkInterface] = []
    for interface in list {
      var changed = interface
      let network = interface.network
      switch arguments[0].lowercased() {
      case "address": changed.address = interface.address.advanced(by: try Self.distance(arguments[1]))
      case "network": changed.address = network.address(at: try Self.distance(arguments[1]))
      case "mask":
        guard let length = Int(arguments[1]), (0...interface.address.bytes.count * 8).contains(length) else {
          throw .arguments(function: "math", "invalid length of a mask \(arguments[1])")
        }
        changed.address = CIDR(interface.address, length: length).network
        changed.network = CIDR(changed.address, length: min(length, network.length))
        result.append(changed)
        continue
      default: throw .arguments(function: "math", "unknown attribute \(arguments[0])")
      }
      changed.network = CIDR(changed.address, length: network.length)
      result.append(changed)
    }
    return result
  }

  private static func distance(_ text: String) throws(Failure) -> Int64 {
    guard text.hasPrefix("+") || text.hasPrefix("-"), let distance = Int64(text) else {
      throw .arguments(function: "math", "needs a number with its sign, such as +1, not \(text)")
    }
    return distance
  }
}

extension IPAddress {
  fileprivate var number: UInt128 { bytes.reduce(0) { $0 << 8 | UInt128($1) } }

  fileprivate func digits(radix: Int, perByte width: Int) -> String {
    bytes.map { byte in
      let digits = String(byte, radix: radix)
      return String(repeating: "0", count: width - digits.count) + digits
    }.joined()
  }

  /// The address at this distance, wrapping around.
  fileprivate func advanced(by distance: Int64) -> IPAddress {
    var bytes = bytes
    var rest = distance
    for index in bytes.indices.reversed() {
      let sum = Int64(bytes[index]) + (rest & 0xFF)
      bytes[index] = UInt8(truncatingIfNeeded: sum)
      rest = (rest >> 8) + (sum >> 8)
    }
    return IPAddress(bytes)
  }
}

extension CIDR {
  /// The number of host bits.
  fileprivate var hostBits: Int { max(network.bytes.count * 8 - length, 0) }

  fileprivate var mask: IPAddress {
    CIDR(IPAddress([UInt8](repeating: 0xFF, count: network.bytes.count)), length: length).network
  }

  /// As a decimal number.
  fileprivate var addressCount: String {
    // 2^128 does not fit into 128 bits.
    hostBits == 128 ? "340282366920938463463374607431768211456" : String(UInt128(1) << UInt128(hostBits))
  }

  /// The address at this index of the network; negative ones count from its end. The result stays within the network.
  fileprivate func address(at place: Int64) -> IPAddress {
    let moved = network.advanced(by: place)
    return IPAddress(
      zip(mask.bytes, zip(network.bytes, moved.bytes)).map { mask, pair in pair.0 & mask | pair.1 & ~mask })
  }
}
