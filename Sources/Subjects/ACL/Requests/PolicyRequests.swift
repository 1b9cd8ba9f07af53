package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// One policy, by its id or its name.
package struct PolicyRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.PolicyRead"
  package var id = ""
  package var name = ""

  package init() {}
  package init(id: String) { self.id = id }
  package init(name: String) { self.name = name }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<ACLPolicy>?> {
    id.isEmpty ? state.aclPolicy(name: name) : state.aclPolicy(id: id)
  }

  package static let arguments = describe("structs.ACLPolicyGetRequest") {
    $0.field("PolicyID", \.query.id)
    $0.field("PolicyName", \.query.name)
  }
  package typealias Response = IndexedReply<PolicyContent>
}

package enum PolicyContent: IndexedContent {
  package typealias Value = Row<ACLPolicy>?
  package static let schema = describe("structs.ACLPolicyResponse", "Policy")
}

/// All policies, without their rules.
package struct PolicyList: PlainQuery, ACLQuery {
  package static let method = "ACL.PolicyList"

  package init() {}

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLPolicyListStub]> {
    state.aclPolicies().map { $0.map { ACLPolicyListStub($0.value) } }
  }

  package typealias Response = IndexedReply<PolicyStubsContent>
}

package enum PolicyStubsContent: IndexedContent {
  package typealias Value = [ACLPolicyListStub]
  package static let schema = describe("structs.ACLPolicyListResponse", "Policies", .neverNil)
}

/// Policies with their rules, by their ids.
package struct PolicyBatchRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.PolicyBatchRead"
  package static var prefersLeader: Bool { true }
  package static var isReplicated: Bool { true }
  package var ids: [String] = []
  /// See `ServerError.outdatedReader`.
  private var enforcesExtensions = false

  package init() {}

  package init(_ ids: [String]) {
    self.ids = ids
    enforcesExtensions = true
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<[ACLPolicy]> {
    let result = evaluate(state)
    if !enforcesExtensions, let feature = result.value.flatMap(\.features).first { throw .outdatedReader(of: feature) }
    return LimitedResult(result)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLPolicy]> {
    QueryResult(
      index: state.aclPolicies().index, value: ids.compactMap { state.aclPolicy(id: $0).value?.value },
      watch: state.aclPolicies().watch)
  }

  package static let arguments = describe("structs.ACLPolicyBatchGetRequest") {
    $0.field("PolicyIDs", \.query.ids)
    $0.field("EnforcesExtensions", \.query.enforcesExtensions, .omitEmptyOnWire)
  }
  package typealias Response = IndexedReply<PoliciesContent>
}

/// Reads the requested policies that are linked to the request's token.
package struct PolicyResolve: OwnLinksQuery {
  package static let method = "ACL.PolicyResolve"
  package var ids: [String] = []

  package init() {}
  package init(_ ids: [String]) { self.ids = ids }

  package func all(in state: StateSnapshot) -> QueryResult<[ACLPolicy]> { PolicyBatchRead(ids).evaluate(state) }

  package static func isLinked(to token: ACLToken, in state: StateSnapshot) -> (ACLPolicy) -> Bool {
    let roles = token.roles.compactMap { state.aclRole(id: $0.id).value }
    let ids = Set((token.policies + roles.flatMap(\.policies)).map(\.id))
    return { ids.contains($0.id) }
  }

  package static let arguments = describe("structs.ACLPolicyBatchGetRequest") { $0.field("PolicyIDs", \.query.ids) }
  package typealias Response = IndexedReply<PoliciesContent>
}

package enum PoliciesContent: IndexedContent {
  package typealias Value = [ACLPolicy]
  package static let schema = describe("structs.ACLPolicyBatchResponse", "Policies")
}

