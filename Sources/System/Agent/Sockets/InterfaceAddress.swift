package import NIOCore

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// One IP address of one network interface of this host.
package struct InterfaceAddress: Sendable {
  package let name: String
  /// The number by which the system knows the interface.
  package let index: Int
  /// 4 or 16 bytes, in network order.
  package let address: [UInt8]
  package let prefixLength: Int
  /// Some of `up`, `broadcast`, `loopback`, `pointtopoint` and `multicast`.
  package let flags: [String]

  /// All interface addresses, in the order in which the system lists them.
  package static var all: [InterfaceAddress] {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0, let first = list?.pointee else { return [] }
    defer { freeifaddrs(list) }
    return sequence(first: first) { $0.ifa_next?.pointee }.compactMap(InterfaceAddress.init)
  }

  private init?(_ entry: ifaddrs) {
    guard let found = SocketAddress(internet: entry.ifa_addr) else { return nil }
    name = String(cString: entry.ifa_name)
    index = Int(if_nametoindex(entry.ifa_name))
    address = found.addressBytes
    prefixLength =
      entry.ifa_netmask.map { Self.prefixLength(of: $0, isIPv4: found.protocol == .inet) } ?? address.count * 8
    let names = [
      (IFF_UP, "up"), (IFF_BROADCAST, "broadcast"), (IFF_LOOPBACK, "loopback"), (IFF_POINTOPOINT, "pointtopoint"),
      (IFF_MULTICAST, "multicast"),
    ]
    flags = names.filter { entry.ifa_flags & UInt32($0.0) != 0 }.map(\.1)
  }

  private static func prefixLength(of mask: UnsafeMutablePointer<sockaddr>, isIPv4: Bool) -> Int {
    // The offset of the address in `sockaddr_in` and `sockaddr_in6`.
    var range = isIPv4 ? 4..<8 : 8..<24
    #if canImport(Darwin)
      // The system omits the trailing zero bytes of a mask.
      range = range.clamped(to: 0..<Int(mask.pointee.sa_len))
    #endif
    return UnsafeRawBufferPointer(start: mask, count: range.upperBound)[range].reduce(0) { $0 + $1.nonzeroBitCount }
  }

  /// The name of the interface that the default route of IPv4 uses.
  package static var defaultInterface: String? {
    guard ProcFile.isAvailable else {
      let source = defaultSourceAddress
      return all.first { $0.address == source }?.name
    }
    for line in ProcFile.text("/proc/net/route").split(separator: "\n") {
      let columns = line.split(whereSeparator: \.isWhitespace)
      if columns.count > 7, columns[1] == "00000000", columns[7] == "00000000" { return String(columns[0]) }
    }
    return nil
  }

  /// No network has this address (RFC 5737).
  private static var defaultSourceAddress: [UInt8]? {
    try? source(towards: SocketAddress(ipAddress: "203.0.113.1", port: 9))
  }

  /// The address from which this host would send to `destination`. Connecting a UDP socket sends nothing, but makes the kernel
  /// choose a route.
  package static func source(towards destination: SocketAddress) throws(SystemError) -> [UInt8] {
    let socket = try Socket(.datagram, family: destination.protocol)
    defer { socket.close() }
    try socket.connect(to: destination)
    return withUnsafeTemporaryAllocation(byteCount: MemoryLayout<sockaddr_storage>.size, alignment: 8) { storage in
      var size = socklen_t(storage.count)
      let address = storage.baseAddress?.assumingMemoryBound(to: sockaddr.self)
      guard getsockname(socket.descriptor, address, &size) == 0 else { return [] }
      return SocketAddress(internet: address)?.addressBytes ?? []
    }
  }
}
