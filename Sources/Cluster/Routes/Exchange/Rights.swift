import ProconsulAuthorization

/// What the token of a request may do.
package struct Rights {
  package let authorizer: any Authorizer
  /// Whether everything is allowed, so that lists need no filtering.
  package let isUnlimited: Bool
  /// Whether the request has the anonymous token. Nobody is told then that something is kept from them.
  package let isAnonymous: Bool

  package static let unlimited = Rights(AllowAll.shared, isAnonymous: false)

  package init(_ authorizer: any Authorizer, isAnonymous: Bool) {
    self.authorizer = authorizer
    isUnlimited = authorizer.isUnlimited
    self.isAnonymous = isAnonymous
  }

  package func allows(_ permission: Permission) -> Bool { isUnlimited || authorizer.allows(permission) }

  /// - Throws: the answer that a token without this right gets.
  package func require(_ permission: Permission) throws(HTTPError) {
    if let refusal = refusal(of: permission) { throw refusal }
  }

  /// The answer that a token without this right gets; nil for one that has it.
  package func refusal(of permission: Permission) -> HTTPError? {
    allows(permission)
      ? nil : HTTPError(AccessRefusal(permission, accessor: authorizer.accessorID, isAnonymous: isAnonymous))
  }
}
