import AccessControl
import Authentication
import Model
import State
import Telemetry

/// One binding rule, by its id.
public struct BindingRuleRead: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.BindingRuleRead"
  public static var needsLocalTokens: Bool { true }
  public var id = ""

  public init() {}
  public init(id: String) { self.id = id }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<Row<ACLBindingRule>?> { state.aclBindingRule(id) }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLBindingRuleGetRequest") {
    $0.field("BindingRuleID", \.query.id)
  }
  public typealias Response = IndexedReply<BindingRuleContent>
}

public enum BindingRuleContent: IndexedContent {
  public typealias Value = Row<ACLBindingRule>?
  public static let schema = describe("structs.ACLBindingRuleResponse", "BindingRule")
}

/// Binding rules, all or those of an auth method.
public struct BindingRuleList: DescribedQuery, SingleRightQuery {
  public static let method = "ACL.BindingRuleList"
  public static var needsLocalTokens: Bool { true }
  /// "" for all.
  public var authMethod = ""

  public init() {}
  public init(authMethod: String) { self.authMethod = authMethod }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[Row<ACLBindingRule>]> {
    state.aclBindingRules(authMethod: authMethod)
  }

  public var right: Permission { .aclRead }

  public static let arguments = describe("structs.ACLBindingRuleListRequest") {
    $0.field("AuthMethod", \.query.authMethod)
  }
  public typealias Response = IndexedReply<BindingRulesContent>
}

public enum BindingRulesContent: IndexedContent {
  public typealias Value = [Row<ACLBindingRule>]
  public static let schema = describe("structs.ACLBindingRuleListResponse", "BindingRules", .neverNil)
}

/// Creates a binding rule, or changes the one with its id.
public struct BindingRuleSet: DescribedWrite {
  public static let method = "ACL.BindingRuleSet"
  public static let duration = RequestMetrics.duration("acl.bindingrule.upsert")
  public var rule = ACLBindingRule()

  public init() {}

  /// - Parameter rule: with an empty id for a new one.
  public init(_ rule: ACLBindingRule) { self.rule = rule }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLBindingRule> {
    try context.require(.aclWrite)
    let logins = try context.requireLogins()
    var rule = rule
    if rule.id.isEmpty {
      rule.id = ACLIdentifiers.unused { context.state.aclBindingRule($0).value != nil }
    } else {
      try adopt(&rule, context.state)
    }
    if rule.authMethod.isEmpty { throw .invalid("Invalid Binding Rule: no AuthMethod is set") }
    guard context.state.aclAuthMethod(rule.authMethod).value != nil else {
      throw .invalid("cannot find auth method with name \(rule.authMethod.goQuoted)")
    }
    let method = try logins.method(rule.authMethod, context.state).known.method
    do throws(AuthenticationError) {
      try BindingRules.check(rule, method.template)
    } catch {
      throw ServerError(error)
    }
    return .command(.accessControl(.setBindingRules(ACLBindingRuleBatchSetRequest([rule])))) {
      [rule] (result) throws(ServerError) in
      _ = try result.success(prefix: "Failed to apply binding rule upsert request: ")
      return context.current().aclBindingRule(rule.id).value?.value ?? rule
    }
  }

  private func adopt(_ rule: inout ACLBindingRule, _ state: StateSnapshot) throws(ServerError) {
    if let problem = ACLIdentifiers.problem(rule.id, table: "binding rule") { throw .invalid(problem) }
    guard let old = state.aclBindingRule(rule.id).value?.value else {
      throw .invalid("cannot find binding rule \(rule.id)")
    }
    rule.id = old.id
    if rule.authMethod.isEmpty { rule.authMethod = old.authMethod }
    if rule.authMethod != old.authMethod { throw .invalid("the AuthMethod field of an Binding Rule is immutable") }
  }

  public static let arguments = describe("structs.ACLBindingRuleSetRequest") { $0.field("BindingRule", \.write.rule) }
}

/// Deletes a binding rule. Answers false when there is none.
public struct BindingRuleDelete: DescribedWrite {
  public static let method = "ACL.BindingRuleDelete"
  public static let duration = RequestMetrics.duration("acl.bindingrule.delete")
  public var id = ""

  public init() {}
  public init(id: String) { self.id = id }

  public func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    _ = try context.requireLogins()
    if let problem = ACLIdentifiers.problem(id, table: "binding rule") { throw .invalid(problem) }
    guard let rule = context.state.aclBindingRule(id).value?.value else { return .immediate(false) }
    return .command(.accessControl(.deleteBindingRules(ACLBindingRuleBatchDeleteRequest([rule.id])))) {
      (result) throws(ServerError) in
      try result.success(prefix: "Failed to apply binding rule delete request: ")
    }
  }

  public static let arguments = describe("structs.ACLBindingRuleDeleteRequest") {
    $0.field("BindingRuleID", \.write.id)
  }
  public typealias Response = Bool
}
