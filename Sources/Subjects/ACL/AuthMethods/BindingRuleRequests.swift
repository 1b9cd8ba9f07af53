package import Model
import ProconsulAuthentication
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// One binding rule, by its id.
package struct BindingRuleRead: DescribedQuery, ACLQuery {
  package static let method = "ACL.BindingRuleRead"
  package static var needsLocalTokens: Bool { true }
  package var id = ""

  package init() {}
  package init(id: String) { self.id = id }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Row<ACLBindingRule>?> { state.aclBindingRule(id) }

  package static let arguments = describe("structs.ACLBindingRuleGetRequest") {
    $0.field("BindingRuleID", \.query.id)
  }
  package typealias Response = IndexedReply<BindingRuleContent>
}

package enum BindingRuleContent: IndexedContent {
  package typealias Value = Row<ACLBindingRule>?
  package static let schema = describe("structs.ACLBindingRuleResponse", "BindingRule")
}

/// Binding rules, all or those of an auth method.
package struct BindingRuleList: DescribedQuery, ACLQuery {
  package static let method = "ACL.BindingRuleList"
  package static var needsLocalTokens: Bool { true }
  /// "" for all.
  package var authMethod = ""

  package init() {}
  package init(authMethod: String) { self.authMethod = authMethod }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<ACLBindingRule>]> {
    state.aclBindingRules(authMethod: authMethod)
  }

  package static let arguments = describe("structs.ACLBindingRuleListRequest") {
    $0.field("AuthMethod", \.query.authMethod)
  }
  package typealias Response = IndexedReply<BindingRulesContent>
}

package enum BindingRulesContent: IndexedContent {
  package typealias Value = [Row<ACLBindingRule>]
  package static let schema = describe("structs.ACLBindingRuleListResponse", "BindingRules", .neverNil)
}

/// Creates a binding rule, or changes the one with its id.
package struct BindingRuleSet: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.BindingRuleSet"
  package static let duration = RequestMetrics.duration("acl.bindingrule.upsert")
  package var rule = ACLBindingRule()

  package init() {}

  /// - Parameter rule: with an empty id for a new one.
  package init(_ rule: ACLBindingRule) { self.rule = rule }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLBindingRule> {
    try context.require(.aclWrite)
    let logins = try context.requireLogins()
    var rule = rule
    if rule.id.isEmpty {
      rule.id = ACLIdentifiers.unused { context.state.aclBindingRule($0).value != nil }
    } else {
      try adopt(&rule, context.state)
    }
    if rule.authMethod.isEmpty { throw .invalid("the binding rule has no auth method: set AuthMethod") }
    guard context.state.aclAuthMethod(rule.authMethod).value != nil else {
      throw .invalid("auth method \(rule.authMethod.goQuoted) does not exist: create it first")
    }
    let method = try logins.method(rule.authMethod, context.state).known.method
    do throws(AuthenticationError) {
      try BindingRules.check(rule, method.template, templates: context.state.policyTemplate(named:))
    } catch {
      throw ServerError(error)
    }
    return .committing(
      .setBindingRules(ACLBindingRuleBatchSetRequest([rule])), orFailWith: "the binding rule was not saved"
    ) { [rule] in context.current().aclBindingRule(rule.id).value?.value ?? rule }
  }

  private func adopt(_ rule: inout ACLBindingRule, _ state: StateSnapshot) throws(ServerError) {
    if let problem = ACLIdentifiers.problem(rule.id, table: "binding rule") { throw .invalid(problem) }
    guard let old = state.aclBindingRule(rule.id).value?.value else {
      throw .invalid("binding rule \(rule.id) does not exist: omit the ID to create one")
    }
    rule.id = old.id
    if rule.authMethod.isEmpty { rule.authMethod = old.authMethod }
    if rule.authMethod != old.authMethod {
      throw .invalid("a binding rule keeps its AuthMethod: create a new rule instead")
    }
  }

  package static let arguments = describe("structs.ACLBindingRuleSetRequest") { $0.field("BindingRule", \.write.rule) }
}

/// Deletes a binding rule. Returns false if it does not exist.
package struct BindingRuleDelete: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.BindingRuleDelete"
  package static let duration = RequestMetrics.duration("acl.bindingrule.delete")
  package var id = ""

  package init() {}
  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    _ = try context.requireLogins()
    if let problem = ACLIdentifiers.problem(id, table: "binding rule") { throw .invalid(problem) }
    guard let rule = context.state.aclBindingRule(id).value?.value else { return .immediate(false) }
    return .committing(
      .deleteBindingRules(ACLBindingRuleBatchDeleteRequest([rule.id])), orFailWith: "the binding rule was not deleted"
    ) { true }
  }

  package static let arguments = describe("structs.ACLBindingRuleDeleteRequest") {
    $0.field("BindingRuleID", \.write.id)
  }
  package typealias Response = Bool
}
