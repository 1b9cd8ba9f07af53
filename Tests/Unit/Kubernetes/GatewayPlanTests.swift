import Model
import ProconsulMeshRules
import Testing

@testable import ProconsulKubernetes

struct GatewayPlanTests {
  private static let plain = #"{"name": "web", "protocol": "HTTP", "port": 80}"#
  private static let secure =
    #"{"name": "a", "protocol": "HTTPS", "port": 443, "tls": {"certificateRefs": [{"name": "late"}, {"name": "good"}]}}"#
  private static let classWithConfig = #"""
    {"controllerName": "\#(GatewayPlan.controllerName)",
     "parametersRef": {"group": "consul.hashicorp.com", "kind": "GatewayClassConfig", "name": "internal"}}
    """#

  private func object(_ name: String, in namespace: String = "default", _ spec: String) -> KubernetesObject {
    KubernetesObject(["metadata": ["name": .string(name), "namespace": .string(namespace)], "spec": document(spec)])
  }

  /// - Parameter routes: the members of each spec besides its parent.
  private func plan(
    _ listeners: String = plain, more: String = "", routes: [String] = [], _ kind: RouteKind = .http,
    in namespace: String = "default", ownership: ServiceOwnership = ServiceOwnership(),
    change: (inout GatewayInputs) -> Void = { _ in }
  ) -> GatewayPlan {
    var inputs = GatewayInputs()
    inputs.services = [sampleService("web", #"{"ports": [{"port": 80, "targetPort": "http"}]}"#)]
    inputs.meshPods = [SamplePod().running].compactMap(\.self)
    inputs.secrets["default/good"] = .success(ListenerCertificate(chain: "Y2hhaW4=", key: Secret("a2V5")))
    inputs.objects[.classes] = [object("consul", in: "", #"{"controllerName": "\#(GatewayPlan.controllerName)"}"#)]
    inputs.objects[.gateways] = [
      object("front", #"{"gatewayClassName": "consul", "listeners": [\#(listeners)]\#(more)}"#),
      object("theirs", #"{"gatewayClassName": "other", "listeners": [\#(Self.plain)]}"#),
    ]
    inputs.objects[kind.collection] = routes.enumerated().map {
      object("route-\($0)", in: namespace, #"{"parentRefs": [{"name": "front", "namespace": "default"}], \#($1)}"#)
    }
    inputs.namespaces = ["red": ["team": "red"]]
    change(&inputs)
    return GatewayPlan(inputs, ownership)
  }

  private func rule(_ more: String = "") -> String {
    #""rules": [{"backendRefs": [{"name": "web", "namespace": "default", "port": 80}]\#(more)}]"#
  }

  private func reasons(_ plan: GatewayPlan) -> [String] {
    plan.routes.flatMap(\.parents).map { parent in
      if case .failure(let refusal) = parent.entries { refusal.reason } else { "Accepted" }
    }
  }

  /// As the servers would store them.
  private func entries(_ plan: GatewayPlan) throws -> [ConfigEntry] {
    try plan.gateways.flatMap(\.entries).map { try $0.wanted.prepared() }
  }

  private func httpRoute(_ plan: GatewayPlan) throws -> HTTPRoute {
    try #require(entries(plan).last?.as(HTTPRoute.self))
  }

  private func backends(_ plan: GatewayPlan) throws -> [RouteDetails.BackendKind] {
    try #require(RouteDetails(of: httpRoute(plan))).rules.flatMap(\.backends).map(\.kind)
  }

  @Test func onlyGatewaysOfOurClassesArePlanned() throws {
    #expect(try entries(plan()).map(\.name) == ["front"])
  }

  @Test(arguments: [
    (#"{"name": "a", "protocol": "UDP", "port": 80}"#, "UnsupportedProtocol"),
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
    let planned = plan("\(listener), \(Self.plain)")
    #expect(planned.gateways.flatMap(\.listeners).map(\.problem?.reason) == [reason, nil])
    #expect(try entries(planned).first?.as(APIGateway.self)?.listeners.map(\.port) == [80])
  }

  @Test(arguments: [("default", false), ("red", true), ("*", true)])
  func aNamespaceThatIsExcludedFromTheMeshRunsNoGateway(denied: String, runs: Bool) {
    var ownership = ServiceOwnership()
    ownership.placement.deniedNamespaces = [denied]
    #expect(plan(ownership: ownership).gateways.map(\.isRunning) == [runs])
  }

  @Test func oneUsableCertificateIsEnough() throws {
    let gateway = try #require(plan(Self.secure).gateways.first)
    #expect(gateway.listeners.map(\.unresolved?.reason) == ["InvalidCertificateRef"])
    #expect(gateway.certificateFiles.values.sorted() == ["Y2hhaW4=", "a2V5"])
  }

  @Test func aListenerThatShouldValidateClientsIsClosed() {
    let frontend = #", "tls": {"frontend": {"default": {"validation": {"mode": "AllowValidOnly"}}}}"#
    let listeners = plan("\(Self.secure), \(Self.plain)", more: frontend).gateways.flatMap(\.listeners)
    #expect(listeners.map(\.problem?.reason) == ["UnsupportedValue", nil])
  }

  @Test func aGatewayWithAnUnknownFieldGetsNoEntry() throws {
    let refused = plan(more: #", "addresses": [{"value": "192.0.2.1"}]"#, routes: [rule()])
    #expect(refused.gateways.map(\.refusal?.reason) == ["UnsupportedAddress"])
    #expect(try entries(refused).isEmpty)
  }

  @Test func aGatewayNeverLosesTheSettingsOfItsClassInSilence() throws {
    func gateway(configs: [KubernetesObject]?, account: KubernetesObject? = nil) throws -> PlannedGateway {
      let planned = plan { inputs in
        inputs.objects[.classes] = [object("consul", in: "", Self.classWithConfig)]
        inputs.objects[.classConfigs] = configs
        inputs.accounts["default/front"] = account
      }
      return try #require(planned.gateways.first)
    }
    let config = object("internal", in: "", #"{"serviceType": "ClusterIP", "deployment": {"minInstances": 3}}"#)
    let workload = GatewayWorkload(
      gateway: try gateway(configs: [config]), injection: InjectionSettings(), apiVersion: "v1")
    #expect(workload.service.spec.text("type") == "ClusterIP" && workload.deployment.spec.integer("replicas") == 3)
    #expect(try gateway(configs: []).refusal?.reason == "InvalidParameters")
    #expect(try gateway(configs: nil, account: workload.account).refusal?.reason == "InvalidParameters")
    #expect(try gateway(configs: nil).refusal == nil)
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

  @Test(arguments: ["red", "blue"])
  func aBackendInAnotherNamespaceNeedsAGrant(granted: String) throws {
    let from = #"{"group": "\#(GatewayPlan.group)", "kind": "HTTPRoute", "namespace": "\#(granted)"}"#
    let grant = object("grant", #"{"from": [\#(from)], "to": [{"group": "", "kind": "Service"}]}"#)
    let listener = #"{"name": "a", "protocol": "HTTP", "port": 80, "allowedRoutes": {"namespaces": {"from": "All"}}}"#
    let planned = plan(listener, routes: [rule()], in: "red") { $0.objects[.grants] = [grant] }
    #expect(try backends(planned) == [granted == "red" ? .mesh : .invalid])
  }

  @Test(arguments: [false, true])
  func aRouteNeverReachesAPodAtAnotherPort(hasAdminPort: Bool) throws {
    let ports: [Dynamic] = [["name": "http", "containerPort": 8080], ["name": "admin", "containerPort": 9090]]
    let pods = [
      SamplePod(container: ["ports": .array(ports)]),
      SamplePod(name: "web-2", container: ["ports": .array(ports.reversed())]),
    ]
    let admin = hasAdminPort ? #", {"port": 90, "targetPort": "admin"}"# : ""
    let planned = plan(routes: [rule()]) {
      $0.services = [sampleService("web", #"{"ports": [{"port": 80, "targetPort": "http"}\#(admin)]}"#)]
      $0.meshPods = pods.compactMap(\.running)
    }
    let backend = try #require(RouteDetails(of: httpRoute(planned))?.rules.first?.backends.first)
    #expect(backend.kind == (hasAdminPort ? .invalid : .mesh))
    #expect(backend.selectedBy == (hasAdminPort ? "" : "web"))
  }

  @Test(arguments: [("default", "billing"), ("consul", "unresolved-backend")])
  func onlyAServiceOfTheInstallationStandsForOneOfTheCatalog(installation: String, service: String) throws {
    let planned = plan(routes: [rule()]) { inputs in
      inputs.installation = installation
      inputs.services = [sampleService(annotations: Dynamic(texts: [CatalogExport.annotation: "billing"]))]
    }
    #expect(try httpRoute(planned).rules.flatMap(\.services).map(\.name) == [service])
  }

  @Test func aRouteGetsOnlyTheHostsOfItsListener() throws {
    let listener = #"{"name": "a", "protocol": "HTTP", "port": 80, "hostname": "*.example.com"}"#
    #expect(
      try httpRoute(plan(listener, routes: [#""hostnames": ["a.example.com", "a.example.org"], "# + rule()])).hostnames
        == ["a.example.com"])
    #expect(
      reasons(plan(listener, routes: [#""hostnames": ["example.com"], "# + rule()])) == ["NoMatchingListenerHostname"])
  }

  @Test func theLargestGatewayAndItsRouteFitIntoTheirEntries() throws {
    let domain = String(repeating: "." + String(repeating: "a", count: 61), count: 4)
    let listeners = (0..<64).map {
      Self.secure.replacing(#""name": "a""#, with: #""name": "l\#($0)", "hostname": "h\#($0)\#(domain)""#)
    }
    let planned = plan(listeners.joined(separator: ","), routes: [rule()])
    #expect(try RouteDetails(of: httpRoute(planned))?.listeners.count == 64)
  }

  @Test(arguments: [
    ("/", ["prefix /"]), ("/a.b/", ["exact /a.b", "prefix /a.b/"]), ("/%7Ea%20", ["exact /~a%20", "prefix /~a%20/"]),
  ])
  func aPrefixMatchesWholeSegments(prefix: String, expected: [String]) throws {
    let route = try httpRoute(plan(routes: [rule(#", "matches": [{"path": {"value": "\#(prefix)"}}]"#)]))
    #expect(route.rules.flatMap(\.matches).map { "\($0.path.match) \($0.path.value)" } == expected)
  }

  @Test(arguments: [
    #""filters": [{"type": "CORS"}]"#, #""retry": {"attempts": 2}"#, #""matches": [{"cookies": ["a"]}]"#,
    #""filters": [{"type": "RequestHeaderModifier", "requestHeaderModifier": {"set": [{"name": "a", "value": "b\n"}]}}]"#,
    #""filters": [{"type": "RequestRedirect", "requestRedirect": {"statusCode": 200}}]"#,
    #""filters": [{"type": "URLRewrite", "urlRewrite": {"path": {"type": "ReplaceFullPath", "replaceFullPath": "a b"}}}]"#,
    #""matches": [{"headers": [{"type": "RegularExpression", "name": "a", "value": "("}]}]"#,
  ])
  func anUnsupportedRuleKeepsItsRequestsAndFails(member: String) throws {
    let refused = plan(routes: [rule(", " + member)])
    #expect(reasons(refused) == ["UnsupportedValue"])
    #expect(try backends(refused) == [.invalid])
    #expect(refused.gateways.flatMap(\.listeners).map(\.attachedRoutes) == [0])
  }

  @Test func aTCPPortHasOneRoute() {
    let both = plan(#"{"name": "a", "protocol": "TCP", "port": 7}"#, routes: [rule(), rule()], .tcp)
    #expect(reasons(both) == ["Accepted", "NotAllowedByListeners"])
  }
}
