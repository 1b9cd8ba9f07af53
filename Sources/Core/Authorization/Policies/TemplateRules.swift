import Model

/// Validates the variables of a template.
package enum TemplateRules {
  /// Why the variables are invalid for the template; nil if they are valid.
  package static func problem(_ template: PolicyTemplate, _ variables: ACLTemplatedPolicyVariables?) -> String? {
    guard template.needsName else { return nil }
    guard let variables else { return "the template needs a name: set TemplateVariables.Name" }
    return nameProblem(template, variables)
  }

  /// Why the name is invalid.
  package static func nameProblem(_ template: PolicyTemplate, _ variables: ACLTemplatedPolicyVariables) -> String? {
    guard template.needsName, !ACLNames.isValidIdentity(variables.name) else { return nil }
    let kind =
      template.stored != nil
      ? "the variable" : template.name == PolicyTemplate.node.name ? "node identity" : "service identity"
    return "\(kind) \(variables.name.goQuoted) has an invalid name. \(allowedCharacters)"
  }

  /// Why a policy cannot be a template; nil if it can.
  package static func problem(ofTemplate policy: ACLPolicy) -> String? {
    guard policy.rules.contains(PolicyTemplate.variable) else {
      return "the rules of a template must contain \(PolicyTemplate.variable)"
    }
    guard !policy.rules.replacing(PolicyTemplate.variable, with: "").contains("{{") else {
      return "\(PolicyTemplate.variable) is the only variable of a template"
    }
    return policy.datacenters.isEmpty
      ? nil : "a template has no Datacenters: set them on the templated policy of a token or role"
  }

  package static let allowedCharacters = "Use lowercase letters and digits, with '-' or '_' between them"
}
