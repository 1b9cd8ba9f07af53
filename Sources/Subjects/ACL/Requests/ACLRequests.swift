package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

// What the requests about policies, roles, auth methods and binding rules have in common.

/// A read that needs `acl:read`.
package protocol ACLQuery: SinglePermissionQuery, NamespacedQuery {}

extension ACLQuery {
  package var requiredPermission: Permission { .aclRead }
}

/// Reads the requested policies or roles that are linked to the request's token. Client agents use it to resolve a
/// token.
package protocol OwnLinksQuery: DescribedQuery where Reply == [Item] {
  associatedtype Item: Sendable

  /// All requested items, whether or not they are linked to the token.
  func all(in state: StateSnapshot) -> QueryResult<[Item]>
  /// Returns a predicate that selects the items linked to a token.
  static func isLinked(to token: ACLToken, in state: StateSnapshot) -> (Item) -> Bool
}

extension OwnLinksQuery {
  package func evaluate(_ state: StateSnapshot) -> QueryResult<[Item]> {
    var found = all(in: state)
    found.watch = StateSnapshot.accessWatch
    return found
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<[Item]> {
    let isOwn = Self.isLinked(to: try reader.ownToken(in: state), in: state)
    return LimitedResult(evaluate(state).map { $0.filter(isOwn) })
  }

  package func limit(_ reply: inout [Item], to reader: Reader) -> Bool { false }
}

extension PreparedWrite {
  /// - Parameter failure: the start of the error message if the command fails.
  static func committing(
    _ command: AccessControlCommand, orFailWith failure: String, reply: @escaping @Sendable () -> Reply
  ) -> Self {
    .command(Command(command)) { (result) throws(ServerError) in
      _ = try result.success(prefix: failure + ": ")
      return reply()
    }
  }
}
