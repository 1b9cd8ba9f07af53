import Model
import ProconsulAuthorization
import ProconsulMeshRules
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// The default denies. `api` and `db` have a healthy instance, and `web` and `gate` may call `api`.
@Suite struct PreviewTests {
  private static let provider = #"{"Kind": "jwt-provider", "Name": "p", "JSONWebKeySet": {"Local": {"JWKS": "e30="}}}"#
  private static let gateway =
    #"{"Kind": "api-gateway", "Name": "gate", "Listeners": [{"Name": "l", "Port": 80, "Protocol": "http"}]}"#
  private static let export =
    #"{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "db", "Consumers": [{"Peer": "east"}]}]}"#

  private static func route(to service: String) -> String {
    #"{"Kind": "http-route", "Name": "r", "Parents": [{"Kind": "api-gateway", "Name": "gate"}], "Rules": [{"Services": [{"Name": "\#(service)"}]}]}"#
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
    let report = try catalog.applyAll([
      speaking("api", "http"), speaking("db", "http"), admitting("api", [("web", "allow"), ("gate", "allow")]),
      Self.provider, Self.gateway, Self.route(to: "api"), Self.export,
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
      ["gate api db: deny in use", "web api db: deny", "The failover would send it to db in dc1"]
    ),
    (resolver(#""Failover": {"*": {"Service": "db"}}"#), []),
    (resolver(#""Redirect": {"Datacenter": "dc9"}"#), ["would go to api in dc9"]),
    (route(to: "db"), ["gate would no longer route to api", "the intentions of db deny its calls"]),
    (speaking("api", "tcp"), ["gate would no longer route to api", "The protocol changes for api"]),
    (
      #"{"Kind": "service-intentions", "Name": "raw", "JWT": {"Providers": [{"Name": "p"}]}, "Sources": [{"Name": "web", "Action": "allow"}]}"#,
      []
    ),
    (
      #"{"Kind": "service-intentions", "Name": "db", "JWT": {"Providers": [{"Name": "p"}]}, "Sources": [{"Name": "web", "Action": "allow"}]}"#,
      ["web db: conditional"]
    ),
    (provider.replacing(#""p","#, with: #""p", "Issuer": "b","#), ["every call that needs a JWT"]),
    (#"{"Kind": "mesh"}"#, ["applies to all proxies"]),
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
