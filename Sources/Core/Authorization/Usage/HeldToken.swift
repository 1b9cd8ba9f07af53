import Model

/// A token that an agent keeps for later use. The token appears in no request while nothing changes, but it must keep
/// its permissions.
package struct HeldToken: Sendable {
  /// The token's secret ID; "" for the anonymous token.
  package let secret: String
  private let scope: Scope
  private let permissions: @Sendable () -> [Permission]

  /// - Parameter permissions: called only while the token is being recorded.
  package init(
    _ secret: String, in scope: Scope = .default, needs permissions: @escaping @Sendable () -> [Permission] = { [] }
  ) {
    self.secret = secret
    self.scope = scope
    self.permissions = permissions
  }

  package var uses: [PermissionUse] { permissions().compactMap { PermissionUse($0, in: scope) } }
}
