import Model
import ProconsulAuthorization
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// The default denies. `api` and `db` have a healthy instance, and `web` and the API gateway `gate` may call
/// `api`. The ingress gateway `edge` routes to `db`. `shop` calls `mail`, which is behind the terminating gateway `out`.
@Suite struct PreviewTests {
  private static let provider = #"{"Kind": "jwt-provider", "Name": "p", "JSONWebKeySet": {"Local": {"JWKS": "e30="}}}"#
  private static let gateway =
    #"{"Kind": "api-gateway", "Name": "gate", "Listeners": [{"Name": "l", "Port": 80, "Protocol": "http"}]}"#
  private static let export =
    #"{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "db", "Consumers": [{"Peer": "east"}]}]}"#

  private static func route(to service: String) -> String {
    #"{"Kind": "http-route", "Name": "r", "Parents": [{"Kind": "api-gateway", "Name": "gate"}], "Rules": [{"Services": [{"Name": "\#(service)"}]}]}"#
  }

  private static func ingress(port: Int = 80, host: String = "a.example.com") -> String {
    #"{"Kind": "ingress-gateway", "Name": "edge", "Listeners": [{"Port": \#(port), "Protocol": "http", "Services": [{"Name": "db", "Hosts": ["\#(host)"]}]}]}"#
  }

  private static func terminating(_ service: String) -> String {
    #"{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "\#(service)"}]}"#
  }

  private static func resolver(_ fields: String) -> String {
    #"{"Kind": "service-resolver", "Name": "api", \#(fields)}"#
  }
  private static let emptySubset = #""DefaultSubset": "v2", "Subsets": {"v2": {"Filter": "Node.Node == other"}}"#

  private let catalog = Catalog.keepingConfigHistory()

  init() throws {
    for name in ["api", "db"] {
      var instance = service(name)
      instance.connect.value.native = true
      catalog.register("n", service: instance)
    }
    for name in ["web", "mail"] { catalog.register("n", service: service(name)) }
    let kinds = [
      "gate": ServiceKind.apiGateway, "edge": ServiceKind.ingressGateway, "out": ServiceKind.terminatingGateway,
    ]
    for (name, kind) in kinds {
      var gateway = service(name)
      gateway.kind = kind
      catalog.register("n", service: gateway)
    }
    var upstream = Upstream()
    upstream.destinationName = "mail"
    upstream.localBindPort = 9191
    var sidecar = service("shop-proxy")
    sidecar.kind = ServiceKind.connectProxy
    sidecar.proxy.value.destinationServiceName = "shop"
    sidecar.proxy.value.upstreams = [upstream]
    catalog.register("n", service: sidecar)
    let report = try catalog.applyAll([
      speaking("api", "http"), speaking("db", "http"), admitting("api", [("web", "allow"), ("gate", "allow")]),
      Self.provider, Self.gateway, Self.route(to: "api"), Self.export, Self.ingress(), Self.terminating("*"),
    ])
    try #require(report.problemText == "")
    var binding = APIGatewayBinding(datacenter: "dc1")
    for case .put(let entry) in binding.changes(in: catalog.state, now: Timestamp(seconds: 1)) {
      catalog.write(entry, .upsertStatusIfUnchanged)
    }
  }

  private func effects(of text: String, _ context: WriteContext) throws -> [String] {
    var apply = ConfigApply([text])
    apply.options.isDryRun = true
    let report = try catalog.commit(apply.planned(context))
    try #require(report.problemText == "")
    let calls = report.calls.map { call in
      [call.source, call.upstream, call.destination].compactMap(\.?.name).joined(separator: " ")
        + ": \(call.after)\(call.isRegistered ? " in use" : "")"
    }
    return calls + report.traffic.map(\.text) + report.warnings
  }

  @Test(arguments: [
    (admitting("api", [("web", "allow")]), ["gate api: deny in use"]),
    (
      resolver(emptySubset + #", "Failover": {"*": {"Service": "db"}}"#),
      [
        "gate db: deny in use", "web api db: deny", "through gate would go to subset v2",
        "The failover would send it to db in dc1",
      ]
    ),
    (resolver(#""Failover": {"*": {"Service": "db"}}"#), []),
    (
      resolver(#""Redirect": {"Datacenter": "dc9"}"#),
      ["through gate would go to api in dc9", "to api would go to api in dc9"]
    ),
    (route(to: "db"), ["gate db: deny in use"]),
    (speaking("api", "tcp"), ["gate would lose the listener at port 80", "The protocol changes for api"]),
    (
      #"{"Kind": "service-intentions", "Name": "mail", "JWT": {"Providers": [{"Name": "p"}]}, "Sources": [{"Name": "web", "Action": "allow"}]}"#,
      []
    ),
    (
      #"{"Kind": "service-intentions", "Name": "db", "JWT": {"Providers": [{"Name": "p"}]}, "Sources": [{"Name": "web", "Action": "allow"}]}"#,
      ["web db: conditional"]
    ),
    (provider.replacing(#""p","#, with: #""p", "Issuer": "b","#), ["every call that needs a JWT"]),
    (#"{"Kind": "mesh"}"#, ["applies to all proxies"]),
    (ingress(port: 81), ["edge would lose the listener at port 80", "edge would route to db"]),
    (ingress(host: "*.example.com"), ["Its requests would go to db", "edge would route to db"]),
    (ingress(host: "b.example.com"), ["edge would lose the route for a.example.com", "edge would route to db"]),
    (
      terminating("web"),
      ["traffic to mail would go to mail in dc1, which has no healthy instance", "out would lose the route to mail"]
    ),
    (admitting("db", [("chekout", "allow")]), ["chekout db: allow", "names chekout, but dc1 has no such service"]),
    (admitting("db", [("WEB", "allow")]), ["WEB db: allow", "names WEB"]),
    (
      #"{"Kind": "proxy-defaults", "Name": "global", "Config": {"bind_address": "eth0"}}"#,
      ["The sidecar of shop would get other listening addresses"]
    ),
    (
      route(to: "api").replacing(
        #""Rules": [{"#, with: #""Rules": [{"Filters": {"Headers": [{"Set": {"a": "1%"}}]}, "#),
      ["gate would get other header changes"]
    ),
    (
      route(to: "api").replacing(#""r","#, with: #""new", "Hostnames": ["a.example.com"],"#)
        .replacing(#""Rules": [{"#, with: #""Rules": [{"Matches": [{"Path": {"Match": "prefix", "Value": "/new"}}], "#),
      ["gate would lose the route for a.example.com"]
    ),
    (export.replacing("east", with: "west"), ["The export of db to peer east would end"]),
  ])
  func aChangeHasTheseEffects(entry: String, expected: [String]) throws {
    let found = try effects(of: entry, catalog.context)
    #expect(found.count == expected.count && zip(found, expected).allSatisfy { $0.contains($1) }, "\(found)")
  }

  @Test func filtersTellNothingOfNodesThatTheTokenCannotRead() throws {
    var context = catalog.context
    context.access = RequestAuthorization("t", in: .default, Allowing([.serviceRead("api"), .intentionRead("api")]))
    let found = try effects(of: Self.resolver(Self.emptySubset), context)
    #expect(found.count == 1 && found[0].contains("may be incomplete"))
    #expect(try effects(of: Self.resolver(Self.emptySubset.replacing("other", with: "n")), context) == found)
  }
}
