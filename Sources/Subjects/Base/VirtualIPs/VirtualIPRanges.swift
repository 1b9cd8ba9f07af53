package import Model
import ProconsulKernel
import ProconsulStore

/// The networks from which new virtual IPs are assigned (`connect.virtual_ip_cidr_v4` and `_v6`).
///
/// Every server assigns addresses when it applies the log, so none may go by its own options. The leader stores its ranges in the
/// system metadata, and all servers read them there.
package struct VirtualIPRanges: Sendable, Equatable {
  fileprivate static let ipv4Key = "virtual-ip-cidr-v4"
  fileprivate static let ipv6Key = "virtual-ip-cidr-v6"

  /// Nil if it is not set.
  package var ipv4: VirtualAddressRange?
  package var ipv6: VirtualAddressRange?

  package init(ipv4: VirtualAddressRange? = nil, ipv6: VirtualAddressRange? = nil) {
    self.ipv4 = ipv4
    self.ipv6 = ipv6
  }

  init(storedIn tables: Tables) {
    func range(_ key: String, isIPv4: Bool) -> VirtualAddressRange? {
      tables.systemMetadata[.of(key)].flatMap { VirtualAddressRange($0.value.value.revealed, isIPv4: isIPv4) }
    }
    self.init(ipv4: range(Self.ipv4Key, isIPv4: true), ipv6: range(Self.ipv6Key, isIPv4: false))
  }

  /// The commands that store these ranges. A range that is not set leaves the stored one as it is.
  func commands(toUpdate state: StateSnapshot) -> [Command] {
    let stored = VirtualIPRanges(storedIn: state.tables)
    let families = [
      (key: Self.ipv4Key, wanted: ipv4, current: stored.ipv4 ?? .defaultIPv4),
      (key: Self.ipv6Key, wanted: ipv6, current: stored.ipv6 ?? .defaultIPv6),
    ]
    return families.compactMap { family in
      guard let wanted = family.wanted, wanted != family.current else { return nil }
      var entry = SystemMetadataEntry()
      entry.key = family.key
      entry.value = Secret(wanted.description)
      return Command(SystemMetadataRequest(.upsert, entry))
    }
  }
}

extension SystemMetadataEntry {
  var features: [LogFeature] {
    [VirtualIPRanges.ipv4Key, VirtualIPRanges.ipv6Key].contains(key.folded) ? [.virtualIPRanges] : []
  }
}

extension StateTransaction {
  /// The new row with free addresses of the stored ranges; nil if one of the ranges is full.
  func placeInConfiguredRanges(_ row: ServiceVirtualIP, offset: VirtualAddressOffset) -> ServiceVirtualIP? {
    let ranges = VirtualIPRanges(storedIn: tables)
    if ranges == VirtualIPRanges() { return row }
    let taken = tables.virtualIPs.index(Schemas.virtualAddressIndex)
    func isFree(_ address: IPAddress) -> Bool { taken.identity(prefix: .of(address.description, closed: true)) == nil }
    guard let ipv4 = (ranges.ipv4 ?? .defaultIPv4).firstAddress(from: offset.value, isFree: isFree),
      case let start = VirtualAddressRange.offset(matching: ipv4),
      let ipv6 = (ranges.ipv6 ?? .defaultIPv6).firstAddress(from: start, isFree: isFree)
    else { return nil }
    var row = row
    if ipv4.description != offset.address { row.ipv4 = ipv4.description }
    if ipv6 != VirtualAddressRange.defaultIPv6(matching: ipv4) { row.ipv6 = ipv6.description }
    return row
  }
}
