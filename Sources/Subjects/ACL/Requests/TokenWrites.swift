package import Model
import ProconsulAuthentication
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// Creates or updates a token and returns it.
package struct TokenSet: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.TokenSet"
  package static let duration = RequestMetrics.duration("acl.token.upsert")

  package var token = ACLToken()
  /// Whether the token must not exist yet; otherwise it has to.
  package var creates = false
  package var keepsManagement = false

  package init() {}
  package init(_ token: ACLToken, creates: Bool) {
    self.token = token
    self.creates = creates
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken> {
    try context.require(.aclWrite)
    if token.local { try context.requireLocalTokens() }
    var token = token
    if creates { try Self.begin(&token, context) } else { try Self.adopt(&token, context.state) }
    try Self.complete(&token, context.state)
    if token.isDisabled, context.state.aclToken(accessor: token.accessorID).value?.isDisabled != true {
      if token.accessorID == ACLToken.anonymousAccessor {
        throw .invalid("the anonymous token cannot be disabled: remove its policies instead")
      }
      try context.requireAllAgents(toSupport: [.disabledTokens])
    }
    let write = Self.command(token, context)
    return creates ? write : try checkingLockout(write, context)
  }

  package static let arguments = describe("structs.ACLTokenSetRequest") {
    $0.field("ACLToken", \.write.token)
    $0.field("Create", \.write.creates)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }

  /// The log command; its response is the stored token.
  package static func command(_ token: ACLToken, _ context: WriteContext) -> PreparedWrite<ACLToken> {
    var token = token
    if !token.isDisabled { token.disabled = nil }
    token.hash = token.contentHash
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    return .command(Command(AccessControlCommand.setTokens(request))) { [token] (result) throws(ServerError) in
      _ = try result.success(prefix: "the token was not saved: ")
      return context.current().aclToken(accessor: token.accessorID).value ?? token
    }
  }

  // MARK: Creating

  package static func begin(_ token: inout ACLToken, _ context: WriteContext, isLogin: Bool = false) throws(ServerError)
  {
    if !isLogin, !token.authMethod.isEmpty { throw .invalid("only a login sets a token's AuthMethod: omit the field") }
    if !isLogin { token.authMethodNamespace = "" }
    if token.accessorID.isEmpty {
      token.accessorID = ACLIdentifiers.unused { context.state.aclToken(accessor: $0).value != nil }
    } else {
      if let problem = ACLIdentifiers.problem(token.accessorID, field: "AccessorID") { throw .invalid(problem) }
      if context.state.aclToken(accessor: token.accessorID).value != nil {
        throw .invalid("the AccessorID is already in use: omit it to have one generated")
      }
    }
    if token.secretID.isEmpty {
      token.secretID = Secret(ACLIdentifiers.unused { context.state.aclTokenRow(secret: Secret($0)) != nil })
    } else {
      if let problem = ACLIdentifiers.problem(token.secretID.revealed, field: "SecretID") { throw .invalid(problem) }
      if context.state.aclTokenRow(secret: token.secretID) != nil {
        throw .invalid("the SecretID is already in use: omit it to have one generated")
      }
    }
    token.createTime = context.now
    token.recording = nil
    try setExpiration(&token, context)
  }

  private static func setExpiration(_ token: inout ACLToken, _ context: WriteContext) throws(ServerError) {
    let ttl = token.expirationTTL
    if ttl < .zero { throw .invalid("ExpirationTTL \(ttl) is negative: omit it for a token that never expires") }
    if ttl > .zero {
      if token.expirationTime != nil {
        throw .invalid("the token has both ExpirationTTL and ExpirationTime: set only one")
      }
      token.expirationTime = token.createTime.adding(ttl)
      token.expirationTTL = .zero
    }
    guard let expiration = token.expirationTime, !expiration.isUnset else {
      token.expirationTime = nil
      return
    }
    if expiration < token.createTime { throw .invalid("ExpirationTime is in the past: choose a later time") }
    let left = expiration.since(token.createTime)
    let minimum = context.minimumTokenTTL
    if left < minimum {
      throw .invalid("the token would expire in \(left): give it at least \(minimum)")
    }
  }

  // MARK: Updating

  private static func adopt(_ token: inout ACLToken, _ state: StateSnapshot) throws(ServerError) {
    if let problem = ACLIdentifiers.problem(token.accessorID, table: "token") { throw .invalid(problem) }
    guard let old = state.aclToken(accessor: token.accessorID).value else {
      throw .invalid(MatchedPhrase.Recorded.unknownToken(token.accessorID))
    }
    if token.secretID.isEmpty {
      token.secretID = old.secretID
    } else if token.secretID != old.secretID {
      throw .invalid(MatchedPhrase.Recorded.secretIsImmutable)
    }
    if token.local != old.local {
      throw .invalid("Local is fixed for token \(token.accessorID): create a new token instead")
    }
    if token.authMethod.isEmpty {
      token.authMethod = old.authMethod
    } else if token.authMethod != old.authMethod {
      throw .invalid("AuthMethod is fixed for token \(token.accessorID): omit the field")
    }
    let changesTime = token.expirationTime.map { !$0.isUnset && $0 != old.expirationTime } ?? false
    if token.expirationTTL != .zero || changesTime {
      throw .invalid("ExpirationTime is fixed for token \(token.accessorID): create a new token instead")
    }
    // Programs written for older releases do not send the name back.
    if token.name.isEmpty { token.name = old.name }
    token.accessorID = old.accessorID
    token.expirationTime = old.expirationTime
    token.createTime = old.createTime
    token.disabled = token.disabled ?? old.disabled
    token.recording = old.recording
    token.authMethodNamespace = old.authMethodNamespace
  }

  package static func complete(_ token: inout ACLToken, _ state: StateSnapshot) throws(ServerError) {
    let rules = IdentityRules(state: state, holder: "token")
    token.policies = try rules.policies(token.policies)
    token.roles = try rules.roles(token.roles)
    token.serviceIdentities = try rules.services(token.serviceIdentities, isLocal: token.local)
    token.nodeIdentities = try rules.nodes(token.nodeIdentities)
    token.templatedPolicies = try rules.templates(token.templatedPolicies)
  }
}

