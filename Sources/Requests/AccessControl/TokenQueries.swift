import AccessControl
import Basics
import Model
import State

/// One token, by its accessor or by its secret.
public struct TokenRead: ReadQuery {
  public static let method = "ACL.TokenRead"

  public enum Name: Sendable {
    case accessor(String)
    case secret(Secret)
  }

  /// A token with what it comes to.
  public struct Found: Sendable {
    public var token: ACLToken
    public var policies: [ACLPolicy]
    public var roles: [ACLRole]
    /// The datacenter whose servers have the token; "" from releases that do not say.
    public var sourceDatacenter = ""

    /// Whether the token may be used in a datacenter: a local one only where it is kept.
    public func isValid(in datacenter: String) -> Bool {
      !token.local || sourceDatacenter.isEmpty || sourceDatacenter.isSameName(as: datacenter)
    }

    /// What the token may do.
    ///
    /// - Parameters:
    ///   - fallback: what is allowed without a matching rule.
    ///   - datacenter: where; policies may be valid elsewhere only.
    public func authorizer(fallback: CompiledRules.Fallback, in datacenter: String) -> PolicyAuthorizer {
      let valid = policies.filter { $0.isValid(in: datacenter) }
      return PolicyAuthorizer(
        accessorID: token.accessorID, rules: CompiledRules.compile(valid, fallback: fallback))
    }
  }

  public var name: Name
  public var datacenter: String
  /// The datacenter that answers, which may be the primary instead of the one that was asked.
  private var sourceDatacenter = ""

  public init(_ name: Name, datacenter: String) {
    self.name = name
    self.datacenter = datacenter
  }

  public func with(_ server: ServerContext) -> TokenRead {
    var query = self
    query.sourceDatacenter = server.datacenter
    return query
  }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<Found?> {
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
  public var isOpen: Bool { if case .secret = name { true } else { false } }
  public func permission(_ reader: Reader) -> Permission? { .aclRead }

  public func limit(_ reply: inout Found?, to reader: Reader) -> Bool {
    if !reader.allows(.aclWrite) { reply?.token.secretID = .hidden }
    return false
  }

  public var request: ACLTokenGetRequest {
    var request = ACLTokenGetRequest()
    request.datacenter = datacenter
    request.expanded = true
    switch name {
    case .accessor(let id): (request.tokenID, request.tokenIDType) = (Secret(id), "accessor")
    case .secret(let secret): (request.tokenID, request.tokenIDType) = (secret, "secret")
    }
    return request
  }

  public init(request: ACLTokenGetRequest) {
    self.init(
      request.tokenIDType == "accessor" ? .accessor(request.tokenID.revealed) : .secret(request.tokenID),
      datacenter: request.datacenter)
  }

  public static func response(_ reply: Found?) -> ACLTokenResponse {
    var response = ACLTokenResponse()
    response.token = reply?.token
    response.sourceDatacenter = reply?.sourceDatacenter ?? ""
    response.expandedPolicies = reply?.policies ?? []
    response.expandedRoles = reply?.roles ?? []
    return response
  }

  public static func reply(_ response: ACLTokenResponse) -> Found? {
    guard var token = response.token else { return nil }
    // Servers of older releases have tokens with rules of their own.
    let rules = token.replaceOwnRules().map { [$0] } ?? []
    return Found(
      token: token, policies: response.expandedPolicies + rules, roles: response.expandedRoles,
      sourceDatacenter: response.sourceDatacenter)
  }
}

/// Asks for a token.
public struct ACLTokenGetRequest: RPCReadRequest {
  /// An accessor or a secret, as `tokenIDType` says.
  public var tokenID = Secret()
  public var tokenIDType = ""
  /// Whether the policies and roles are asked for too.
  public var expanded = false
  public var datacenter = ""
  public var options = RPCQueryOptions()

  public init() {}

