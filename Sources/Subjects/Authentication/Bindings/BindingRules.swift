package import Model
package import ProconsulAuthorization

/// What a binding rule grants to a matching identity.
package enum Binding: Sendable, Equatable {
  case service(String)
  case node(String)
  case role(String)
  case policy(String)
  case template(ACLTemplatedPolicy)
}

/// Evaluates binding rules.
package enum BindingRules {
  /// The bindings of all matching rules, in order. A rule with an invalid selector never matches.
  ///
  /// - Throws: `AuthenticationError.rule` for a matching rule whose name is invalid for this identity.
  package static func bindings(
    of identity: Identity, by rules: [ACLBindingRule], templates: (String) -> PolicyTemplate? = PolicyTemplate.named
  ) throws(AuthenticationError) -> [Binding] {
    let variables = identity.variables
    var bindings: [Binding] = []
    for rule in rules where (try? identity.matches(rule.selector)) ?? false {
      bindings.append(try binding(rule, variables, templates))
    }
    return bindings
  }

  /// Validates a rule with an identity whose attributes are all `fake`.
  ///
  /// - Parameter template: an example identity of the rule's auth method.
  /// - Throws: `AuthenticationError.rule`
  package static func check(
    _ rule: ACLBindingRule, _ template: Identity, templates: (String) -> PolicyTemplate? = PolicyTemplate.named
  ) throws(AuthenticationError) {
    do throws(FilterError) {
      _ = try template.matches(rule.selector)
    } catch {
      throw .rule("invalid Binding Rule: Selector is invalid: \(error.detail)")
    }
    if rule.bindType.isEmpty { throw .rule("Invalid Binding Rule: no BindType is set") }
    if rule.bindVars != nil, rule.bindType != "templated-policy" {
      throw .rule("invalid Binding Rule: only the BindType templated-policy takes BindVars: remove them")
    }
    if rule.bindName.isEmpty { throw .rule("Invalid Binding Rule: no BindName is set") }
    let prefix = "Invalid Binding Rule: invalid BindName or BindVars: "
    guard ["service", "node", "role", "policy", "templated-policy"].contains(rule.bindType) else {
      throw .rule(prefix + "invalid Binding Rule: unknown BindType \(rule.bindType.goQuoted)")
    }
    do throws(AuthenticationError) {
      _ = try binding(rule, template.variables.mapValues { _ in "fake" }, templates)
    } catch {
      throw .rule(prefix + "failed to validate bindType \(rule.bindType.goQuoted): \(error)")
    }
  }

  private static func binding(
    _ rule: ACLBindingRule, _ variables: [String: String], _ templates: (String) -> PolicyTemplate?
  ) throws(AuthenticationError) -> Binding {
    if rule.bindType == "templated-policy" { return .template(try templatedPolicy(rule, variables, templates)) }
    let name: String
    do throws(Interpolation.Problem) {
      name = try interpolate(rule.bindName, variables)
    } catch {
      throw .rule("error interpreting template: \(error)")
    }
    let isValid =
      switch rule.bindType {
      case "service", "node": ACLNames.isValidIdentity(name)
      case "role": ACLNames.isValidRole(name)
      default: ACLNames.problem(ofPolicy: name) == nil
      }
    guard isValid else { throw .rule("invalid bind name: \(name.goQuoted)") }
    switch rule.bindType {
    case "service": return .service(name)
    case "node": return .node(name)
    case "role": return .role(name)
    default: return .policy(name)
    }
  }

  private static func templatedPolicy(
    _ rule: ACLBindingRule, _ variables: [String: String], _ templates: (String) -> PolicyTemplate?
  ) throws(AuthenticationError) -> ACLTemplatedPolicy {
    guard let template = templates(rule.bindName) else {
      throw .rule(
        "BindName is none of the templates in `consul acl templated-policy list`: \(rule.bindName)")
    }
    var policy = ACLTemplatedPolicy()
    policy.templateName = template.name
    policy.templateID = template.id
    if let given = rule.bindVars {
      do throws(Interpolation.Problem) {
        policy.templateVariables = ACLTemplatedPolicyVariables(name: try interpolate(given.name, variables))
      } catch {
        throw .rule("failed to interpret templated policy variables: \(error)")
      }
    }
    if let problem = TemplateRules.problem(template, policy.templateVariables) {
      throw .rule("templated policy failed validation: \(problem)")
    }
    if !template.needsName { policy.templateVariables = nil }
    return policy
  }

  /// Attributes are inserted in lower case, like names of services and nodes.
  static func interpolate(
    _ text: String, _ variables: [String: String]
  ) throws(Interpolation.Problem) -> String {
    // Text without a complete expression is used literally.
    guard let start = text.firstRange(of: "${"), text[start.upperBound...].contains("}") else { return text }
    return try Interpolation(text).text(InterpolationNames(variables: variables.mapValues { $0.lowercased() }))
  }
}
