import Model
import Testing

@testable import ProconsulDNS

@Suite("Responses for named ports and virtual IPv6 addresses")
struct NamedPortAnswersTests {
  private let resolver = TestResolver()

  init() {
    let catalog = resolver.catalog
    catalog.addNode("n1", "192.0.2.1")
    catalog.addNode("n2", "192.0.2.2")
    catalog.addService("web", on: "n1", port: 0, tags: ["v2"])
    catalog.addService("web", on: "n2", port: 80)
    catalog.addService("port", on: "n2", port: 81, tags: ["service.x"])
    catalog.change {
      $0.instances[0].service.ports = [
        ServicePort(name: "Metrics", port: 9102), ServicePort(name: "http", port: 8080, isDefault: true),
        ServicePort(name: "query", port: 9000),
      ]
      $0.virtualAddresses = ["web": DNSAddress("240.0.0.1"), "db": DNSAddress("240.0.0.4")].compactMapValues(\.self)
      $0.portAddresses["web"] = ["metrics": ["240.0.0.2"], "query": ["240.0.0.3", "fd00::3"]]
    }
  }

  @Test(arguments: [
    ("v2.web.service.consul", 8080), ("web.service.http.port.consul", 8080), ("web.service.metrics.port.consul", 9102),
    ("_web._tcp.service.METRICS.port.consul", 9102), ("v2.web.service.metrics.port.dc1.consul", 9102),
    ("web.service.metrics.port.dc1.dc.consul", 9102), ("web.service.query.port.consul", 9000),
  ])
  func aNameSelectsThePortAndTheInstancesThatHaveIt(name: String, port: Int) throws {
    let expected = Answer(
      ["\(name). 0 SRV 1 1 \(port) n1.node.dc1.consul."], additional: ["n1.node.dc1.consul. 0 A 192.0.2.1"])
    #expect(try resolver.ask(name, .srv) == expected)
    #expect(try resolver.ask(name) == Answer(["\(name). 0 A 192.0.2.1"]))
  }

  @Test func aPortThatNoInstanceHasDoesNotExist() throws {
    #expect(try resolver.ask("web.service.admin.port.consul", .srv) == .nameError())
    #expect(try resolver.ask("metrics.port.elsewhere.consul") == .nameError())
  }

  @Test(arguments: [
    "port.consul", "metrics.port.consul", "service.metrics.port.consul", "_tcp.service.metrics.port.consul",
    "port.dc1.consul", "metrics.port.dc1.dc.consul",
  ])
  func theNamesAboveItExistForResolversThatAskLabelByLabel(name: String) throws {
    #expect(try resolver.ask(name) == .noData())
  }

  @Test func aServiceMayBeNamedPort() throws {
    let name = "service.x.port.service.consul"
    #expect(try resolver.ask(name) == Answer(["\(name). 0 A 192.0.2.2"]))
  }

  @Test(
    arguments: [
      ("web", "240.0.0.1", "2000::1"), ("metrics.web", "240.0.0.2", "2000::2"), ("query.web", "240.0.0.3", "fd00::3"),
      ("admin.web", nil, nil), ("anything.db", "240.0.0.4", "2000::4"), ("absent", nil, nil),
    ] as [(String, String?, String?)])
  func virtualAddresses(labels: String, ipv4: String?, ipv6: String?) throws {
    let name = "\(labels).virtual.consul"
    var dualStack = resolver
    dualStack.settings.isDualStack = true
    for resolver in [resolver, dualStack] {
      #expect(try resolver.ask(name) == ipv4.map { Answer(["\(name). 0 A \($0)"]) } ?? .noData())
    }
    #expect(try resolver.ask(name, .aaaa) == .noData())
    #expect(try dualStack.ask(name, .aaaa) == ipv6.map { Answer(["\(name). 0 AAAA \($0)"]) } ?? .noData())
  }
}
