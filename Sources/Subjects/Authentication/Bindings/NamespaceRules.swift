package import Model

/// Chooses the namespace of a login's token.
package enum NamespaceRules {
  /// The settings with which a `kubernetes` auth method mirrors the namespaces of service accounts.
  struct Mirroring {
    let isEnabled: Bool
    let prefix: String

    init(_ reader: inout SettingsReader) {
      isEnabled = reader.bool("MapNamespaces")
      prefix = reader.string("ConsulNamespacePrefix")
    }
  }

  /// - Returns: nil for the method's own namespace.
  /// - Throws: `AuthenticationError.rule` if the chosen name is invalid for this identity.
  package static func namespace(of identity: Identity, by method: ACLAuthMethod) throws(AuthenticationError) -> Scope? {
    guard let rule = rules(of: method).first(where: { (try? identity.matches($0.selector)) ?? false }) else {
      return nil
    }
    return try namespace(rule, identity.variables).with(partition: method.scope.partition)
  }

  /// Validates the namespace rules of an auth method.
  ///
  /// - Parameters:
  ///   - template: an example identity of the method.
  ///   - areAllowed: whether the method is allowed to have namespace rules.
  package static func check(_ method: ACLAuthMethod, _ template: Identity, areAllowed: Bool) throws(AuthenticationError)
  {
    for rule in rules(of: method) {
      guard areAllowed else {
        throw .rule("NamespaceRules and MapNamespaces need tenancy.enabled, and a method in the default namespace")
      }
      if rule.bindNamespace.isEmpty { throw .rule("a namespace rule has no BindNamespace") }
      do throws(FilterError) {
        _ = try template.matches(rule.selector)
      } catch {
        throw .rule("the Selector of a namespace rule is invalid: \(error.detail)")
      }
      _ = try namespace(rule, template.variables.mapValues { _ in "fake" })
    }
  }

  private static func rules(of method: ACLAuthMethod) -> [ACLNamespaceRule] {
    var reader = SettingsReader(method.config)
    let mirroring = Mirroring(&reader)
    guard method.type == "kubernetes", mirroring.isEnabled else { return method.namespaceRules }
    var rule = ACLNamespaceRule()
    rule.bindNamespace = mirroring.prefix + "${serviceaccount.namespace}"
    return method.namespaceRules + [rule]
  }

  private static func namespace(_ rule: ACLNamespaceRule, _ variables: [String: String]) throws(AuthenticationError)
    -> Scope
  {
    let name: String
    do throws(Interpolation.Problem) {
      name = try BindingRules.interpolate(rule.bindNamespace, variables)
    } catch {
      throw .rule("BindNamespace: \(error)")
    }
    // An empty attribute must not select the default namespace.
    if name.isEmpty { throw .rule("BindNamespace is empty for this identity") }
    let scope = Scope.default.with(namespace: name)
    if let problem = scope.nameProblem { throw .rule("BindNamespace: \(problem)") }
    return scope
  }
}
