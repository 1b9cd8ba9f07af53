import Basics
package import Model
package import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore

/// One token, by its accessor or by its secret.
package struct TokenRead: LastGoodQuery, NamespacedQuery {
  package typealias Reply = Found?
  package static let method = "ACL.TokenRead"

  package enum Name: Sendable, Hashable {
    case accessor(String)
    case secret(Secret)
  }

  /// A token with its effective policies and roles.
  package struct Found: Sendable {
    package var token: ACLToken
    package var policies: [ACLPolicy]
    package var roles: [ACLRole]
    /// The policies that the token gets from its namespace's defaults, and the links that lead to them.
    package var defaults: [ACLPolicy] = []
    var defaultLinks = Namespace.Defaults()
    /// The datacenter that stores the token; "" from releases that do not report it.
    package var sourceDatacenter = ""

    /// Whether the token is valid in a datacenter: a local token only in its own.
    package func isValid(in datacenter: String) -> Bool {
      !token.local || sourceDatacenter.isEmpty || sourceDatacenter.isSameName(as: datacenter)
    }

    /// The token's permissions.
    ///
    /// - Parameters:
    ///   - fallback: the default policy.
    ///   - datacenter: policies that are limited to other datacenters are ignored.
    package func authorizer(
      fallback: CompiledRules.Fallback, in datacenter: String, recorder: PermissionRecorder? = nil
    ) -> PolicyAuthorizer {
      let valid = policies.filter { $0.isValid(in: datacenter) }
      let defaults = defaults.filter { $0.isValid(in: datacenter) }
      return PolicyAuthorizer(
        accessorID: token.accessorID, of: token.scope,
        rules: CompiledRules.compile(valid, defaults: defaults, of: token.scope, fallback: fallback), recorder: recorder
      )
    }
  }

  package var name: Name
  package var datacenter: String
  /// The datacenter that responds, which may be the primary instead of the requested one.
  private var sourceDatacenter = ""
  /// An agent without namespaces can do without defaults that only grant more than its default policy. Servers still apply them.
  private var callerKnowsNamespaces = true
  /// See `ServerError.outdatedReader`.
  private var callerEnforcesExtensions = true

  package init(_ name: Name, datacenter: String) {
    self.name = name
    self.datacenter = datacenter
  }

  /// The stale read with which an agent learns about a token.
  package static func describing(_ token: String, in datacenter: String) -> (query: TokenRead, options: QueryOptions) {
    var options = QueryOptions(in: .default)
    options.token = token
    options.consistency = .stale
    return (
      TokenRead(.secret(token.isEmpty ? ACLToken.anonymousSecret : Secret(token)), datacenter: datacenter), options
    )
  }

  package func category(for token: String) -> AnswerCategory? {
    name == .secret(token.isEmpty ? ACLToken.anonymousSecret : Secret(token)) ? .ownToken : nil
  }

  package func with(_ server: ServerContext) -> TokenRead {
    var query = self
    query.sourceDatacenter = server.datacenter
    return query
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Found?> {
    let found =
      switch name {
      case .accessor(let id): state.aclToken(accessor: id)
      case .secret(let secret): state.aclToken(secret: secret)
      }
    let now = WallClock.now()
    return found.map { token in
      guard let token, !token.isExpired(at: now) else { return nil }
      // A caller that resolves a secret may use it in another datacenter, and filters the policies itself.
      let place: String? = if case .accessor = name { datacenter } else { nil }
      let all = TokenPolicies(token, in: state, datacenter: place)
      // Report the token as unknown, because an error would make the caller fall back on its down policy.
      if isOpen,
        token.isDisabled || (!callerEnforcesExtensions && (all.policies + all.defaults).contains(where: \.appliesGlobs))
      {
        return nil
      }
      var found = Found(token: token, policies: all.policies, roles: all.roles, sourceDatacenter: sourceDatacenter)
      if callerKnowsNamespaces || all.defaults.contains(where: \.deniesAnything),
        let links = state.tables.record(of: token.scope)?.defaults
      {
        found.defaults = all.defaults
        found.defaultLinks = links
      }
      return found
    }
  }

  /// The holder of a secret may read its token.
  package var isOpen: Bool { if case .secret = name { true } else { false } }
  package func permission(_ reader: Reader) -> Permission? { .aclRead }

  package func limit(_ reply: inout Found?, to reader: Reader) -> Bool {
    if !reader.allows(.aclWrite) { reply?.token.secretID = .hidden }
    return false
  }

  package var request: ACLTokenGetRequest {
    var request = ACLTokenGetRequest()
    request.datacenter = datacenter
    request.expanded = true
    request.enforcesExtensions = true
    switch name {
    case .accessor(let id):
      request.tokenID = Secret(id)
      request.tokenIDType = "accessor"
    case .secret(let secret):
      request.tokenID = secret
      request.tokenIDType = "secret"
    }
    return request
  }

  package init(request: ACLTokenGetRequest) {
    self.init(
      request.tokenIDType == "accessor" ? .accessor(request.tokenID.revealed) : .secret(request.tokenID),
      datacenter: request.datacenter)
    callerKnowsNamespaces = request.options.knowsNamespaces
    callerEnforcesExtensions = request.enforcesExtensions
  }

  package static func response(_ reply: Found?) -> ACLTokenResponse {
    var response = ACLTokenResponse()
    response.token = reply?.token
    response.sourceDatacenter = reply?.sourceDatacenter ?? ""
    response.expandedPolicies = reply?.policies ?? []
    response.expandedRoles = reply?.roles ?? []
    response.namespaceDefaults = reply?.defaults ?? []
    response.namespaceDefaultPolicyIDs = reply?.defaultLinks.policies.map(\.id) ?? []
    response.namespaceDefaultRoleIDs = reply?.defaultLinks.roles.map(\.id) ?? []
    return response
  }

  package static func reply(_ response: ACLTokenResponse) -> Found? {
    guard var token = response.token else { return nil }
    // Servers of older releases have tokens with rules of their own.
    let rules = token.replaceOwnRules().map { [$0] } ?? []
    var links = Namespace.Defaults()
    links.policies = response.namespaceDefaultPolicyIDs.map { ACLLink(id: $0) }
    links.roles = response.namespaceDefaultRoleIDs.map { ACLLink(id: $0) }
    return Found(
      token: token, policies: response.expandedPolicies + rules, roles: response.expandedRoles,
      defaults: response.namespaceDefaults, defaultLinks: links, sourceDatacenter: response.sourceDatacenter)
  }
}

/// The arguments of a token lookup.
package struct ACLTokenGetRequest: RPCReadRequest {
  /// An accessor or a secret, as `tokenIDType` says.
  package var tokenID = Secret()
  package var tokenIDType = ""
  /// Whether to include the token's policies and roles.
  package var expanded = false
  /// See `ServerError.outdatedReader`.
  package var enforcesExtensions = false
  package var datacenter = ""
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<ACLTokenGetRequest>("structs.ACLTokenGetRequest") {
    $0.field("TokenID", \.tokenID)
    $0.field("TokenIDType", \.tokenIDType)
    $0.field("Expanded", \.expanded)
    $0.field("EnforcesExtensions", \.enforcesExtensions, .omitEmptyOnWire)
    $0.field("Datacenter", \.datacenter)
    $0.embed(\.options)
  }
}

/// A token with its effective policies and roles.
package struct ACLTokenResponse: RPCReply {
  package var token: ACLToken?
  package var redacted = false
  package var sourceDatacenter = ""
  package var expandedPolicies: [ACLPolicy] = []
  package var expandedRoles: [ACLRole] = []
  /// Settings of the agent that expanded the token; servers leave them empty.
  package var agentDefaultPolicy = ""
  package var agentDownPolicy = ""
  package var resolvedByAgent = ""
  /// The policies that the defaults of the token's namespace resolve to.
  var namespaceDefaults: [ACLPolicy] = []
  package var namespaceDefaultPolicyIDs: [String] = []
  package var namespaceDefaultRoleIDs: [String] = []
  package var meta = RPCQueryMeta()

  package init() {}

  package static let schema = Schema<ACLTokenResponse>("structs.ACLTokenResponse") {
    $0.field("AgentACLDefaultPolicy", \.agentDefaultPolicy)
    $0.field("AgentACLDownPolicy", \.agentDownPolicy)
    $0.field("ResolvedByAgent", \.resolvedByAgent)
    $0.field("NamespaceDefaultPolicyIDs", \.namespaceDefaultPolicyIDs)
    $0.field("NamespaceDefaultRoleIDs", \.namespaceDefaultRoleIDs)
    $0.field("NamespaceDefaults", \.namespaceDefaults, .optIn)
    $0.field("Token", \.token)
    $0.field("Redacted", \.redacted)
    $0.field("SourceDatacenter", \.sourceDatacenter)
    $0.field("ExpandedPolicies", \.expandedPolicies)
    $0.field("ExpandedRoles", \.expandedRoles)
    $0.embed(\.meta)
  }
}

/// Lists tokens, except expired ones.
package struct TokenList: DescribedQuery, NamespacedQuery {
  package static let method = "ACL.TokenList"
  /// Whether to include local tokens, and global ones.
  package var includesLocal = true
  package var includesGlobal = true
  // At most one of the conditions is set.
  private var policy = ""
  private var role = ""
  private var authMethod = ""
  private var service = ""

  package init() {}

  /// - Parameter selection: to look up tokens by accessor, use `TokenBatchRead`.
  package init(_ selection: StateSnapshot.TokenSelection) {
    switch selection {
    case .all, .accessors: break
    case .policy(let id): policy = id
    case .role(let id): role = id
    case .authMethod(let name): authMethod = name
    case .service(let name): service = name
    }
  }

  private var selection: StateSnapshot.TokenSelection {
    if !policy.isEmpty { return .policy(id: policy) }
    if !role.isEmpty { return .role(id: role) }
    if !authMethod.isEmpty { return .authMethod(authMethod) }
    return service.isEmpty ? .all : .service(service)
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLToken]> {
    let now = WallClock.now()
    return state.aclTokens(selection).map { tokens in
      tokens.filter { ($0.local ? includesLocal : includesGlobal) && !$0.isExpired(at: now) }
    }
  }

  package func permission(_ reader: Reader) -> Permission? { .aclRead }
  package func limit(_ reply: inout [ACLToken], to reader: Reader) -> Bool {
    _ = reply.hideSecrets(from: reader)
    return false
  }

  package static let arguments = describe("structs.ACLTokenListRequest") {
    $0.field("IncludeLocal", \.query.includesLocal)
    $0.field("IncludeGlobal", \.query.includesGlobal)
    $0.field("Policy", \.query.policy)
    $0.field("Role", \.query.role)
    $0.field("AuthMethod", \.query.authMethod)
    $0.field("ServiceName", \.query.service)
  }
  package typealias Response = IndexedReply<TokensContent>
}

package enum TokensContent: IndexedContent {
  package typealias Value = [ACLToken]
  package static let schema = describe("structs.ACLTokenListResponse", "Tokens", .neverNil)
}

/// Tokens with their secrets, by accessor. Used by token replication.
package struct TokenBatchRead: DescribedQuery, NamespacedQuery {
  package static let method = "ACL.TokenBatchRead"
  package static var prefersLeader: Bool { true }
  package static var isReplicated: Bool { true }
  package var accessors: [String] = []
  /// See `ServerError.outdatedReader`.
  private var enforcesExtensions = false

  package struct Found: RPCReply {
    package var tokens: [ACLToken] = []
    /// Whether the secrets were redacted because the caller may not see them.
    package var isRedacted = false
    /// Never set by servers.
    private var isRemoved = false
    package var meta = RPCQueryMeta()

    package init() {}

    package static let schema = Schema<Found>("structs.ACLTokenBatchResponse") {
      $0.field("Tokens", \.tokens)
      $0.field("Redacted", \.isRedacted)
      $0.field("Removed", \.isRemoved)
      $0.embed(\.meta)
    }
  }

  package init() {}
  package init(_ accessors: [String]) {
    self.accessors = accessors
    enforcesExtensions = true
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Found> {
    let now = WallClock.now()
    return state.aclTokens(.accessors(accessors)).map { tokens in
      var found = Found()
      found.tokens = tokens.filter { !$0.isExpired(at: now) }
      return found
    }
  }

  package func permission(_ reader: Reader) -> Permission? { .aclRead }
  package func limit(_ reply: inout Found, to reader: Reader) -> Bool {
    reply.isRedacted = reply.tokens.hideSecrets(from: reader)
    return false
  }

  package func evaluate(_ state: StateSnapshot, for reader: Reader) throws(ServerError) -> LimitedResult<Found> {
    var result = evaluate(state)
    if !enforcesExtensions, result.value.tokens.contains(where: \.isDisabled) {
      throw .outdatedReader(of: .disabledTokens)
    }
    _ = limit(&result.value, to: reader)
    return LimitedResult(result)
  }

  package static let arguments = describe("structs.ACLTokenBatchGetRequest") {
    $0.field("AccessorIDs", \.query.accessors)
    $0.field("EnforcesExtensions", \.query.enforcesExtensions, .omitEmptyOnWire)
  }
}

extension [ACLToken] {
  /// Redacts the secrets, unless the caller could create such tokens anyway.
  ///
  /// - Returns: whether they were redacted.
  fileprivate mutating func hideSecrets(from reader: Reader) -> Bool {
    if reader.allows(.aclWrite) { return false }
    for place in indices { self[place].secretID = .hidden }
    return true
  }
}

extension ACLPolicy {
  fileprivate var deniesAnything: Bool { (try? PolicySource(self))?.rules.contains { $0.level == .deny } ?? true }
}
