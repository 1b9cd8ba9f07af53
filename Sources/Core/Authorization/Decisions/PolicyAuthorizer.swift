import Model

/// The permissions of a token with policies.
package final class PolicyAuthorizer: Authorizer {
  package let accessorID: String
  package let rules: CompiledRules
  package let ownScope: Scope
  private let scope: Scope
  private let defaultRules: CompiledRules
  private let recorder: PermissionRecorder?

  /// - Parameters:
  ///   - accessorID: the accessor ID of the token.
  ///   - ownScope: the namespace of the token.
  ///   - recorder: records each permission that is granted.
  package convenience init(
    accessorID: String, of ownScope: Scope = .default, rules: CompiledRules, recorder: PermissionRecorder? = nil
  ) {
    self.init(accessorID, ownScope, rules, recorder, in: .default)
  }

  private init(
    _ accessorID: String, _ ownScope: Scope, _ defaultRules: CompiledRules, _ recorder: PermissionRecorder?,
    in scope: Scope
  ) {
    self.accessorID = accessorID
    self.ownScope = ownScope
    self.scope = scope
    self.defaultRules = defaultRules
    self.recorder = recorder
    rules = defaultRules.in(scope)
  }

  package func `in`(_ scope: Scope) -> any Authorizer {
    PolicyAuthorizer(accessorID, ownScope, defaultRules, recorder, in: scope)
  }

  func rules(in scope: Scope) -> CompiledRules { defaultRules.in(scope) }

  /// False while the token is being recorded: callers skip their checks for an unlimited token, and the recording needs
  /// to see those checks.
  package var isUnlimited: Bool { rules.isUnlimited && recorder == nil }
  package var identity: RulesIdentity? { defaultRules.identity }
  package var namespaceAccess: NamespaceAccess { recorder != nil && rules.isUnlimited ? .owner : rules.namespaceAccess }
  package var reachesPartition: Bool { rules.reachesPartition }

  package func allows(_ permission: Permission) -> Bool {
    guard let recorder else { return rules.allows(permission) }
    guard wouldAllow(permission) else { return false }
    if let use = PermissionUse(permission, in: scope) { recorder.note(use) }
    return true
  }

  package func willNeed(_ permissions: () -> [Permission]) {
    if recorder != nil { for permission in permissions() { _ = allows(permission) } }
  }

  package func wouldAllow(_ permission: Permission) -> Bool { rules.isUnlimited || rules.allows(permission) }

  package func allowsReadingKeys(under prefix: String) -> Bool? {
    let verdict = rules.allowsReadingKeys(under: prefix)
    if let recorder, verdict == true { recorder.note(PermissionUse(.key, .read, .prefix, prefix, in: scope)) }
    return verdict
  }
}
