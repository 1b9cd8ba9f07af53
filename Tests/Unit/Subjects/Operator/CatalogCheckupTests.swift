import Model
import ProconsulAuthorization
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulKernel
@testable import ProconsulOperator

private struct InAllNamespaces: Authorizer, AuthorizerResolver {
  let allowed: Set<Permission>

  func allows(_ permission: Permission) -> Bool { allowed.contains(permission) }
  func `in`(_ scope: Scope) -> any Authorizer { self }
  func authorizer(for token: String) throws(AccessControlError) -> any Authorizer { self }
}

struct CatalogCheckupTests {
  private let catalog = Catalog()

  private func findings(members: [CatalogCheckup.Member] = [], sizeMax: Int = 1000, allowing: Set<Permission>? = nil)
    -> [Finding]
  {
    var context = WriteContext(state: catalog.state, datacenter: "dc1", components: Components())
    context.access = allowing.map { RequestAuthorization("token", in: .default, InAllNamespaces(allowed: $0)) }
    return CatalogCheckup.findings(in: context, sizeMax: sizeMax) { _ in members }
  }

  private func abandon(_ node: String) { catalog.register(node, checks: [check("serfHealth", .critical)]) }

  @Test func `A tidy catalog passes`() {
    catalog.register("a", service: service("web"))
    #expect(findings().map(\.status) == [.passing])
  }

  @Test func `An agent that the catalog lacks still shows a duplicate node ID`() {
    catalog.register("a")
    let found = findings(members: [("a", true, "1", nil), ("copy", true, "1", nil)])
    #expect(found.map(\.text) == ["Several agents have the node id 1: a, copy."])
  }

  @Test func `What the token may not read is neither named nor called tidy`() {
    for node in ["open", "secret"] { abandon(node) }
    let members: [CatalogCheckup.Member] = [("hidden-1", true, "1", nil), ("hidden-2", true, "1", nil)]
    let found = findings(members: members, allowing: [.nodeRead("open")])
    #expect(found.map(\.status) == [.warning, .unknown] && found.map(\.downNodes) == [["open"], []])
    #expect(findings(allowing: []).map(\.status) == [.unknown])
  }

  @Test func `Many findings and long lists are abridged`() {
    for number in 0..<100 {
      abandon("gone-\(number)")
      catalog.register("gone-\(number)", service: service("web"))
    }
    let found = findings()
    #expect(found.map(\.check) == Array(repeating: "agent gone", count: 11) + ["duplicate id"])
    #expect(
      found.dropFirst(10).first?.text == "90 more of this kind." && found.last?.text.hasSuffix("and 90 more.") == true)
  }

  @Test func `A catalog beyond the limit is unknown, which counts as a warning`() {
    catalog.register("a", service: service("web"))
    let diagnosis = Diagnosis(findings(sizeMax: 1))
    #expect(diagnosis.findings.map(\.status) == [.unknown] && diagnosis.status == .warning)
  }
}
