import Model
import ProconsulAuthorization

/// What the token of one request may do, found out when it is first asked.
package struct RequestAuthorization: Sendable {
  package let token: String
  package let resolver: any AuthorizerResolver
  /// Whether lists of keys need a right of their own (`acl.enable_key_list_policy`).
  package let listsKeysByPolicy: Bool

  package init(_ token: String, _ resolver: any AuthorizerResolver, listsKeysByPolicy: Bool = false) {
    self.token = token
    self.resolver = resolver
    self.listsKeysByPolicy = listsKeysByPolicy
  }

  /// - Throws: `ServerError.tokenNotFound` or `.notBootstrapped`.
  package func authorizer() throws(ServerError) -> any Authorizer {
    do throws(AccessControlError) {
      return try resolver.authorizer(for: token)
    } catch {
      throw error == .notBootstrapped ? .notBootstrapped : .tokenNotFound
    }
  }

  /// Who reads, as of now.
  /// - Throws: as `authorizer` does.
  package func reader() throws(ServerError) -> Reader { Reader(try authorizer(), self) }

  package func require(_ permission: Permission) throws(ServerError) { try reader().require(permission) }

  /// Nanoseconds until the token stops being valid; nil for never.
  package func lifetime() -> Int64? { resolver.lifetime(of: token) }
}

/// Somebody who follows a stream: when what their token may see changes, the stream ends.
package final class StreamAuthorization: Sendable {
  private let token: String
  private let seen: ObjectIdentifier?
  private let resolver: any AuthorizerResolver

  /// - Parameter authorizer: the rights of the token when the stream began.
  package init(_ token: String, _ authorizer: any Authorizer, _ resolver: any AuthorizerResolver) {
    self.token = token
    seen = authorizer.identity
    self.resolver = resolver
  }

  /// Whether the token may do something else now, or is not valid any more.
  package func hasChanged() -> Bool {
    guard let seen else { return false }
    guard let now = try? resolver.authorizer(for: token) else { return true }
    return now.identity != seen
  }

  /// Nanoseconds until the token stops being valid; nil for never.
  package func lifetime() -> Int64? { resolver.lifetime(of: token) }
}

/// Somebody who reads, and what they may see at one moment.
package struct Reader: Sendable {
  private let authorizer: any Authorizer
  private let access: RequestAuthorization

  fileprivate init(_ authorizer: any Authorizer, _ access: RequestAuthorization) {
    self.authorizer = authorizer
    self.access = access
    isUnlimited = authorizer.isUnlimited
  }

  /// Whether everything may be seen, so that nothing need be looked at.
  package let isUnlimited: Bool
  /// Whether the request has the anonymous token. Nobody is told then that something is kept from them.
  package var isAnonymous: Bool { ACLToken.isAnonymous(secret: access.token) }
  package var token: String { access.token }
  package var listsKeysByPolicy: Bool { access.listsKeysByPolicy }
  /// The same for readers who may see the same; nil where nobody knows.
  package var identity: ObjectIdentifier? { authorizer.identity }

  package func allows(_ permission: Permission) -> Bool { isUnlimited || authorizer.allows(permission) }

  /// The same for nodes and services that a peer may have shared. Those may be seen all or not at all, whatever their names
  /// (Consul documentation, "Establish cluster peering connections").
  ///
  /// - Parameter peer: "" for what is of this cluster.
  package func allows(_ permission: Permission, at peer: String) -> Bool {
    if peer.isEmpty { return allows(permission) }
    return allows(.serviceWriteAny) || (allows(.serviceReadAll) && allows(.nodeReadAll))
  }

  /// Whether every key that begins with `prefix` may be read, or none; nil where it depends on the key.
  package func allowsReadingKeys(under prefix: String) -> Bool? { authorizer.allowsReadingKeys(under: prefix) }

  /// - Throws: `ServerError.denied`.
  package func require(_ permission: Permission) throws(ServerError) {
    if let refusal = refusal(of: permission) { throw .denied(refusal) }
  }

  /// Why this is not allowed; nil if it is.
  package func refusal(of permission: Permission) -> AccessRefusal? {
    allows(permission)
      ? nil : AccessRefusal(permission, accessor: authorizer.accessorID, isAnonymous: isAnonymous)
  }

  /// Who reads with another token of the request; nil for one that does not exist.
  package func with(token: String) -> Reader? {
    let other = RequestAuthorization(token, access.resolver, listsKeysByPolicy: listsKeysByPolicy)
    return try? other.reader()
  }
}
