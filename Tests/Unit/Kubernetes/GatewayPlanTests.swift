import Model
import Testing

@testable import ProconsulKubernetes

struct GatewayPlanTests {
  private static let plain = #"{"name": "web", "protocol": "HTTP", "port": 80}"#

  private func object(_ name: String, in namespace: String = "default", _ spec: String) -> KubernetesObject {
    KubernetesObject(["metadata": ["name": .string(name), "namespace": .string(namespace)], "spec": document(spec)])
  }

  /// - Parameter routes: the members of each spec besides its parent.
  private func plan(
    _ listeners: String = plain, more: String = "", routes: [String] = [], _ kind: RouteKind = .http,
    in namespace: String = "default",
    grants: [KubernetesObject] = []
  ) -> GatewayPlan {
    var inputs = GatewayPlan.Inputs(
      backends: BackendResolver(services: [sampleService()], pods: [], grants: grants, Placement()))
    inputs.classes = [object("consul", in: "", #"{"controllerName": "\#(GatewayPlan.controllerName)"}"#)]
    inputs.gateways = [
      object("front", #"{"gatewayClassName": "consul", "listeners": [\#(listeners)]\#(more)}"#),
      object("theirs", #"{"gatewayClassName": "other", "listeners": [\#(Self.plain)]}"#),
    ]
    inputs.routes[kind] = routes.enumerated().map {
      object("route-\($0)", in: namespace, #"{"parentRefs": [{"name": "front", "namespace": "default"}], \#($1)}"#)
    }
    inputs.namespaces = ["red": ["team": "red"]]
    return GatewayPlan(inputs, ServiceOwnership())
  }

  private func rule(_ more: String = "") -> String {
    #""rules": [{"backendRefs": [{"name": "web", "namespace": "default", "port": 80}]\#(more)}]"#
  }

  private func reasons(_ plan: GatewayPlan) -> [String] {
    plan.routes.flatMap(\.parents).map { parent in
      if case .failure(let refusal) = parent.entries { refusal.reason } else { "Accepted" }
    }
  }

  private func httpRoute(_ plan: GatewayPlan) throws -> HTTPRoute {
    try #require(plan.entries.last?.as(HTTPRoute.self))
  }

  @Test func onlyGatewaysOfOurClassesArePlanned() {
    #expect(plan().entries.map(\.name) == ["front"])
  }

  @Test(arguments: [
    (#"{"name": "a", "protocol": "UDP", "port": 53}"#, "UnsupportedProtocol"),
    (#"{"name": "a", "protocol": "HTTP", "port": 20200}"#, "PortUnavailable"),
    (#"{"name": "a", "protocol": "HTTPS", "port": 443}"#, "InvalidCertificateRef"),
    (
      #"{"name": "a", "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": [{"name": "../a"}]}}"#,
      "InvalidCertificateRef"
    ),
    (
      #"{"name": "a", "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": [{"name": "a", "namespace": "b"}]}}"#,
      "RefNotPermitted"
    ),
    (#"{"name": "a", "protocol": "HTTPS", "port": 443, "tls": {"frontendValidation": {"a": 1}}}"#, "UnsupportedValue"),
  ])
  func aListenerThatCannotBeServedOpensNoPort(listener: String, reason: String) throws {
    let gateway = try #require(plan("\(listener), \(Self.plain)").gateways.first)
    #expect(gateway.listeners.map(\.problem?.reason) == [reason, nil])
    #expect(gateway.ports == [80])
  }

  @Test func aGatewayWithAnUnknownFieldGetsNoEntry() {
    let refused = plan(more: #", "addresses": [{"value": "192.0.2.1"}]"#, routes: [rule()])
    #expect(refused.gateways.map(\.refusal?.reason) == ["UnsupportedAddress"])
    #expect(refused.entries.isEmpty)
  }

  @Test(arguments: [
    ("{}", "NotAllowedByListeners"), (#"{"from": "All"}"#, "Accepted"),
    (#"{"from": "Selector", "selector": {"matchLabels": {"team": "red"}}}"#, "Accepted"),
    (
      #"{"from": "Selector", "selector": {"matchExpressions": [{"key": "team", "operator": "NotIn", "values": ["red"]}]}}"#,
      "NotAllowedByListeners"
    ),
  ])
  func aListenerDecidesWhichNamespacesAttach(namespaces: String, reason: String) {
    let listener = #"{"name": "a", "protocol": "HTTP", "port": 80, "allowedRoutes": {"namespaces": \#(namespaces)}}"#
    #expect(reasons(plan(listener, routes: [rule()], in: "red")) == [reason])
  }

  @Test(arguments: [("red", "web"), ("blue", RouteTranslation.deadEnd)])
  func aBackendInAnotherNamespaceNeedsAGrant(granted: String, service: String) throws {
    let from = #"{"group": "\#(GatewayPlan.group)", "kind": "HTTPRoute", "namespace": "\#(granted)"}"#
    let grant = object("grant", #"{"from": [\#(from)], "to": [{"group": "", "kind": "Service"}]}"#)
    let listener = #"{"name": "a", "protocol": "HTTP", "port": 80, "allowedRoutes": {"namespaces": {"from": "All"}}}"#
    let route = try httpRoute(plan(listener, routes: [rule()], in: "red", grants: [grant]))
    #expect(route.rules.flatMap(\.services).map(\.name) == [service])
  }

  @Test func aRouteGetsOnlyTheHostsOfItsListener() throws {
    let listener = #"{"name": "a", "protocol": "HTTP", "port": 80, "hostname": "*.example.com"}"#
    #expect(
      try httpRoute(plan(listener, routes: [#""hostnames": ["a.example.com", "a.example.org"], "# + rule()])).hostnames
        == ["a.example.com"])
    #expect(
      reasons(plan(listener, routes: [#""hostnames": ["example.com"], "# + rule()])) == ["NoMatchingListenerHostname"])
  }

  @Test(arguments: [("/", ["prefix /"]), ("/a.b/", [#"regex /a\.b"#, "prefix /a.b/"])])
  func aPrefixMatchesWholeSegments(prefix: String, expected: [String]) throws {
    let route = try httpRoute(plan(routes: [rule(#", "matches": [{"path": {"value": "\#(prefix)"}}]"#)]))
    #expect(route.rules.flatMap(\.matches).map { "\($0.path.match) \($0.path.value)" } == expected)
  }

  @Test(arguments: [
    #""filters": [{"type": "RequestRedirect"}]"#, #""filters": [{"type": "ExtensionRef"}]"#,
    #""retry": {"attempts": 2}"#,
    #""filters": [{"type": "URLRewrite", "urlRewrite": {"hostname": "a"}}]"#, #""timeouts": {"request": "0s"}"#,
  ])
  func aRouteIsNotServedInPart(member: String) {
    let refused = plan(routes: [rule(", " + member)])
    #expect(reasons(refused) == ["UnsupportedValue"])
    #expect(refused.entries.map(\.kind) == [.apiGateway])
  }

  @Test func aTCPPortHasOneRoute() {
    let both = plan(#"{"name": "a", "protocol": "TCP", "port": 7}"#, routes: [rule(), rule()], .tcp)
    #expect(reasons(both) == ["Accepted", "NotAllowedByListeners"])
  }
}
