import Model
import ProconsulKernel

// Which requests of access control the primary datacenter carries out, wherever they are made: it alone changes policies,
// roles and global tokens, and it knows of tokens that are not kept here.

extension PolicySet { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }
extension PolicyDelete { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }
extension RoleSet { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }
extension RoleDelete { package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { true } }

extension TokenSet {
  /// Where a token is does not change, whatever a request says.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool {
    !token.local && (creates || !here.isLocalToken(accessor: token.accessorID))
  }
}

extension TokenClone {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.isLocalToken(accessor: accessor) }
}

extension TokenDelete {
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool { !here.isLocalToken(accessor: accessor) }
}

extension Logout {
  /// Logins in the primary may make global tokens.
  package func isForwardedToPrimary(_ here: ForwardingContext) -> Bool {
    here.state.aclTokenRow(secret: token).map { !$0.value.local } ?? !here.allowsLocalTokens
  }
}

extension TokenRead {
  /// A token that is not here may just have been made there.
  package func forPrimary(_ here: ForwardingContext) -> TokenRead? {
    let isHere =
      switch name {
      case .accessor(let id): here.state.aclToken(accessor: id).value != nil
      case .secret(let secret): here.state.aclTokenRow(secret: secret) != nil
      }
    return here.allowsLocalTokens && isHere ? nil : self
  }
}

extension TokenList {
  /// The primary's own tokens are not this datacenter's.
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
  /// - Throws: where there can be no tokens of one datacenter alone.
  func requireLocalTokens() throws(ServerError) {
    if !allowsLocalTokens { throw .invalid("Local tokens are disabled") }
  }
}

extension ForwardingContext {
  /// Whether a token is known, and known to be of this datacenter alone.
  func isLocalToken(accessor: String) -> Bool { state.aclToken(accessor: accessor).value?.local ?? false }
  func isLocalToken(secret: Secret) -> Bool { state.aclTokenRow(secret: secret)?.value.local ?? false }
}
