import Model

/// A token's level of access to a namespace.
package enum NamespaceAccess: Sendable {
  /// The token has no permission in the namespace, and must learn nothing about it.
  case outsider
  case member
  /// The token is a member that may also change the namespace's record.
  case owner
}

/// The permissions of one token in one namespace, initially the default namespace. Immutable: a changed token gets a
/// new authorizer.
package protocol Authorizer: Sendable {
  /// The accessor ID of the token, for error messages; "" if there is none.
  var accessorID: String { get }
  /// Whether everything is allowed, so that results need no filtering.
  var isUnlimited: Bool { get }
  /// Equal for authorizers with the same rules; nil if unknown.
  var identity: RulesIdentity? { get }
  func allows(_ permission: Permission) -> Bool
  /// Like `allows`, but a recording of the token does not count the check as a use of the permission.
  func wouldAllow(_ permission: Permission) -> Bool
  /// Adds to the token's recording the permissions that its holder will need after a restart. If the token is not being
  /// recorded, `permissions` is not called.
  func willNeed(_ permissions: () -> [Permission])
  /// Whether all keys with this prefix may be read, or none; nil if it depends on the key or is unknown.
  func allowsReadingKeys(under prefix: String) -> Bool?

  /// The namespace that the token itself is in.
  var ownScope: Scope { get }
  var namespaceAccess: NamespaceAccess { get }
  /// Whether the token may read any resource that the partition's namespaces share, such as nodes.
  var reachesPartition: Bool { get }

  /// The token's permissions in another namespace.
  func `in`(_ scope: Scope) -> any Authorizer
}

extension Authorizer {
  package var accessorID: String { "" }
  package var isUnlimited: Bool { false }
  package var identity: RulesIdentity? { nil }
  package func wouldAllow(_ permission: Permission) -> Bool { isUnlimited || allows(permission) }
  package func willNeed(_ permissions: () -> [Permission]) {}
  package func allowsReadingKeys(under prefix: String) -> Bool? { isUnlimited ? true : nil }
  /// - Parameter scope: the namespace that this authorizer applies to.
  package func isOutsider(in scope: Scope) -> Bool { namespaceAccess == .outsider && scope != ownScope }

  package var ownScope: Scope { .default }
  package var namespaceAccess: NamespaceAccess { .member }
  package var reachesPartition: Bool { namespaceAccess != .outsider }
  package func `in`(_ scope: Scope) -> any Authorizer { scope.isDefault || isUnlimited ? self : DenyAll.shared }
}

/// Allows everything, for agents without ACLs.
package final class AllowAll: Authorizer {
  package static let shared = AllowAll()
  package init() {}
  package var isUnlimited: Bool { true }
  package func allows(_ permission: Permission) -> Bool { true }
}

/// Denies everything.
package final class DenyAll: Authorizer {
  package static let shared = DenyAll()
  package init() {}
  package func allows(_ permission: Permission) -> Bool { false }
  package var namespaceAccess: NamespaceAccess { .outsider }
}

/// Resolves the token of a request to its permissions. Called for each request on its event loop: uses only memory.
package protocol AuthorizerResolver: Sendable {
  /// - Parameter token: the secret ID; "" for the anonymous token.
  /// - Throws: `AccessControlError.notFound` or `.notBootstrapped` if no valid token has this secret; `.unavailable`.
  func authorizer(for token: String) throws(AccessControlError) -> any Authorizer

  /// Whether `authorizer` has the token in memory. If not, call `find` first.
  func knows(_ token: String) -> Bool

  /// Fetches the token; `done` runs on any thread once `authorizer` has it.
  func find(_ token: String, _ done: @escaping @Sendable () -> Void)

  /// The remaining lifetime of the token in nanoseconds; nil if it never expires.
  func lifetime(of token: String) -> Int64?
}

extension AuthorizerResolver {
  package func knows(_ token: String) -> Bool { true }
  package func find(_ token: String, _ done: @escaping @Sendable () -> Void) { done() }
  package func lifetime(of token: String) -> Int64? { nil }
}

