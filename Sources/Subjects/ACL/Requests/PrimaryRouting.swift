import Model
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore

// Which ACL requests are forwarded to the primary datacenter. Only the primary changes policies, roles and global tokens, and
// it knows the tokens that are not replicated.

extension PolicyDelete { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }
extension RoleDelete { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }

extension PolicySet {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }

  package var forwardedFeatures: [LogFeature] {
    let hasGlobs = (try? PolicyRules(policy.rules))?.rules.contains(where: \.isGlob) == true
    return policy.features + (hasGlobs ? [.globRules] : [])
  }
}

extension RoleSet {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true }
  package var forwardedFeatures: [LogFeature] { role.replicatedFeatures }
}

extension TokenSet {
  package var forwardedFeatures: [LogFeature] { token.replicatedFeatures }

  /// An existing token stays local or global, whatever the request says.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool {
    !token.local && (creates || !here.isLocalToken(accessor: token.accessorID))
  }
}

extension TokenClone {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.isLocalToken(accessor: accessor) }
}

extension TokenRecord {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.isLocalToken(accessor: accessor) }
}

extension TokenDelete {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.isLocalToken(accessor: accessor) }
}

extension Logout {
  /// Logins in the primary may create global tokens.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool {
    here.state.aclTokenRow(secret: token).map { !$0.value.local } ?? !here.allowsLocalTokens
  }
}

extension TokenRead {
  /// An unknown token may just have been created in the primary.
  package func forPrimary(_ here: ForwardingContext) -> TokenRead? {
    let isHere =
      switch name {
      case .accessor(let id): here.state.aclToken(accessor: id).value != nil
      case .secret(let secret): here.state.aclTokenRow(secret: secret) != nil
      }
    return here.allowsLocalTokens && isHere ? nil : self
  }
}

// Only a datacenter that has a token knows which policies and roles it may read.
extension PolicyResolve { package func forPrimary(_ here: ForwardingContext) -> Self? { here.hasToken ? nil : self } }
extension RoleResolve { package func forPrimary(_ here: ForwardingContext) -> Self? { here.hasToken ? nil : self } }

extension TokenList {
  /// The primary's local tokens do not belong to this datacenter.
  package func forPrimary(_ here: ForwardingContext) -> TokenList? {
    if here.allowsLocalTokens { return nil }
    var copy = self
    copy.includesLocal = false
    return copy
  }
}

extension TokenBatchRead {
  package func forPrimary(_ here: ForwardingContext) -> TokenBatchRead? { here.allowsLocalTokens ? nil : self }
}

extension WriteContext {
  /// - Throws: `ServerError.invalid` if this datacenter cannot have local tokens.
  func requireLocalTokens() throws(ServerError) {
    if !allowsLocalTokens {
      throw .invalid("this datacenter has no local tokens: set acl.enable_token_replication on its servers")
    }
  }
}

extension ForwardingContext {
  fileprivate var hasToken: Bool {
    state.aclTokenRow(secret: token.isEmpty ? ACLToken.anonymousSecret : Secret(token)) != nil
  }

  /// Whether the token exists here and is local.
  func isLocalToken(accessor: String) -> Bool { state.aclToken(accessor: accessor).value?.local ?? false }
}
