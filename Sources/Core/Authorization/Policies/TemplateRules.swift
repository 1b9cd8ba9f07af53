package import Model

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
    let kind = template.name == PolicyTemplate.node.name ? "node identity" : "service identity"
    return "\(kind) \(variables.name.goQuoted) has an invalid name. \(allowedCharacters)"
  }

  package static let allowedCharacters = "Use lowercase letters and digits, with '-' or '_' between them"
}
