import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Virtual addresses follow Consul's rules, except in commands of the first release.
@Suite struct AddressRuleTests {
  private static let intentions =
    #"{"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "allow"}]}"#
  private static let sidecar = service("web-proxy", kind: ServiceKind.connectProxy, destination: "web")

  private func catalog(_ origin: CommandOrigin = .current) -> Catalog {
    let catalog = Catalog()
    catalog.origin = origin
    return catalog
  }

  private func gateway(_ names: String...) -> String {
    let services = names.map { #"{"Name": "\#($0)"}"# }.joined(separator: ",")
    return #"{"Kind": "terminating-gateway", "Name": "out", "Services": [\#(services)]}"#
  }

  @Test(arguments: [(CommandOrigin.current, ["db": 1, "api": 2]), (.firstRelease, ["api": 1, "db": 2])])
  func theDestinationOfAnIntentionTakesAnAddress(origin: CommandOrigin, expected: [String: UInt32]) throws {
    let catalog = catalog(origin)
    try catalog.write(Self.intentions)
    catalog.register("n", service: service("api", native: true))
    catalog.register("n", service: service("db", native: true))
    #expect(catalog.offsets == expected)
  }

  @Test func theWildcardOfAnIntentionTakesNone() throws {
    let catalog = catalog()
    try catalog.write(#"{"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "a", "Action": "deny"}]}"#)
    #expect(catalog.intention(.upsert, "a", "b", value: intentionSource("a")) == .done)
    #expect(catalog.offsets == ["b": 1])
  }

  @Test func intentionsKeepTheAddressUntilTheyAreDeleted() throws {
    let catalog = catalog()
    try catalog.write(Self.intentions)
    catalog.register("n", service: service("db", native: true))
    catalog.deregister("n")
    #expect(catalog.offsets == ["db": 1])
    catalog.delete(.serviceIntentions, "db")
    #expect(catalog.offsets == [:])
  }

  @Test(arguments: [(CommandOrigin.current, ["db": 1, "*": 2]), (.firstRelease, [:])])
  func aTerminatingGatewayTakesAddressesWithoutAnInstance(origin: CommandOrigin, expected: [String: UInt32]) throws {
    let catalog = catalog(origin)
    try catalog.write(gateway("db", "*"))
    #expect(catalog.offsets == expected)
  }

  @Test func aServiceThatLeavesTheGatewayKeepsItsAddressWhileItHasInstances() throws {
    let catalog = catalog()
    catalog.register("n", service: service("db"))
    try catalog.write(gateway("db", "mail"))
    try catalog.write(gateway("other"))
    #expect(catalog.offsets == ["db": 1, "other": 3])
  }

  @Test(arguments: [(CommandOrigin.current, ["web": 1]), (.firstRelease, [:])])
  func theAddressStaysWhenOnlyTheSidecarGoes(origin: CommandOrigin, expected: [String: UInt32]) {
    let catalog = catalog(origin)
    catalog.register("n", service: service("web"))
    catalog.register("n", service: Self.sidecar)
    catalog.deregister("n", service: "web-proxy")
    #expect(catalog.offsets == expected)
    catalog.deregister("n", service: "web")
    #expect(catalog.offsets == [:])
  }

  @Test(arguments: [(CommandOrigin.current, ["c": 2, "d": 3]), (.firstRelease, ["c": 1, "d": 2])])
  func onlyTheAddressReleasedLastIsUsedAgain(origin: CommandOrigin, expected: [String: UInt32]) {
    let catalog = catalog(origin)
    for name in ["a", "b"] { catalog.register("n", service: service(name, native: true)) }
    for name in ["a", "b"] { catalog.deregister("n", service: name) }
    for name in ["c", "d"] { catalog.register("n", service: service(name, native: true)) }
    #expect(catalog.offsets == expected)
  }

  @Test func importedServicesDrawFromTheSamePool() {
    let catalog = catalog()
    catalog.register("n", peer: "east", service: service("web"))
    catalog.register("n", peer: "east", service: Self.sidecar)
    catalog.register("n", service: Self.sidecar)
    #expect(catalog.offsets == ["east/web": 1, "web": 2])
    catalog.deregister("n", peer: "east")
    #expect(catalog.offsets == ["web": 2])
  }

  @Test func addressesOfTheFirstReleaseStayWhenTheRulesChange() throws {
    let catalog = catalog(.firstRelease)
    try catalog.write(Self.intentions)
    for name in ["api", "db"] { catalog.register("n", service: service(name, native: true)) }
    catalog.origin = .current
    for name in ["db", "api", "new"] { catalog.register("m", service: service(name, native: true)) }
    #expect(catalog.offsets == ["api": 1, "db": 2, "new": 3])
  }

  @Test func aLeaderOfConsulBringsItsRulesOnceItAssignsAddresses() throws {
    let catalog = catalog(.consul)
    try catalog.write(gateway("before"))
    var flag = SystemMetadataEntry()
    flag.key = "virtual-ips"
    flag.value = Secret("true")
    catalog.apply(.systemMetadata(SystemMetadataRequest(.upsert, flag)))
    try catalog.write(Self.intentions)
    #expect(catalog.offsets == ["db": 1])
  }
}

extension Catalog {
  /// The assigned addresses as distances from 240.0.0.0, by service.
  fileprivate var offsets: [String: UInt32] {
    var offsets: [String: UInt32] = [:]
    for row in state.tables.virtualIPs.rows.values {
      let service = row.value.service
      let name = service.peer.isEmpty ? service.serviceName.name : "\(service.peer)/\(service.serviceName.name)"
      offsets[name] = VirtualAddressOffset(row.value.ip)?.value
    }
    return offsets
  }
}
