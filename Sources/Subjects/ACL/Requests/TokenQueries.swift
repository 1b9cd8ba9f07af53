import Basics
import Model
import ProconsulAuthorization
import ProconsulKernel
import ProconsulStore

/// One token, by its accessor or by its secret.
package struct TokenRead: ReadQuery {
  package static let method = "ACL.TokenRead"

  package enum Name: Sendable {
    case accessor(String)
    case secret(Secret)
  }

  /// A token with what it comes to.
  package struct Found: Sendable {
    package var token: ACLToken
    package var policies: [ACLPolicy]
    package var roles: [ACLRole]
    /// The datacenter whose servers have the token; "" from releases that do not say.
    package var sourceDatacenter = ""

    /// Whether the token may be used in a datacenter: a local one only where it is kept.
    package func isValid(in datacenter: String) -> Bool {
      !token.local || sourceDatacenter.isEmpty || sourceDatacenter.isSameName(as: datacenter)
    }

    /// What the token may do.
    ///
    /// - Parameters:
    ///   - fallback: what is allowed without a matching rule.
    ///   - datacenter: where; policies may be valid elsewhere only.
    package func authorizer(fallback: CompiledRules.Fallback, in datacenter: String) -> PolicyAuthorizer {
      let valid = policies.filter { $0.isValid(in: datacenter) }
      return PolicyAuthorizer(
        accessorID: token.accessorID, rules: CompiledRules.compile(valid, fallback: fallback))
    }
  }

  package var name: Name
  package var datacenter: String
  /// The datacenter that answers, which may be the primary instead of the one that was asked.
  private var sourceDatacenter = ""

  package init(_ name: Name, datacenter: String) {
    self.name = name
    self.datacenter = datacenter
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
      // Who asks about a secret wants to know what it may do, perhaps in another datacenter, and looks for that themselves.
      let place: String? = if case .accessor = name { datacenter } else { nil }
      let all = TokenPolicies(token, in: state, datacenter: place)
      return Found(token: token, policies: all.policies, roles: all.roles, sourceDatacenter: sourceDatacenter)
    }
  }

  /// Whoever has a secret may read its own token.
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
    switch name {
    case .accessor(let id): (request.tokenID, request.tokenIDType) = (Secret(id), "accessor")
    case .secret(let secret): (request.tokenID, request.tokenIDType) = (secret, "secret")
    }
    return request
  }

  package init(request: ACLTokenGetRequest) {
    self.init(
      request.tokenIDType == "accessor" ? .accessor(request.tokenID.revealed) : .secret(request.tokenID),
      datacenter: request.datacenter)
  }

  package static func response(_ reply: Found?) -> ACLTokenResponse {
    var response = ACLTokenResponse()
    response.token = reply?.token
    response.sourceDatacenter = reply?.sourceDatacenter ?? ""
    response.expandedPolicies = reply?.policies ?? []
    response.expandedRoles = reply?.roles ?? []
    return response
  }

  package static func reply(_ response: ACLTokenResponse) -> Found? {
    guard var token = response.token else { return nil }
    // Servers of older releases have tokens with rules of their own.
    let rules = token.replaceOwnRules().map { [$0] } ?? []
    return Found(
      token: token, policies: response.expandedPolicies + rules, roles: response.expandedRoles,
      sourceDatacenter: response.sourceDatacenter)
  }
}

/// Asks for a token.
package struct ACLTokenGetRequest: RPCReadRequest {
  /// An accessor or a secret, as `tokenIDType` says.
  package var tokenID = Secret()
  package var tokenIDType = ""
  /// Whether the policies and roles are asked for too.
  package var expanded = false
  package var datacenter = ""
  package var options = RPCQueryOptions()

  package init() {}

  package static let schema = Schema<ACLTokenGetRequest>("structs.ACLTokenGetRequest") {
    $0.field("TokenID", \.tokenID)
    $0.field("TokenIDType", \.tokenIDType)
    $0.field("Expanded", \.expanded)
    $0.field("Datacenter", \.datacenter)
    $0.embed(\.options)
  }
}

/// A token with what it comes to.
package struct ACLTokenResponse: RPCReply {
  package var token: ACLToken?
  package var redacted = false
  package var sourceDatacenter = ""
  package var expandedPolicies: [ACLPolicy] = []
  package var expandedRoles: [ACLRole] = []
  /// What belongs to the agent that expanded the token, which a server leaves out.
  package var agentDefaultPolicy = ""
  package var agentDownPolicy = ""
  package var resolvedByAgent = ""
  /// Of the enterprise edition: always empty.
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
    $0.field("Token", \.token)
    $0.field("Redacted", \.redacted)
    $0.field("SourceDatacenter", \.sourceDatacenter)
    $0.field("ExpandedPolicies", \.expandedPolicies)
    $0.field("ExpandedRoles", \.expandedRoles)
    $0.embed(\.meta)
  }
}

/// Tokens, without those that are not valid any more.
package struct TokenList: DescribedQuery {
  package static let method = "ACL.TokenList"
  /// Whether tokens of this datacenter alone are among them, and those that all datacenters know.
  package var includesLocal = true
  package var includesGlobal = true
  // At most one of the conditions is set.
  private var policy = ""
  private var role = ""
  private var authMethod = ""
  private var service = ""

  package init() {}

  /// - Parameter selection: tokens by their accessors are asked for by `TokenBatchRead`.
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

/// Tokens with their secrets, by their accessors: what a datacenter needs to keep them too.
package struct TokenBatchRead: DescribedQuery {
  package static let method = "ACL.TokenBatchRead"
  package static var isReplicated: Bool { true }
  package var accessors: [String] = []

  package struct Found: RPCReply {
    package var tokens: [ACLToken] = []
    /// Whether the secrets are hidden, as the reader may not see them.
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
  package init(_ accessors: [String]) { self.accessors = accessors }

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

  package static let arguments = describe("structs.ACLTokenBatchGetRequest") {
    $0.field("AccessorIDs", \.query.accessors)
  }
}

extension [ACLToken] {
  /// Leaves out what would let readers act as the tokens, unless they may make such tokens themselves.
  ///
  /// - Returns: whether it was left out.
  fileprivate mutating func hideSecrets(from reader: Reader) -> Bool {
    if reader.allows(.aclWrite) { return false }
    for place in indices { self[place].secretID = .hidden }
    return true
  }
}
