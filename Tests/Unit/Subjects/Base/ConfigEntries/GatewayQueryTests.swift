import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// What config entries of gateways come to, with the services that there are.
@Suite struct GatewayQueryTests {
  let catalog = Catalog()

  init() throws {
    for name in ["consul", "web", "db"] { catalog.register("n", service: service(name, port: 80)) }
    catalog.register("n", service: service("native", port: 81, native: true))
    for name in ["web", "db"] {
      let proxy = service("\(name)-proxy", kind: ServiceKind.connectProxy, port: 20_000, destination: name)
      catalog.register("n", service: proxy)
    }
    catalog.register("n", service: service("edge", kind: ServiceKind.ingressGateway, port: 8443))
    catalog.register("n", service: service("out", kind: ServiceKind.terminatingGateway, port: 8444))
    catalog.write(defaults("web", "http"))
    catalog.write(defaults("native", "http"))
  }

  private func names(_ gateway: String) -> [String] { catalog.state.gatewayServices(gateway).value.map(\.service.name) }
  private func instances(_ result: QueryResult<[ServiceInstance]>) -> [String] { result.value.map(\.service.value.id) }

  @Test func ingressGatewaysLeadToWhatTheirListenersName() throws {
    try catalog.write(
      #"""
      {"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": 8080, "Protocol": "http", "Services": [
      {"Name": "web", "Hosts": ["web.example.com"]}]}, {"Port": 5432, "Protocol": "tcp", "Services": [{"Name": "later"}]}]}
      """#)
    let found = catalog.state.gatewayServices("edge").value
    #expect(found.map(\.service.name) == ["later", "web"] && found.map(\.port) == [5432, 8080])
    #expect(found.map(\.serviceKind) == ["", "service"] && found.map(\.protocol) == ["tcp", "http"])
    #expect(found.last?.hosts == ["web.example.com"] && found.last?.gatewayKind == "ingress-gateway")
    #expect(found.allSatisfy { $0.modifyIndex == catalog.index && !$0.isFromWildcard })
    #expect(instances(catalog.state.ingressNodes("WEB")) == ["edge"])
    #expect(instances(catalog.state.ingressNodes("later")) == ["edge"])
    #expect(instances(catalog.state.ingressNodes("db")) == [])
  }

  @Test func anIngressGatewayForAllLeadsToWhatSpeaksItsProtocolInTheMesh() throws {
    try catalog.write(
      #"""
      {"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": 8080, "Protocol": "http", "Services": [
      {"Name": "*"}]}]}
      """#)
    #expect(names("edge") == ["native", "web"])
    #expect(catalog.state.gatewayServices("edge").value.allSatisfy { $0.isFromWildcard })
    #expect(instances(catalog.state.ingressNodes("web")) == ["edge"])
    #expect(instances(catalog.state.ingressNodes("db")) == [])
  }

  @Test func terminatingGatewaysStandForServicesOutsideTheMesh() throws {
    try catalog.write(
      #"""
      {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "db", "CAFile": "/ca", "SNI": "db.internal"},
      {"Name": "*", "DisableAutoHostRewrite": true}]}
      """#)
    #expect(names("out") == ["db", "web"])
    let found = catalog.state.gatewayServices("out").value
    #expect(found.map(\.caFile) == ["/ca", ""] && found.map(\.sni) == ["db.internal", ""])
    #expect(found.map(\.autoHostRewrite) == [true, false] && found.map(\.isFromWildcard) == [false, true])
    #expect(instances(catalog.state.connectServiceNodes("db")) == ["db-proxy", "out"])
    #expect(instances(catalog.state.healthServiceNodes("web", connect: true)) == ["web-proxy", "out"])
    #expect(instances(catalog.state.connectServiceNodes("native")) == ["native"])
    try catalog.write(
      #"""
      {"Kind": "service-defaults", "Name": "far", "Protocol": "tcp", "Destination": {"Addresses": ["far.example.com"],
      "Port": 443}}
      """#)
    #expect(names("out") == ["db", "far", "web"])
    #expect(catalog.state.gatewayServices("out").value.map(\.serviceKind) == ["service", "destination", "service"])
  }

  /// Whoever waits for one of these answers with the index that it had gets the next one.
  @Test func everyChangeOfALinkRaisesTheIndexOfAllThatShowIt() throws {
    let entry = #"{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}]}"#
    let shown: [@Sendable (StateSnapshot) -> (names: [String], index: UInt64)] = [
      { ($0.gatewayServices("out").value.map(\.service.name), $0.gatewayServices("out").index) },
      { ($0.gatewayServices().value.map(\.service.name), $0.gatewayServices().index) },
      { ($0.connectServiceNodes("new").value.map(\.service.value.id), $0.connectServiceNodes("new").index) },
      { state in
        let found = state.healthServiceNodes("native", connect: true)
        return (found.value.map(\.service.value.id), found.index)
      },
    ]
    let changes: [(Catalog) throws -> Void] = [
      { try $0.write(entry) }, { $0.register("n", service: service("new")) }, { $0.deregister("n", service: "new") },
      { $0.register("m", service: service("native", id: "plain")) },
      { $0.register("m", service: service("native", id: "plain", native: true)) },
      { $0.register("m", service: service("native", id: "plain")) }, { $0.deregister("m", service: "plain") },
      { $0.deregister("n", service: "out") }, { $0.delete(.terminatingGateway, "out") },
    ]
    for (place, change) in changes.enumerated() {
      let before = shown.map { $0(catalog.state) }
      try change(catalog)
      for (old, new) in zip(before, shown.map { $0(catalog.state) }) where old.names != new.names {
        #expect(new.index == catalog.index && new.index > old.index, "change \(place): \(old) \(new)")
      }
    }
    #expect(shown[2](catalog.state).names == [])
  }
}
