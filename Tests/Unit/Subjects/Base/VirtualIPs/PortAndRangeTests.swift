import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Virtual IPs of named ports, and from configured ranges.
@Suite struct PortAndRangeTests {
  private let store = StateStore()

  private func apply(_ command: Command) { _ = store.apply(index: store.current.appliedIndex + 1, command) }

  @discardableResult private func register(_ name: String, id: String? = nil, ports: [String] = []) -> Command {
    var service = NodeService()
    service.service = name
    service.id = id ?? name
    service.port = ports.isEmpty ? 80 : 0
    service.ports = ports.enumerated().map { ServicePort(name: $1, port: 80 + $0, isDefault: $0 == 0) }
    service.connect.value.native = true
    var request = RegisterRequest()
    request.node = "n"
    request.address = "192.0.2.1"
    request.service = service
    apply(.register(request))
    return .register(request)
  }

  private func deregister(_ id: String) {
    var request = DeregisterRequest()
    request.node = "n"
    request.serviceID = id
    apply(.deregister(request))
  }

  @discardableResult private func lead(ipv4: String = "", ipv6: String = "") -> [Command] {
    let ranges = VirtualIPRanges(ipv4: .init(ipv4, isIPv4: true), ipv6: .init(ipv6, isIPv4: false))
    let commands = ranges.commands(toUpdate: store.current)
    commands.forEach(apply)
    return commands
  }

  private func addresses(_ service: String) -> [String]? { store.current.virtualIPs(of: service).value?.assigned }
  private func ports(_ service: String) -> [String: [String]] { store.current.portVirtualIPs(of: service).value }

  @Test func eachPortHasAnAddressThatOutlastsItsInstances() {
    #expect(register("web", id: "w1", ports: ["http", "Old"]).features == [.namedPorts, .meshPorts])
    #expect(register("web", id: "w2").features == [])
    #expect(store.current.service("w1", node: "n")?.value.taggedAddresses["consul-virtual"]?.port == 80)
    let before = store.current.portVirtualIPs(of: "web")
    #expect(addresses("web") == ["240.0.0.1"] && before.value == ["http": ["240.0.0.2"], "old": ["240.0.0.3"]])
    deregister("w1")
    #expect(ports("web") == before.value)
    register("web", id: "w3", ports: ["http", "new"])
    #expect(ports("web") == ["http": ["240.0.0.2"], "new": ["240.0.0.4"]])
    #expect(store.current.portVirtualIPs(of: "web").index > before.index)
    deregister("w2")
    deregister("w3")
    #expect(
      addresses("web") == nil && ports("web").isEmpty
        && Subjects.snapshotFormat.recordFeatures(in: store.current).isEmpty)
  }

  @Test func aNewRangeIsForNewServicesOnly() {
    register("old")
    #expect(lead(ipv4: "240.0.0.0/4", ipv6: "2000::/3").isEmpty)
    let commands = lead(ipv4: "10.9.0.0/16", ipv6: "fd00::/64")
    #expect(commands.count == 2 && commands.allSatisfy { $0.features.contains(.virtualIPRanges) })
    #expect(lead().isEmpty && lead(ipv4: "10.9.0.0/16").isEmpty)
    register("old", id: "old-2")
    register("new")
    #expect(addresses("old") == ["240.0.0.1"] && addresses("new") == ["10.9.0.2", "fd00::fa09:2"])
    #expect(Subjects.snapshotFormat.recordFeatures(in: store.current) == [.virtualIPRanges])
  }

  @Test func noAddressIsAssignedTwice() {
    register("a")
    lead(ipv4: "240.0.0.0/30")
    register("b")
    register("c")
    #expect(addresses("b") == ["240.0.0.2"] && addresses("c") == nil)
    deregister("a")
    register("c")
    #expect(addresses("c") == ["240.0.0.1"])
    lead(ipv4: "240.0.0.4/30")
    for name in ["d", "e"] { register(name) }
    lead(ipv4: "240.0.0.0/4")
    for name in ["f", "g", "h", "i"] { register(name) }
    #expect(Set("bcdefghi".compactMap { addresses(String($0))?.first }).count == 8)
  }

  @Test func aSnapshotKeepsAddressesAndRanges() throws {
    lead(ipv4: "10.9.0.0/16")
    register("web", ports: ["http"])
    var bytes: [UInt8] = []
    try store.current.write { bytes += $0 }
    let other = StateStore()
    var rest = bytes[...]
    try other.restore { buffer in
      let piece = rest.prefix(buffer.count)
      buffer.copyBytes(from: piece)
      rest = rest.dropFirst(piece.count)
      return piece.count
    }
    #expect(other.current.virtualIP(of: "web").value == "10.9.0.1")
    #expect(other.current.portVirtualIPs(of: "web").value == ["http": ["10.9.0.2"]])
    #expect(other.current.service("web", node: "n")?.value.defaultPort == 80)
    #expect(VirtualIPRanges(storedIn: other.current.tables).ipv4?.description == "10.9.0.0/16")
  }

  @Test(arguments: [
    ("10.0.0.0/30", true, true), ("10.0.0.0/31", true, false), ("fd00::/126", false, true),
    ("fd00::/127", false, false),
    ("fd00::/64", true, false), ("10.0.0.0/8", false, false), ("0.0.0.0/0", true, false), ("127.9.0.0/16", true, false),
    ("::/64", false, false), ("10.0.0.1", true, false),
  ])
  func usableRanges(text: String, isIPv4: Bool, isUsable: Bool) {
    #expect((VirtualAddressRange(text, isIPv4: isIPv4) != nil) == isUsable)
  }
}
