import Model
package import ProconsulAuthorization
package import ProconsulKernel

/// Gives every token but `unknown` the same permissions.
package struct Allowing: AuthorizerResolver {
  private struct Some: Authorizer {
    let accessorID = "accessor"
    let isAllowed: @Sendable (Permission) -> Bool

    func allows(_ permission: Permission) -> Bool { isAllowed(permission) }
  }

  private let authorizer: Some

  package init(_ allowed: Set<Permission>) { self.init(where: { allowed.contains($0) }) }
  package init(where isAllowed: @escaping @Sendable (Permission) -> Bool) { authorizer = Some(isAllowed: isAllowed) }

  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    if token == "unknown" { throw .notFound }
    return authorizer
  }

  package func reader() throws(ServerError) -> Reader { try RequestAuthorization("token", in: .default, self).reader() }
}