  public static let schema = Schema<ACLTokenGetRequest>("structs.ACLTokenGetRequest") {
    $0.field("TokenID", \.tokenID)
    $0.field("TokenIDType", \.tokenIDType)
    $0.field("Expanded", \.expanded)
    $0.field("Datacenter", \.datacenter)
    $0.embed(\.options)
  }
}

/// A token with what it comes to.
public struct ACLTokenResponse: RPCReply {
  public var token: ACLToken?
  public var redacted = false
  public var sourceDatacenter = ""
  public var expandedPolicies: [ACLPolicy] = []
  public var expandedRoles: [ACLRole] = []
  /// What belongs to the agent that expanded the token, which a server leaves out.
  public var agentDefaultPolicy = ""
  public var agentDownPolicy = ""
  public var resolvedByAgent = ""
  /// Of the enterprise edition: always empty.
  public var namespaceDefaultPolicyIDs: [String] = []
  public var namespaceDefaultRoleIDs: [String] = []
  public var meta = RPCQueryMeta()

  public init() {}

  public static let schema = Schema<ACLTokenResponse>("structs.ACLTokenResponse") {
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
public struct TokenList: DescribedQuery {
  public static let method = "ACL.TokenList"
  /// Whether tokens of this datacenter alone are among them, and those that all datacenters know.
  public var includesLocal = true
  public var includesGlobal = true
  // At most one of the conditions is set.
  private var policy = ""
  private var role = ""
  private var authMethod = ""
  private var service = ""

  public init() {}

  /// - Parameter selection: tokens by their accessors are asked for by `TokenBatchRead`.
  public init(_ selection: StateSnapshot.TokenSelection) {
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

  public func evaluate(_ state: StateSnapshot) -> QueryResult<[ACLToken]> {
    let now = WallClock.now()
    return state.aclTokens(selection).map { tokens in
      tokens.filter { ($0.local ? includesLocal : includesGlobal) && !$0.isExpired(at: now) }
    }
  }

  public func permission(_ reader: Reader) -> Permission? { .aclRead }
  public func limit(_ reply: inout [ACLToken], to reader: Reader) -> Bool {
    _ = reply.hideSecrets(from: reader)
    return false
  }

  public static let arguments = describe("structs.ACLTokenListRequest") {
    $0.field("IncludeLocal", \.query.includesLocal)
    $0.field("IncludeGlobal", \.query.includesGlobal)
    $0.field("Policy", \.query.policy)
    $0.field("Role", \.query.role)
    $0.field("AuthMethod", \.query.authMethod)
    $0.field("ServiceName", \.query.service)
  }
  public typealias Response = IndexedReply<TokensContent>
}

public enum TokensContent: IndexedContent {
  public typealias Value = [ACLToken]
  public static let schema = describe("structs.ACLTokenListResponse", "Tokens", .neverNil)
}

/// Tokens with their secrets, by their accessors: what a datacenter needs to keep them too.
public struct TokenBatchRead: DescribedQuery {
  public static let method = "ACL.TokenBatchRead"
  public static var isReplicated: Bool { true }
  public var accessors: [String] = []

  public struct Found: RPCReply {
    public var tokens: [ACLToken] = []
    /// Whether the secrets are hidden, as the reader may not see them.
    public var isRedacted = false
    /// Never set by servers.
    private var isRemoved = false
    public var meta = RPCQueryMeta()

    public init() {}

    public static let schema = Schema<Found>("structs.ACLTokenBatchResponse") {
      $0.field("Tokens", \.tokens)
      $0.field("Redacted", \.isRedacted)
      $0.field("Removed", \.isRemoved)
      $0.embed(\.meta)
    }
  }

  public init() {}
  public init(_ accessors: [String]) { self.accessors = accessors }

  public func evaluate(_ state: StateSnapshot) -> QueryResult<Found> {
    let now = WallClock.now()
    return state.aclTokens(.accessors(accessors)).map { tokens in
      var found = Found()
      found.tokens = tokens.filter { !$0.isExpired(at: now) }
      return found
    }
  }

  public func permission(_ reader: Reader) -> Permission? { .aclRead }
  public func limit(_ reply: inout Found, to reader: Reader) -> Bool {
    reply.isRedacted = reply.tokens.hideSecrets(from: reader)
    return false
  }

  public static let arguments = describe("structs.ACLTokenBatchGetRequest") {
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
