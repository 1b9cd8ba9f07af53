import Model
import ProconsulMeshRules
import Testing

/// The binding of routes and certificates to API gateways, with their messages.
@Suite struct APIGatewayBindingTests {
  static let now = Timestamp(unixSeconds: 1_700_000_000)
  static let gateway =
    #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "web", "Port": 8443, "Protocol": "http"}, "#
    + #"{"Name": "raw", "Port": 9443, "Protocol": "tcp"}]}"#

  static func httpRoute(_ name: String, _ services: String..., section: String = "", gateway: String = "gw") -> String {
    let list = services.map { #"{"Name": "\#($0)"}"# }.joined(separator: ", ")
    return #"{"Kind": "http-route", "Name": "\#(name)", "Parents": [{"Kind": "api-gateway", "Name": "\#(gateway)", "#
      + #""SectionName": "\#(section)"}], "Rules": [{"Services": [\#(list)]}]}"#
  }
  static func tcpRoute(_ name: String, section: String) -> String {
    #"{"Kind": "tcp-route", "Name": "\#(name)", "Parents": [{"Kind": "api-gateway", "Name": "gw", "#
      + #""SectionName": "\#(section)"}], "Services": [{"Name": "db"}]}"#
  }

  /// Applies the changes of the binding.
  ///
  /// - Returns: the changes in short form.
  @discardableResult
  static func settle(_ entries: inout StoredEntries, at now: Timestamp = now) -> [String] {
    let changes = APIGatewayBinding.changes(in: entries, datacenter: "dc1", now: now)
    for change in changes { entries.apply(change) }
    return changes.map { change in
      if case .delete = change {
        "delete \(change.kind.rawValue)/\(change.name)"
      } else {
        "\(change.kind.rawValue)/\(change.name)"
      }
    }
  }

  static func settled(_ texts: [String]) throws -> StoredEntries {
    var entries = try StoredEntries(texts)
    settle(&entries)
    #expect(APIGatewayBinding.changes(in: entries, datacenter: "dc1", now: now).isEmpty)
    return entries
  }

  static func conditions(_ status: GatewayStatus?) -> [String] {
    (status?.conditions ?? []).map { condition in
      let section = condition.resource.map { $0.sectionName.isEmpty ? "" : " \($0.sectionName)" } ?? ""
      return "\(condition.type)\(section) \(condition.status) \(condition.reason): \(condition.message)"
    }
  }

  static func ofGateway(_ entries: StoredEntries) -> [String] {
    conditions(entries.entry(APIGateway.self, "gw")?.status)
  }
  static func ofRoute(_ entries: StoredEntries) -> [String] {
    conditions(entries.entry(HTTPRoute.self, "r")?.status)
  }

  @Test func aRouteWhoseHostsMissTheListenerIsNotBound() throws {
    let entries = try Self.settled([
      #"{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}"#,
      #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "a", "Port": 1, "Protocol": "http",
      "Hostname": "*.example.com"}]}
      """#,
      #"""
      {"Kind": "http-route", "Name": "r", "Hostnames": ["shop.example.org"], "Parents": [{"Name": "gw"}],
      "Rules": [{"Services": [{"Name": "web"}]}]}
      """#,
    ])
    #expect(
      Self.ofRoute(entries).last
        == "Bound False FailedToBind: gateway gw cannot take route r: listener a accepts only *.example.com; add a "
        + "matching name to Hostnames")
    #expect(entries.entry(BoundAPIGateway.self, "gw")?.listeners.flatMap(\.routes) == [])
  }

  @Test func aGatewayWithoutRoutesHasNoBindings() throws {
    let entries = try Self.settled([Self.gateway])
    #expect(
      Self.ofGateway(entries) == [
        "Accepted True Accepted: gateway is valid",
        "Conflicted raw False NoConflict: listener has no route conflicts",
        "Conflicted web False NoConflict: listener has no route conflicts",
        "ResolvedRefs raw True ResolvedRefs: resolved refs", "ResolvedRefs web True ResolvedRefs: resolved refs",
      ])
    let bound = try #require(entries.entry(BoundAPIGateway.self, "gw"))
    #expect(bound.listeners.map(\.name) == ["web", "raw"])
    #expect(bound.listeners.allSatisfy { $0.routes.isEmpty && $0.certificates.isEmpty })
  }

  struct RouteCase: CustomTestStringConvertible, Sendable {
    let route: String
    let conditions: [String]
    var testDescription: String { conditions.joined(separator: ", ") }
  }
  static let accepted = "Accepted True Accepted: route is valid"
  static let mismatch =
    "Accepted False InvalidDiscoveryChain: route protocol does not match targeted service protocol"

  static let routeCases = [
    RouteCase(
      route: httpRoute("r", "web", section: "web"),
      conditions: [accepted, "Bound web True Bound: successfully bound route"]),
    RouteCase(route: httpRoute("r", "web"), conditions: [accepted, "Bound True Bound: successfully bound route"]),
    RouteCase(
      route: httpRoute("r", "web", "db", section: "web"),
      conditions: [
        mismatch,
        "Bound web False FailedToBind: gateway gw ignores the route until it is accepted; see the Accepted "
          + "condition",
      ]),
    RouteCase(
      route: httpRoute("r", section: "web"),
      conditions: [
        "Accepted False NoUpstreamServicesTargeted: the route has no services; add one",
        "Bound web False FailedToBind: gateway gw ignores the route until it is accepted; see the Accepted "
          + "condition",
      ]),
    RouteCase(
      route: httpRoute("r", "calls", section: "web"),
      conditions: [
        mismatch,
        "Bound web False FailedToBind: gateway gw ignores the route until it is accepted; see the Accepted "
          + "condition",
      ]),
    RouteCase(
      route: httpRoute("r", "web", gateway: "nowhere"),
      conditions: [accepted, "Bound False GatewayNotFound: gateway was not found"]),
    RouteCase(
      route: httpRoute("r", "db", gateway: "nowhere"),
      conditions: [mismatch, "Bound False GatewayNotFound: gateway was not found"]),
    RouteCase(
      route: tcpRoute("t", section: "raw"),
      conditions: [accepted, "Bound raw True Bound: successfully bound route"]),
    RouteCase(
      route: tcpRoute("t2", section: "web"),
      conditions: [
        accepted,
        "Bound web False FailedToBind: gateway gw cannot take route t2: listener web does not speak tcp; "
          + "choose another SectionName",
      ]),
    RouteCase(
      route: httpRoute("r", "web", section: "absent"),
      conditions: [
        accepted,
        "Bound absent False FailedToBind: gateway gw cannot take route r: no http listener matches 'absent'; "
          + "add one, or change SectionName",
      ]),
  ]

  @Test(arguments: routeCases)
  func routesReportWhetherTheyAreBound(_ example: RouteCase) throws {
    let entries = try Self.settled([
      Self.gateway, Texts.defaults("web", "http"), Texts.defaults("calls", "grpc"), example.route,
    ])
    let status = entries.entries(HTTPRoute.self).first?.status ?? entries.entries(TCPRoute.self).first?.status
    #expect(Self.conditions(status) == example.conditions)
  }

  @Test(
    arguments: [
      ("http", "", ["h1", "h2"]), ("grpc", "", ["h2"]), ("http2", "h2", ["h2"]), ("grpc", "h1", []), ("tcp", "", []),
    ] as [(String, String, [String])])
  func aServiceThatNeedsHTTP2IsBoundOnlyToSuchListeners(protocol: String, section: String, bound: [String]) throws {
    let gateway = #"""
      {"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "h1", "Port": 1, "Protocol": "http"},
      {"Name": "h2", "Port": 2, "Protocol": "http2"}, {"Name": "raw", "Port": 3, "Protocol": "tcp"}]}
      """#
    let entries = try Self.settled([
      gateway, Texts.defaults("web", `protocol`), Self.httpRoute("r", "web", section: section),
    ])
    #expect(entries.entry(BoundAPIGateway.self, "gw")?.listeners.filter { !$0.routes.isEmpty }.map(\.name) == bound)
    #expect(Self.ofRoute(entries).first?.hasPrefix("Accepted True") == !bound.isEmpty)
  }

  @Test func boundRoutesAreListedWithTheirServices() throws {
    var entries = try Self.settled([
      Self.gateway, Texts.defaults("web", "http"), Texts.defaults("other", "http"),
      Self.httpRoute("r", "web", "other"), Self.tcpRoute("t", section: "raw"),
    ])
    func text() -> String? { entries.entry(BoundAPIGateway.self, "gw")?.listeners.json }
    let routes = #"[{"Kind":"http-route","Name":"r","SectionName":""}]"#
    let tcpRoutes = #"[{"Kind":"tcp-route","Name":"t","SectionName":""}]"#
    #expect(
      text() == #"[{"Name":"web","Routes":\#(routes),"Certificates":null},"#
        + #"{"Name":"raw","Routes":\#(tcpRoutes),"Certificates":null}]"#)
    func services() -> [String]? { entries.entry(BoundAPIGateway.self, "gw")?.services.routes.map(\.service) }
    #expect(services() == ["db", "other", "web"])
    // A bound route keeps its services.
    entries.put(try StoredEntries.parse(Self.httpRoute("r", "web")))
    Self.settle(&entries)
    #expect(services() == ["db", "other", "web"])
    entries.apply(.delete(.httpRoute, name: "r"))
    #expect(Self.settle(&entries) == ["bound-api-gateway/gw"])
    #expect(services() == ["db"])
  }

  @Test func listenersNeedTheirCertificates() throws {
    let secure =
      #"{"Kind": "api-gateway", "Name": "gw", "Listeners": [{"Name": "s", "Port": 1, "Protocol": "http", "#
      + #""TLS": {"Certificates": [{"Kind": "inline-certificate", "Name": "cert"}]}}]}"#
    // A certificate of another kind does not match.
    var entries = try Self.settled([secure, #"{"Kind": "file-system-certificate", "Name": "cert"}"#])
    #expect(
      Self.ofGateway(entries) == [
        "Accepted False InvalidCertificates: gateway references invalid certificates",
        "Conflicted s False NoConflict: listener has no route conflicts",
        "ResolvedRefs s False InvalidCertificateRef: certificate \"cert\" not found",
      ])
    #expect(entries.entry(BoundAPIGateway.self, "gw")?.listeners.first?.certificates.isEmpty == true)
    entries.put(ConfigEntry(InlineCertificate(name: "cert")))
    #expect(Self.settle(&entries) == ["api-gateway/gw", "bound-api-gateway/gw"])
    #expect(entries.entry(BoundAPIGateway.self, "gw")?.listeners.first?.certificates.map(\.name) == ["cert"])
    #expect(
      Self.ofGateway(entries).first
        == "Accepted True Accepted: gateway is valid")
  }

  @Test func aTCPListenerHasOnlyOneRoute() throws {
    let entries = try Self.settled([
      Self.gateway, Self.tcpRoute("a", section: "raw"), Self.tcpRoute("b", section: "raw"),
    ])
    #expect(
      Self.ofGateway(entries).contains(
        "Conflicted raw True RouteConflict: several routes are attached to this tcp listener; keep one"))
  }

  @Test func conditionsKeepTheirTransitionTime() throws {
    var entries = try Self.settled([Self.gateway, Self.httpRoute("r", "web", section: "web")])
    let later = Timestamp(unixSeconds: 1_700_000_100)
    func times() -> [Timestamp?]? {
      entries.entry(HTTPRoute.self, "r")?.status.conditions.map(\.lastTransitionTime)
    }
    #expect(times() == [Self.now, Self.now])
    entries.put(try StoredEntries.parse(Texts.defaults("web", "http")))
    #expect(Self.settle(&entries, at: later) == ["bound-api-gateway/gw", "http-route/r"])
    #expect(times() == [later, later])
    // The user writes it again.
    let rewritten = try StoredEntries.parse(Self.httpRoute("r", "web", section: "web"))
    let former = try #require(entries.entry(HTTPRoute.self, "r"))
    entries.put(rewritten.keepingStatus(of: ConfigEntry(former)))
    #expect(Self.settle(&entries).isEmpty)
    #expect(times() == [later, later])
  }

  @Test func routesOfADeletedGatewayAreUnbound() throws {
    var entries = try Self.settled([Self.gateway, Texts.defaults("web", "http"), Self.httpRoute("r", "web")])
    entries.apply(.delete(.apiGateway, name: "gw"))
    #expect(Self.settle(&entries) == ["delete bound-api-gateway/gw", "http-route/r"])
    #expect(
      Self.ofRoute(entries)
        == [Self.accepted, "Bound False GatewayNotFound: gateway was not found"])
  }
}

extension [BoundAPIGatewayListener] {
  fileprivate var json: String {
    var writer = JSONWriter()
    encodeJSON(&writer, [])
    return String(decoding: writer.finish(), as: UTF8.self)
  }
}