/// Creates a policy, or changes the one with its id.
package struct PolicySet: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.PolicySet"
  package static let duration = RequestMetrics.duration("acl.policy.upsert")
  package var policy = ACLPolicy()
  package var keepsManagement = false

  package init() {}

  /// - Parameter policy: with an empty id for a new one.
  package init(_ policy: ACLPolicy) { self.policy = policy }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLPolicy> {
    try context.require(.aclWrite)
    var policy = policy
    if policy.name.isEmpty { throw .invalid(MatchedPhrase.Recorded.policyNameRequired) }
    if policy.id.isEmpty { try begin(&policy, context.state) } else { try adopt(&policy, context.state) }
    let rules: PolicyRules
    do throws(RuleError) {
      rules = try PolicyRules(
        policy.rules, readsBlocks: context.hasTenancy || context.state.usesNamespaces(policy.id))
      try rules.requireConfined(to: context.state.scope)
      policy.appliesNamespaceBlocks = !rules.blocks.isEmpty
      policy.appliesGlobs = rules.rules.contains(where: \.isGlob)
    } catch {
      throw .invalid(error.description)
    }
    if policy.isTemplate, let problem = TemplateRules.problem(ofTemplate: policy) {
      throw .invalid("Invalid Policy: \(problem)")
    }
    policy.hash = policy.contentHash
    return try commit(policy, rules, because: .write, context)
  }

  /// Stores `policy` exactly as it once was, under its id, even if it has been deleted since.
  package func restore(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLPolicy> {
    let rules = try? PolicyRules(
      policy.rules, readsBlocks: policy.appliesNamespaceBlocks, readsGlobs: policy.appliesGlobs)
    return try commit(policy, rules, because: .rollback, context)
  }

  private func commit(_ policy: ACLPolicy, _ rules: PolicyRules?, because cause: ChangeCause, _ context: WriteContext)
    throws(ServerError) -> PreparedWrite<ACLPolicy>
  {
    try context.requireAllAgents(
      toSupport: policy.features + (rules?.hasWideRuleInBlock == true ? [.wideRulesInBlocks] : []))
    var request = ACLPolicyBatchSetRequest([policy])
    request.author = try context.authorField(cause)
    let write = PreparedWrite.committing(.setPolicies(request), orFailWith: "the policy was not saved") {
      context.current().aclPolicy(id: policy.id).value?.value ?? policy
    }
    return self.policy.id.isEmpty ? write : try checkingLockout(write, context)
  }

  private func begin(_ policy: inout ACLPolicy, _ state: StateSnapshot) throws(ServerError) {
    if let problem = ACLNames.problem(ofPolicy: policy.name) { throw .invalid("Invalid Policy: \(problem)") }
    if state.aclPolicy(name: policy.name).value != nil {
      throw .invalid(MatchedPhrase.nameExists(kind: "Policy", name: policy.name))
    }
    policy.id = ACLIdentifiers.unused { state.aclPolicy(id: $0).value != nil }
  }

  private func adopt(_ policy: inout ACLPolicy, _ state: StateSnapshot) throws(ServerError) {
    if let problem = ACLIdentifiers.problem(policy.id, table: "policy") { throw .invalid(problem) }
    guard let old = state.aclPolicy(id: policy.id).value?.value else {
      throw .invalid(MatchedPhrase.Recorded.unknownPolicy(policy.id))
    }
    policy.id = old.id
    if policy.isTemplate, !old.isTemplate { throw .invalid("a policy cannot become a template: create a new one") }
    // Clients written for Consul do not send this field back.
    policy.isTemplate = old.isTemplate
    if policy.name != old.name {
      if let problem = ACLNames.problem(ofPolicy: policy.name) { throw .invalid("Invalid Policy: \(problem)") }
      if let other = state.aclPolicy(name: policy.name).value?.value, other.id != old.id {
        throw .invalid("another policy is named \(policy.name.goQuoted): choose a different name")
      }
    }
    guard old.isBuiltin else { return }
    if policy.datacenters != old.datacenters {
      throw .invalid("\(old.name) is built in and applies to all datacenters: create your own policy")
    }
    if policy.rules != old.rules {
      throw .invalid("\(old.name) is built in and has fixed rules: create your own policy")
    }
  }

  package static let arguments = describe("structs.ACLPolicySetRequest") {
    $0.field("Policy", \.write.policy)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }
}

/// Deletes a policy. Returns its name, or "" if it does not exist.
package struct PolicyDelete: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.PolicyDelete"
  package static let duration = RequestMetrics.duration("acl.policy.delete")
  package var id = ""

  package init() {}
  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    try prepare(context, because: .write)
  }

  package func prepare(_ context: WriteContext, because cause: ChangeCause) throws(ServerError) -> PreparedWrite<String>
  {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(id, table: "policy") { throw .invalid(problem) }
    guard let policy = context.state.aclPolicy(id: id).value?.value else { return .immediate("") }
    if policy.isBuiltin {
      throw .invalid("\(policy.name) is built in and cannot be deleted: unlink it from tokens and roles instead")
    }
    var request = ACLPolicyBatchDeleteRequest([policy.id])
    request.author = try context.authorField(cause)
    return .committing(.deletePolicies(request), orFailWith: "the policy was not deleted") { policy.name }
  }

  package static let arguments = describe("structs.ACLPolicyDeleteRequest") { $0.field("PolicyID", \.write.id) }
}

extension StateSnapshot {
  /// Whether namespace blocks apply to the policy. A leader configured without namespaces must not disable blocks that
  /// are already in effect.
  fileprivate func usesNamespaces(_ policy: String) -> Bool {
    tables.hasNamespaces || aclPolicy(id: policy).value?.value.appliesNamespaceBlocks == true
  }
}

extension ACLPolicy {
  /// Whether the policy has `namespace` or `partition` blocks that grant nothing, because it was stored without
  /// namespaces.
  package var hasDormantBlocks: Bool {
    guard !appliesNamespaceBlocks, (try? PolicyRules(rules, readsGlobs: appliesGlobs)) != nil else { return false }
    return (try? PolicyRules(rules, readsBlocks: true, readsGlobs: appliesGlobs))?.blocks.isEmpty != true
  }
}
