import Model

/// A token that an agent keeps for later. It makes no request while nothing changes, but must not lose its permissions.
package struct HeldToken: Sendable {
  /// "" for the anonymous token.
  package let secret: String
  private let scope: Scope
  private let permissions: @Sendable () -> [Permission]

  /// - Parameter permissions: is called only while the token is recorded.
  package init(
    _ secret: String, in scope: Scope = .default, needs permissions: @escaping @Sendable () -> [Permission] = { [] }
  ) {
    self.secret = secret
    self.scope = scope
    self.permissions = permissions
  }

  package var uses: [PermissionUse] { permissions().compactMap { PermissionUse($0, in: scope) } }
}
