/// The address at which transparent proxies reach a mesh service.
public struct ServiceVirtualIP: Record {
  public var service = PeeredServiceName()
  /// The offset from 240.0.0.0, as an IPv4-mapped IPv6 address.
  public var ip = Bytes()
  /// Additional addresses assigned by users.
  public var manualIPs: [String] = []
  /// The named port that this address leads to; "" for the address of the service itself.
  public var portName = ""
  /// The addresses, if they come from a configured range and so do not follow from `ip`.
  public var ipv4 = ""
  public var ipv6 = ""
  public var createIndex: UInt64 = 0
  public var modifyIndex: UInt64 = 0

  public init() {}

  public static let schema = Schema<ServiceVirtualIP>("state.ServiceVirtualIP") {
    $0.field("Service", \.service)
    $0.field("IP", \.ip)
    $0.field("ManualIPs", \.manualIPs, .nullWhenEmpty)
    $0.field("PortName", \.portName, [.omitEmpty, .omitEmptyOnWire])
    $0.field("IPv4", \.ipv4, [.omitEmpty, .omitEmptyOnWire])
    $0.field("IPv6", \.ipv6, [.omitEmpty, .omitEmptyOnWire])
    $0.field("CreateIndex", \.createIndex)
    $0.field("ModifyIndex", \.modifyIndex)
  }
}

extension ServiceVirtualIP {
  /// The IPv4 address; nil if the row is not valid.
  package var address: String? { ipv4.isEmpty ? VirtualAddressOffset(ip)?.address : ipv4 }

  /// `address`, followed by the IPv6 address if that does not follow from it.
  package var addresses: [String] { (address.map { [$0] } ?? []) + (ipv6.isEmpty ? [] : [ipv6]) }
}

/// The result of assigning addresses to a service manually.
public struct ManualAddressOutcome: Record {
  /// Whether the service is in the mesh. If not, nothing changes.
  public var isFound = false
  /// The services from which some of the addresses were taken.
  public var losers: [PeeredServiceName] = []

  public init() {}

  public static let schema = Schema<ManualAddressOutcome>("structs.AssignServiceManualVIPsResponse") {
    $0.field("Found", \.isFound)
    $0.field("UnassignedFrom", \.losers, .nullWhenEmpty)
  }
}

/// A released address or, with `isCounter`, the highest one ever allocated.
public struct FreeVirtualIP: Record {
  public var ip = Bytes()
  public var isCounter = false

  public init() {}

  public static let schema = Schema<FreeVirtualIP>("state.FreeVirtualIP") {
    $0.field("IP", \.ip)
    $0.field("IsCounter", \.isCounter)
  }
}

/// An offset in 240.0.0.0/4, the block from which virtual IPs are allocated.
public struct VirtualAddressOffset: Hashable, Comparable, Sendable {
  private static let base: UInt32 = 0xF000_0000
  /// 255.255.255.255 is the broadcast address.
  private static let highest: UInt32 = 0x0FFF_FFFE

  public let value: UInt32

  /// - Returns: nil if the offset is outside the block.
  public init?(_ value: UInt32) {
    guard value >= 1, value <= Self.highest else { return nil }
    self.value = value
  }

  /// Reads the IPv4-mapped form that records store.
  public init?(_ mapped: Bytes) {
    guard mapped.count == 16, mapped.bytes.prefix(10).allSatisfy({ $0 == 0 }), mapped.bytes[10] == 0xFF,
      mapped.bytes[11] == 0xFF
    else { return nil }
    self.init(mapped.bytes.suffix(4).reduce(0) { $0 << 8 | UInt32($1) })
  }

  public var next: VirtualAddressOffset? { VirtualAddressOffset(value + 1) }

  public var mapped: Bytes {
    Bytes([UInt8](repeating: 0, count: 10) + [0xFF, 0xFF] + Self.octets(value))
  }

  /// The address, such as `240.0.0.1`.
  public var address: String { Self.octets(Self.base + value).map(String.init).joined(separator: ".") }

  private static func octets(_ value: UInt32) -> [UInt8] {
    [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) }
  }

  public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
}