/// Allows everything, with any token or none.
package struct OpenResolver: AuthorizerResolver {
  package init() {}
  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer { AllowAll.shared }
}

/// Why a token was rejected.
package enum AccessControlError: Error, Equatable {
  /// No token has this secret.
  case notFound
  /// The ACL system has not been bootstrapped: there are no tokens at all.
  case notBootstrapped
  /// This server is waiting for the leader's state, which may contain the token.
  case unavailable
  case denied(Permission)

  /// The error for a request with a token before the ACL system was bootstrapped.
  package static let notBootstrappedText =
    MatchedPhrase.aclNotBootstrapped
}

/// A missing permission: the token, the access level and the resource.
package struct AccessRefusal: Error, Equatable, Sendable, CustomStringConvertible {
  package var permission: Permission
  /// "" if the token has no accessor ID.
  package var accessor: String
  /// Whether the request carried no token.
  package var isAnonymous: Bool
  /// The namespace in which the token lacks the permission.
  package var scope = Scope.default

  package init(_ permission: Permission, in scope: Scope = .default, accessor: String, isAnonymous: Bool) {
    let resource = permission.target.resource
    if !resource.isOfDatacenter { self.scope = resource.isNamespaced ? scope : scope.defaultNamespace }
    self.permission = permission
    self.accessor = accessor
    self.isAnonymous = isAnonymous
  }

  /// The description without "Permission denied: ".
  package var reason: String {
    let words = permission.words
    let lack =
      "lacks permission '\(words.access)'" + (words.resource.flatMap { $0.isEmpty ? nil : " on \"\($0)\"" } ?? "")
      + (scope.isDefault ? "" : Self.namespaceWords + scope.description)
    if isAnonymous {
      return "anonymous token \(lack). \(MatchedPhrase.Recorded.anonymousTokenHint)"
    }
    return accessor.isEmpty ? "token \(lack)" : "token with AccessorID '\(accessor)' \(lack)"
  }

  package var description: String { "\(MatchedPhrase.permissionDenied): " + reason }

  /// Precedes the namespace in the message. The namespace is not quoted, because the parser takes the last quote as the
  /// end of the resource's name.
  private static let namespaceWords = " in namespace "

  /// Parses a description; nil for other strings. Servers exchange errors as strings, so the wording up to the resource's
  /// name is the same as Consul's.
  package init?(described text: String) {
    var rest = text[...]
    func skip(_ words: String) -> Bool {
      guard rest.hasPrefix(words) else { return false }
      rest.removeFirst(words.count)
      return true
    }
    guard skip("\(MatchedPhrase.permissionDenied): ") else { return nil }
    accessor = ""
    isAnonymous = skip("anonymous token ")
    if !isAnonymous {
      guard skip("token ") else { return nil }
      if skip("with AccessorID '") {
        guard let end = rest.firstIndex(of: "'") else { return nil }
        accessor = String(rest[..<end])
        rest = rest[end...]
        guard skip("' ") else { return nil }
      }
    }
    guard skip("lacks permission '"), let end = rest.firstIndex(of: "'") else { return nil }
    let access = rest[..<end].split(separator: ":")
    rest = rest[end...]
    guard access.count == 2, skip("'") else { return nil }
    var name: String?
    if skip(" on \""), let end = rest.lastIndex(of: "\"") {
      name = String(rest[..<end])
      rest = rest[end...].dropFirst()
    }
    if skip(Self.namespaceWords) { scope = Scope(described: String(rest.prefix { $0 != "." })) }
    guard let permission = Permission(resource: access[0], access: access[1], named: name) else { return nil }
    self.permission = permission
  }

  /// The denial in machine-readable form: accessor, access level, resource.
  package var header: String {
    let words = permission.words
    let missing =
      words.access + (words.resource.map { " \"\($0.shortened(to: 1024))\"" } ?? "")
      + (scope.isDefault ? "" : Self.namespaceWords + scope.description)
    let who = isAnonymous ? "anonymous" : accessor
    return who.isEmpty ? missing : "\(who) \(missing)"
  }
}
