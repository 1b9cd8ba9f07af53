import Model
import ProconsulAuthorization

/// What the token of a request may do.
package struct TokenPermissions {
  package let authorizer: any Authorizer
  /// Whether everything is allowed, so that lists need no filtering.
  package let isUnlimited: Bool
  /// Whether the request uses the anonymous token, which is never told that results were filtered.
  package let isAnonymous: Bool
  /// The namespace that the permissions apply to.
  package private(set) var scope = Scope.default

  package static let unlimited = TokenPermissions(AllowAll.shared, isAnonymous: false)

  package init(_ authorizer: any Authorizer, isAnonymous: Bool) {
    self.authorizer = authorizer
    isUnlimited = authorizer.isUnlimited
    self.isAnonymous = isAnonymous
  }

  package func `in`(_ scope: Scope) -> TokenPermissions {
    if scope == self.scope { return self }
    var other = TokenPermissions(authorizer.in(scope), isAnonymous: isAnonymous)
    other.scope = scope
    return other
  }

  package var isOutsider: Bool { !isUnlimited && authorizer.isOutsider(in: scope) }

  package func allows(_ permission: Permission) -> Bool { isUnlimited || authorizer.allows(permission) }

  /// - Throws: 403 if the token lacks the permission.
  package func require(_ permission: Permission) throws(HTTPError) {
    if let refusal = refusal(of: permission) { throw refusal }
  }

  /// The 403 response if the token lacks the permission; otherwise nil.
  package func refusal(of permission: Permission) -> HTTPError? {
    allows(permission)
      ? nil : HTTPError(AccessRefusal(permission, in: scope, accessor: authorizer.accessorID, isAnonymous: isAnonymous))
  }
}
