import Model
import ProconsulSubjectTestSupport
import Testing

@testable import ProconsulACL
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// What servers of Consul do when they apply a command. The values are those of Consul 1.8.7.
@Suite struct CommandOriginTests {
  private let catalog = Catalog()

  private func weights(afterRegistering weights: Weights?) -> Weights? {
    var web = service("web")
    web.weights = weights
    catalog.register("n", service: web)
    return catalog.state.service("web", node: "n")?.value.weights
  }

  @Test(arguments: [CommandOrigin.consul, .current]) func invalidWeightsBecomeOne(origin: CommandOrigin) {
    catalog.origin = origin
    for (passing, warning) in [(0, 0), (0, 3), (-1, 1), (2, -1), (65536, 1), (1, 65536)] {
      #expect(weights(afterRegistering: Weights(passing: passing, warning: warning)) == Weights(passing: 1, warning: 1))
    }
    #expect(weights(afterRegistering: nil) == Weights(passing: 1, warning: 1))
    for valid in [Weights(passing: 3, warning: 0), Weights(passing: 65535, warning: 65535)] {
      #expect(weights(afterRegistering: valid) == valid)
    }
  }

  @Test func zerosOfTheFirstReleaseStayButCountAsOne() {
    catalog.origin = .firstRelease
    #expect(weights(afterRegistering: Weights(passing: 0, warning: 0)) == Weights(passing: 0, warning: 0))
    #expect(catalog.state.service("web", node: "n")?.value.weight(for: .passing) == 1)
  }

  @Test(arguments: [(CommandOrigin.consul, UInt64(2)), (.current, 1), (.firstRelease, 1)])
  func anEqualConfigEntryThatConsulLoggedGetsANewIndex(origin: CommandOrigin, index: UInt64) {
    catalog.origin = origin
    for _ in 1...2 { catalog.write(defaults("web")) }
    #expect(catalog.write(defaults("web", "http", index: index), .upsertIfUnchanged) == .bool(true))
  }

  @Test(arguments: [(CommandOrigin.consul, "after"), (.current, "after"), (.firstRelease, "before")])
  func aCheckAndSetComparesTheIndexOfTheNodeWithTheName(origin: CommandOrigin, name: String) {
    let id = "00000003-0000-4000-8000-000000000000"
    catalog.origin = origin
    catalog.register("before", id: id)
    var change = TxnNodeOp()
    change.verb = "cas"
    change.node.id = id
    change.node.node = "after"
    var op = TxnOp()
    op.node = Boxed(change)
    var request = TxnRequest()
    request.ops = [op]
    catalog.apply(.txn(request))
    #expect(catalog.state.tables.nodes.rows.values.map(\.name) == [name])
  }

  private func setPolicies(_ names: KeyValuePairs<String, String>) -> CommandResult {
    let policies = names.map { id, name in
      var policy = ACLPolicy()
      policy.id = id
      policy.name = name
      return policy
    }
    return catalog.apply(.accessControl(.setPolicies(ACLPolicyBatchSetRequest(policies))))
  }

  @Test func theSecondPolicyWithANameIsRefused() {
    #expect(setPolicies(["1": "a", "2": "b"]) == .done)
    #expect(setPolicies(["3": "c", "4": "A"]) == .failed(#"another policy is named "A": choose a different name"#))
    #expect(catalog.state.tables.aclPolicies.count == 2)
    #expect(setPolicies(["1": "b", "2": "a"]) == .done)
    catalog.origin = .firstRelease
    #expect(setPolicies(["4": "a"]) == .done)
  }

  @Test func theSecondRoleWithANameIsRefused() {
    let results = ["1", "1", "2"].map { id in
      var role = ACLRole()
      role.id = id
      role.name = "a"
      var request = ACLRoleBatchSetRequest()
      request.roles = [role]
      return catalog.apply(.accessControl(.setRoles(request)))
    }
    #expect(results == [.done, .done, .failed(#"another role is named "a": choose a different name"#)])
  }

  @Test func theSecondTokenWithASecretIsRefused() {
    let results = ["1", "1", "2"].map { accessor in
      var token = ACLToken()
      token.accessorID = accessor
      token.secretID = Secret("secret")
      var request = ACLTokenBatchSetRequest()
      request.tokens = [token]
      return catalog.apply(.accessControl(.setTokens(request)))
    }
    #expect(results == [.done, .done, .failed("the SecretID is already in use: omit it to have one generated")])
  }
}
