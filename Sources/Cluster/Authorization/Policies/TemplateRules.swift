import Model

/// Validates the variables of a template.
package enum TemplateRules {
  /// Why the variables are invalid for the template; nil if they are valid.
  package static func problem(_ template: PolicyTemplate, _ variables: ACLTemplatedPolicyVariables?) -> String? {
    guard template.needsName else { return nil }
    guard let variables else { return "1 error occurred:\n\t* Invalid type. Expected: object, given: null\n\n" }
    return nameProblem(template, variables)
  }

  /// Why the name is invalid.
  package static func nameProblem(_ template: PolicyTemplate, _ variables: ACLTemplatedPolicyVariables) -> String? {
    guard template.needsName, !ACLNames.isValidIdentity(variables.name) else { return nil }
    let kind = template.name == PolicyTemplate.node.name ? "node identity" : "service identity"
    return "\(kind) \(variables.name.goQuoted) has an invalid name. \(allowedCharacters)"
  }

  package static let allowedCharacters = "Only lowercase alphanumeric characters, '-' and '_' are allowed"
}