/// Copies a token, with a new accessor and secret.
package struct TokenClone: NamespacedWrite {
  package static let method = "ACL.TokenClone"
  package static let duration = RequestMetrics.duration("acl.token.clone")
  package var accessor: String
  /// "" keeps the original's.
  package var description: String

  package init(accessor: String, description: String) {
    self.accessor = accessor
    self.description = description
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken?> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(accessor, table: "token") { throw .invalid(problem) }
    guard let original = context.state.aclToken(accessor: accessor).value else { return .immediate(nil) }
    if original.local { try context.requireLocalTokens() }
    if !original.authMethod.isEmpty { throw .invalid("a token from a login cannot be cloned: log in again instead") }
    var copy = original
    copy.accessorID = ""
    copy.secretID = Secret()
    copy.createIndex = 0
    copy.disabled = nil
    if !description.isEmpty { copy.description = description }
    // The expiration time is kept, even if it is nearer than the minimum TTL.
    let expiration = copy.expirationTime
    copy.expirationTime = nil
    try TokenSet.begin(&copy, context)
    copy.expirationTime = expiration
    guard case .command(let command, let reply) = TokenSet.command(copy, context) else { return .immediate(nil) }
    return .command(command) { (result) throws(ServerError) in try reply(result) }
  }

  package var request: TokenSet.Request {
    var wanted = ACLToken()
    wanted.accessorID = accessor
    wanted.description = description
    return TokenSet(wanted, creates: false).request
  }

  package init(request: TokenSet.Request) {
    self.init(accessor: request.write.token.accessorID, description: request.write.token.description)
  }

  /// A token that does not exist has no accessor.
  package func response(_ reply: ACLToken?) -> ACLToken { reply ?? ACLToken() }
  package func reply(_ response: ACLToken) -> ACLToken? { response.accessorID.isEmpty ? nil : response }
}

/// Deletes a token. Returns false if it does not exist.
package struct TokenDelete: DescribedWrite, NamespacedWrite, LockoutCheckedWrite {
  package static let method = "ACL.TokenDelete"
  package static let duration = RequestMetrics.duration("acl.token.delete")
  package var accessor = ""
  /// The secret that the request carries: a token cannot delete itself.
  package var requester = Secret()
  package var keepsManagement = false

  package init() {}
  package init(accessor: String, requester: Secret) {
    self.accessor = accessor
    self.requester = requester
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(accessor, table: "token") { throw .invalid(problem) }
    guard let token = context.state.aclToken(accessor: accessor).value else { return .immediate(false) }
    if token.accessorID == ACLToken.anonymousAccessor {
      throw .invalid(MatchedPhrase.Recorded.anonymousTokenIsPermanent)
    }
    if token.secretID == requester {
      throw .invalid("a token cannot delete itself: send the request with another token")
    }
    let command = Command(AccessControlCommand.deleteTokens(ACLTokenBatchDeleteRequest([token.accessorID])))
    let write = PreparedWrite.command(command) { (result) throws(ServerError) in
      try result.success(prefix: "the token was not deleted: ")
    }
    return try checkingLockout(write, context)
  }

  package static let arguments = describe("structs.ACLTokenDeleteRequest") {
    $0.field("TokenID", \.write.accessor)
    $0.field(keepsManagementField, \.write.keepsManagement, .omitEmptyOnWire)
  }

  package init(request: WriteArguments<Self>) {
    self = request.write
    requester = Secret(request.token)
  }

  /// On the wire, the response is the accessor of the deleted token; "" if there was none.
  package func response(_ reply: Bool) -> String { reply ? accessor : "" }
  package func reply(_ response: String) -> Bool { !response.isEmpty }
}

/// Starts or stops recording the permissions that a token uses. Returns false if the token does not exist.
package struct TokenRecord: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.TokenRecord"

  var accessor = ""
  var ends = false

  package init() {}

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    try context.require(.aclWrite)
    if let problem = ACLIdentifiers.problem(accessor, table: "token") { throw .invalid(problem) }
    guard var token = context.state.aclToken(accessor: accessor).value else { return .immediate(false) }
    token.recording = ends ? nil : ACLTokenRecording()
    token.recording?.since = context.now
    token.hash = token.contentHash
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    // A concurrent change or deletion of the token must not be undone.
    request.cas = true
    return .command(Command(AccessControlCommand.setTokens(request))) { [token] (result) throws(ServerError) in
      _ = try result.success(prefix: "the token was not saved: ")
      guard context.current().aclToken(accessor: accessor).value?.recording == token.recording else {
        throw .rejected("another request changed the token at the same time: try again")
      }
      return true
    }
  }

  package static let arguments = describe("ACLTokenRecordRequest") {
    $0.field("AccessorID", \.write.accessor)
    $0.field("End", \.write.ends)
  }

  package typealias Response = Bool
}
