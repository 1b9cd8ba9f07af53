import Basics
package import Model
import ProconsulAuthentication
import ProconsulAuthorization
package import ProconsulKernel
import ProconsulStore
package import ProconsulTelemetry

/// Exchanges a bearer token that an auth method can verify for an ACL token.
package struct Login: DescribedWrite, NamespacedWrite {
  package static let method = "ACL.Login"
  package static let duration = RequestMetrics.duration("acl.login")
  /// Authorized by the bearer token's identity.
  package static var authorizesItself: Bool { true }
  package static var isOpenToOutsiders: Bool { true }
  private var credentials: ACLLoginParams?

  package init() {}

  package init(authMethod: String, bearerToken: Secret, meta: StringMap = StringMap()) {
    var credentials = ACLLoginParams()
    credentials.authMethod = authMethod
    credentials.bearerToken = bearerToken
    credentials.meta = meta
    self.credentials = credentials
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken> {
    guard let credentials else { throw .invalid("the login names no auth method: set AuthMethod") }
    let logins = try context.requireLogins()
    let known = try logins.method(credentials.authMethod, context.state).known
    let progress = known.method.identify(credentials.bearerToken.revealed, known.memory, now: context.now)
    return try progress.write(on: logins.transport) { (identity) throws(ServerError) in
      try LoginToken(authMethod: credentials.authMethod, identity: identity, meta: credentials.meta)
        .command(context, way: "login")
    }
  }

  package static let arguments = describe("structs.ACLLoginRequest") { $0.field("Auth", \.write.credentials) }
}

/// The credentials of a login.
package struct ACLLoginParams: Record {
  package var authMethod = ""
  package var bearerToken = Secret()
  /// Metadata that is added to the token's description.
  package var meta = StringMap()

  package init() {}

  package static let schema = Schema<ACLLoginParams>("structs.ACLLoginParams") {
    $0.field("AuthMethod", \.authMethod)
    $0.field("BearerToken", \.bearerToken)
    $0.field("Meta", \.meta, .omitEmpty)
  }
}

/// The token that an identity gets.
struct LoginToken {
  var authMethod: String
  var identity: Identity
  var meta: StringMap

  /// The state may have changed since the login began, so the leader's current state is used.
  func command(_ context: WriteContext, way: String) throws(ServerError) -> PreparedWrite<ACLToken> {
    var context = context
    context.state = context.current()
    context.now = WallClock.now()
    guard let method = context.state.aclAuthMethod(authMethod).value?.value else {
      throw .accessObjectNotFound("auth method \(authMethod.goQuoted) not found")
    }
    var token = ACLToken()
    // A name grants nothing, so a login does not fail for want of one.
    token.name = (try? TokenName.of(identity, by: method)) ?? ""
    token.description = description(way)
    token.local = method.tokenLocality != "global"
    token.authMethod = method.name
    token.expirationTTL = method.maxTokenTTL
    let rules = context.state.aclBindingRules(authMethod: authMethod).value.map(\.value)
    do throws(AuthenticationError) {
      if let scope = try NamespaceRules.namespace(of: identity, by: method), scope != method.scope {
        token.authMethodNamespace = method.scope.namespace
        context = context.in(scope)
      }
    } catch {
      throw ServerError(error)
    }
    try bind(&token, by: rules, context)
    try TokenSet.begin(&token, context, isLogin: true)
    try TokenSet.complete(&token, context.state)
    token.hash = token.contentHash
    var request = ACLTokenBatchSetRequest()
    request.tokens = [token]
    // The linked roles and policies may be deleted before the command is applied.
    request.prohibitUnprivileged = true
    let current = context.current
    let logins = try context.requireLogins()
    return .command(Command(AccessControlCommand.setTokens(request)).in(context.state.scope)) {
      [token] (result) throws(ServerError) in
      _ = try result.success(prefix: "")
      guard let stored = current().aclToken(accessor: token.accessorID).value else {
        throw .permissionDenied("")
      }
      logins.log("login", of: stored)
      return stored
    }
  }

  private func description(_ way: String) -> String {
    let text = MatchedPhrase.Stored.loginToken(via: way)
    if meta.isEmpty { return text }
    return text + ": " + Dynamic.object(DynamicObject(meta.map { ($0.key, .string($0.value)) })).json
  }

  /// - Throws: `.permissionDenied` if no binding rule grants the identity anything.
  private func bind(_ token: inout ACLToken, by rules: [ACLBindingRule], _ context: WriteContext) throws(ServerError) {
    let bindings: [Binding]
    do throws(AuthenticationError) {
      bindings = try BindingRules.bindings(of: identity, by: rules, templates: context.state.policyTemplate(named:))
    } catch {
      throw ServerError(error)
    }
    for binding in bindings {
      switch binding {
      case .service(let name):
        var identity = ACLServiceIdentity()
        identity.serviceName = name
        token.serviceIdentities.append(identity)
      case .node(let name):
        var identity = ACLNodeIdentity()
        identity.nodeName = name
        identity.datacenter = context.datacenter
        token.nodeIdentities.append(identity)
      // Rules may name roles and policies that do not exist yet.
      case .role(let name):
        if let role = context.state.aclRole(name: name).value { token.roles.append(ACLLink(id: role.id, name: name)) }
      case .policy(let name):
        if let policy = context.state.aclPolicy(name: name).value?.value, !policy.isTemplate {
          token.policies.append(ACLLink(id: policy.id, name: name))
        }
      case .template(let policy): token.templatedPolicies.append(policy)
      }
    }
    if token.serviceIdentities.isEmpty, token.nodeIdentities.isEmpty, token.roles.isEmpty, token.policies.isEmpty,
      token.templatedPolicies.isEmpty
    {
      throw .permissionDenied("")
    }
  }
}

/// Deletes the request's own token, if a login created it.
package struct Logout: DescribedWrite {
  package static let method = "ACL.Logout"
  package static let duration = RequestMetrics.duration("acl.logout")
  /// The holder of a token may always revoke it.
  package static var authorizesItself: Bool { true }
  package var token = Secret()

  package init() {}
  package init(_ token: Secret) { self.token = token }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    let logins = try context.requireLogins()
    if token.isEmpty { throw .accessObjectNotFound("no token was given") }
    guard let found = context.state.aclToken(secret: token).value, !found.isExpired(at: context.now), !found.isDisabled
    else {
      throw .tokenNotFound
    }
    if found.authMethod.isEmpty { throw .permissionDenied(MatchedPhrase.Recorded.notALoginToken) }
    return .command(
      Command(AccessControlCommand.deleteTokens(ACLTokenBatchDeleteRequest([found.accessorID]))).in(found.scope)
    ) {
      (result) throws(ServerError) in
      let isGone = try result.success(prefix: "")
      logins.log("logout", of: found)
      return isGone
    }
  }

  package static let arguments = describe("structs.ACLLogoutRequest") { _ in }
  package init(request: WriteArguments<Self>) { self.init(Secret(request.token)) }
  package typealias Response = Bool
}
