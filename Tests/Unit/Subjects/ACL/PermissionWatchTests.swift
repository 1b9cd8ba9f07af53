import Basics
import Model
import ProconsulSubjectTestSupport
import Synchronization
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

@Suite struct PermissionWatchTests {
  let catalog = Catalog()

  private func setToken(_ accessor: String, secret: String, policies: [String] = [], roles: [String] = []) {
    var token = ACLToken()
    (token.accessorID, token.secretID) = (accessor, Secret(secret))
    token.policies = policies.map { ACLLink(id: $0, name: "") }
    token.roles = roles.map { ACLLink(id: $0, name: "") }
    var request = ACLTokenBatchSetRequest()
    (request.tokens, request.allowMissingLinks, request.fromReplication) = ([token], true, true)
    catalog.apply(.accessControl(.setTokens(request)))
  }

  private func setPolicy(_ id: String) {
    var policy = ACLPolicy()
    (policy.id, policy.name) = (id, id)
    catalog.apply(.accessControl(.setPolicies(ACLPolicyBatchSetRequest([policy]))))
  }

  private func setRole(_ id: String, policies: [String]) {
    var role = ACLRole()
    (role.id, role.name, role.policies) = (id, id, policies.map { ACLLink(id: $0, name: "") })
    var request = ACLRoleBatchSetRequest()
    (request.roles, request.allowMissingLinks) = ([role], true)
    catalog.apply(.accessControl(.setRoles(request)))
  }

  private final class Flag: Sendable {
    let isSet = Atomic(false)
  }

  /// Whether a change fires the token's watch, both if it comes after the registration and if it comes before.
  private func wakes(_ secret: String, _ change: () -> Void) -> Bool {
    let (seen, flag) = (catalog.state, Flag())
    let points = seen.accessWatch(of: secret)
    let watch = catalog.store.register(points, seen: seen) { _ in flag.isSet.store(true, ordering: .relaxed) }
    change()
    if let watch { catalog.store.cancel(watch) }
    let hasFired = flag.isSet.load(ordering: .relaxed)
    return hasFired && points.contains { $0.differs(seen.tables, catalog.state.tables) }
  }

  /// The versions of what a secret resolves to; nil if it is unknown.
  private func versions(_ secret: String) -> [UInt64]? {
    guard let token = catalog.state.aclTokenRow(secret: Secret(secret))?.value else { return nil }
    let linked = TokenPolicies(token, in: catalog.state, datacenter: nil)
    return [token.modifyIndex] + linked.roles.map(\.modifyIndex) + linked.policies.map(\.modifyIndex)
  }

  @Test func otherTokensPoliciesAndRolesWakeNothing() {
    setToken("a", secret: "own", policies: ["p"], roles: ["r"])
    #expect(!wakes("own") { setToken("b", secret: "other", policies: ["p"]) })
    #expect(!wakes("own") { setPolicy("q") })
    #expect(!wakes("own") { setRole("s", policies: ["p"]) })
    #expect(wakes("own") { setRole("r", policies: ["q"]) })
    #expect(wakes("own") { setPolicy("q") })
  }

  @Test func aTokenWithManyLinksWatchesAllPoliciesButNoOtherToken() {
    setToken("a", secret: "own", policies: (0..<50).map { "p\($0)" })
    #expect(catalog.state.accessWatch(of: "own").count == 3)
    #expect(wakes("own") { setPolicy("p49") })
    #expect(!wakes("own") { setToken("b", secret: "other") })
  }

  @Test(arguments: UInt64(1)...10)
  func everyChangeOfWhatASecretResolvesToFiresItsWatch(_ seed: UInt64) {
    var random = SeededRandom(seed: seed)
    func pick() -> String { ["a", "A", "b", "c"].randomElement(using: &random) ?? "" }
    for step in 0..<300 {
      let before = versions("a")
      let hasFired = wakes("a") {
        switch random.next() % 9 {
        case 0, 1: setToken(pick(), secret: pick(), policies: [pick()], roles: [pick()])
        case 2, 3: setPolicy(pick())
        case 4, 5: setRole(pick(), policies: [pick()])
        case 6: catalog.apply(.accessControl(.deletePolicies(ACLPolicyBatchDeleteRequest([pick()]))))
        case 7: catalog.apply(.accessControl(.deleteRoles(ACLRoleBatchDeleteRequest([pick()]))))
        default: catalog.apply(.accessControl(.deleteTokens(ACLTokenBatchDeleteRequest([pick()]))))
        }
      }
      #expect(hasFired || versions("a") == before, "seed \(seed), step \(step)")
    }
  }
}
