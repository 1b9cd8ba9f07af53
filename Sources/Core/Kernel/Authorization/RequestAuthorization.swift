import Model
import ProconsulAuthorization

/// The permissions of a request's token, resolved on demand.
package struct RequestAuthorization: Sendable {
  package let token: String
  package let resolver: any AuthorizerResolver
  /// Whether listing keys requires the `list` permission (`acl.enable_key_list_policy`).
  package let listsKeysByPolicy: Bool
  /// The namespace that the request targets.
  package private(set) var scope: Scope

  package init(_ token: String, in scope: Scope, _ resolver: any AuthorizerResolver, listsKeysByPolicy: Bool = false) {
    self.token = token
    self.resolver = resolver
    self.listsKeysByPolicy = listsKeysByPolicy
    self.scope = scope
  }

  package func `in`(_ scope: Scope) -> RequestAuthorization {
    var other = self
    other.scope = scope
    return other
  }

  /// - Throws: `ServerError.tokenNotFound` or `.notBootstrapped`.
  package func authorizer() throws(ServerError) -> any Authorizer {
    do throws(AccessControlError) {
      let authorizer = try resolver.authorizer(for: token)
      return scope.isDefault ? authorizer : authorizer.in(scope)
    } catch {
      if error == .unavailable { throw .noLeader }
      throw error == .notBootstrapped ? .notBootstrapped : .tokenNotFound
    }
  }

  /// The token's current permissions.
  /// - Throws: the same as `authorizer`.
  package func reader() throws(ServerError) -> Reader { Reader(try authorizer(), self) }

  package func require(_ permission: Permission) throws(ServerError) { try reader().require(permission) }

  /// Nanoseconds until the token expires; nil if it never does.
  package func lifetime() -> Int64? { resolver.lifetime(of: token) }
}

/// Detects changes to the permissions of a subscriber's token, which end its stream.
package final class StreamAuthorization: Sendable {
  package let token: String
  private let seen: RulesIdentity?
  private let resolver: any AuthorizerResolver

  /// - Parameter authorizer: the token's permissions when the stream started.
  package init(_ token: String, _ authorizer: any Authorizer, _ resolver: any AuthorizerResolver) {
    self.token = token
    seen = authorizer.identity
    self.resolver = resolver
  }

  /// Whether the token's permissions have changed or it is no longer valid.
  package func hasChanged() -> Bool {
    guard let seen else { return false }
    guard let now = try? resolver.authorizer(for: token) else { return true }
    return now.identity != seen
  }

  /// Nanoseconds until the token expires; nil if it never does.
  package func lifetime() -> Int64? { resolver.lifetime(of: token) }
}

/// The caller of a read, with its permissions at one point in time. It is a class so that it is cheap to pass around.
package final class Reader: Sendable {
  private let authorizer: any Authorizer
  private let access: RequestAuthorization

  fileprivate init(_ authorizer: any Authorizer, _ access: RequestAuthorization) {
    self.authorizer = authorizer
    self.access = access
    isUnlimited = authorizer.isUnlimited
  }

  /// Whether the reader may see everything, so that filtering can be skipped.
  package let isUnlimited: Bool
  /// Whether the request uses the anonymous token. Anonymous callers are not told that results were filtered.
  package var isAnonymous: Bool { ACLToken.isAnonymous(secret: access.token) }
  package var token: String { access.token }

  /// Whether the token has no permission in the namespace of the request.
  package var isOutsider: Bool { !isUnlimited && authorizer.isOutsider(in: access.scope) }
  /// Whether the token has no permission anywhere in the partition of the request.
  package var isOutsideOfPartition: Bool {
    isOutsider && !authorizer.reachesPartition && !ownScope.isInSamePartition(as: scope)
  }

  package var scope: Scope { access.scope }

  /// The namespace that the token itself is in.
  package var ownScope: Scope { authorizer.ownScope }

  /// Whether the token may read what other partitions export to the partition of `scope`.
  package func mayImport(into scope: Scope) -> Bool {
    let authorizer = authorizer.in(ownScope.isInSamePartition(as: scope) ? ownScope : scope)
    return authorizer.allows(.serviceWriteAny)
      || (authorizer.allows(.serviceReadAll) && authorizer.allows(.nodeReadAll))
  }
  /// Whether the token's permissions in its own namespace allow it to read what peers export from the request's
  /// namespace.
  package var mayReadPeers: Bool {
    scope != ownScope && ownScope.isInSamePartition(as: scope) && mayImport(into: scope)
  }

  package var ownsNamespace: Bool { authorizer.namespaceAccess == .owner }

  /// The same token in another namespace.
  package func `in`(_ scope: Scope) -> Reader {
    scope == access.scope ? self : Reader(authorizer.in(scope), access.in(scope))
  }

  /// Rejects a token that has no permission in the namespace, before another error can reveal the namespace's contents.
  package func requireMembership() throws(ServerError) {
    if isOutsider {
      throw .permissionDenied("the token has no permission in namespace \(access.scope.description.goQuoted)")
    }
  }

  package var accessorID: String { authorizer.accessorID }
  package var listsKeysByPolicy: Bool { access.listsKeysByPolicy }
  /// Equal for readers with the same permissions; nil if that cannot be determined.
  package var identity: RulesIdentity? { authorizer.identity }

  package func allows(_ permission: Permission) -> Bool { isUnlimited || authorizer.allows(permission) }

  /// See `Authorizer.wouldAllow`.
  package func wouldAllow(_ permission: Permission) -> Bool { authorizer.wouldAllow(permission) }
  package func willNeed(_ permissions: () -> [Permission]) { authorizer.willNeed(permissions) }

  /// The same for nodes and services that may be imported from a peer. Imported ones are visible all or none,
  /// regardless of their names (Consul documentation, "Establish cluster peering connections").
  ///
  /// - Parameter peer: "" for the local cluster.
  package func allows(_ permission: Permission, at peer: String) -> Bool {
    peer.isEmpty ? allows(permission) : authorizer.allows(permission, at: peer) || mayReadPeers
  }

  /// True if all keys with this prefix are readable, false if none is, nil if it depends on the key.
  package func allowsReadingKeys(under prefix: String) -> Bool? { authorizer.allowsReadingKeys(under: prefix) }

  /// - Throws: `ServerError.denied`.
  package func require(_ permission: Permission) throws(ServerError) {
    if let refusal = refusal(of: permission) { throw .denied(refusal) }
  }

  /// Why the permission is denied; nil if it is granted.
  package func refusal(of permission: Permission) -> AccessRefusal? {
    allows(permission)
      ? nil : AccessRefusal(permission, in: access.scope, accessor: authorizer.accessorID, isAnonymous: isAnonymous)
  }

  /// The reader for another token named in the request; nil if that token does not exist.
  package func with(token: String) -> Reader? {
    let other = RequestAuthorization(token, in: access.scope, access.resolver, listsKeysByPolicy: listsKeysByPolicy)
    return try? other.reader()
  }
}

extension Authorizer {
  /// Rules name local services and nodes. Imported ones are for tokens that are part of the mesh, or may read everything.
  package func allows(_ permission: Permission, at peer: String) -> Bool {
    if peer.isEmpty { return allows(permission) }
    return allows(.serviceWriteAny) || (allows(.serviceReadAll) && allows(.nodeReadAll))
  }
}
