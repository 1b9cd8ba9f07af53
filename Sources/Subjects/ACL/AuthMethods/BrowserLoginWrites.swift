package import Model
import ProconsulAuthentication
package import ProconsulKernel

/// Starts a browser login and returns the provider's URL to open. Nothing is committed, but the leader keeps the login's
/// state, so the request is routed like a write.
package struct OIDCAuthURL: NamespacedWrite {
  package static let method = "ACL.OIDCAuthURL"
  package static var isOpenToOutsiders: Bool { true }
  package var authMethod: String
  package var redirectURI: String
  /// A nonce chosen by the client, which repeats it to complete the login.
  package var clientNonce: String
  package var meta: StringMap

  package init(authMethod: String, redirectURI: String, clientNonce: String, meta: StringMap = StringMap()) {
    self.authMethod = authMethod
    self.redirectURI = redirectURI
    self.clientNonce = clientNonce
    self.meta = meta
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    let logins = try context.requireLogins()
    let known = try logins.method(authMethod, context.state).known
    let method = try known.method.requireOIDC(authMethod)
    var generator = SystemRandomNumberGenerator()
    let random = (0..<96).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
    let login = BrowserLogin(
      method: context.state.qualified(authMethod), redirectURI: redirectURI, clientNonce: clientNonce, meta: meta,
      random: random)
    let now = context.now
    return try method.begin(login, known.memory, now: now).write(on: logins.transport) { url in
      logins.begin(login, now: now)
      return .immediate(url)
    }
  }

  package var request: ACLBrowserLoginRequest {
    var request = ACLBrowserLoginRequest()
    request.authMethod = authMethod
    request.redirectURI = redirectURI
    request.clientNonce = clientNonce
    request.meta = meta
    return request
  }

  package init(request: ACLBrowserLoginRequest) {
    self.init(
      authMethod: request.authMethod, redirectURI: request.redirectURI, clientNonce: request.clientNonce,
      meta: request.meta)
  }
}

/// Completes a browser login: exchanges the provider's authorization code for an ACL token.
package struct OIDCCallback: NamespacedWrite {
  package static let method = "ACL.OIDCCallback"
  /// Authorized by the identity that the provider asserts.
  package static var authorizesItself: Bool { true }
  package static var isOpenToOutsiders: Bool { true }
  package var authMethod: String
  package var state: String
  package var code: Secret
  package var clientNonce: String

  package init(authMethod: String, state: String, code: Secret, clientNonce: String) {
    self.authMethod = authMethod
    self.state = state
    self.code = code
    self.clientNonce = clientNonce
  }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<ACLToken> {
    let logins = try context.requireLogins()
    let known = try logins.method(authMethod, context.state).known
    let method = try known.method.requireOIDC(authMethod)
    let login = try logins.finish(
      state: state, method: context.state.qualified(authMethod), clientNonce: clientNonce, now: context.now)
    let progress = method.finish(login, code: code.revealed, known.memory, now: context.now)
    return try progress.write(on: logins.transport) { (identity) throws(ServerError) in
      try LoginToken(authMethod: authMethod, identity: identity, meta: login.meta).command(context, way: "OIDC login")
    }
  }

  package var request: ACLBrowserLoginRequest {
    var request = ACLBrowserLoginRequest()
    request.authMethod = authMethod
    request.state = state
    request.code = code
    request.clientNonce = clientNonce
    return request
  }

  package init(request: ACLBrowserLoginRequest) {
    self.init(
      authMethod: request.authMethod, state: request.state, code: request.code, clientNonce: request.clientNonce)
  }
}

/// Starts or completes a browser login; each step uses some of the fields.
package struct ACLBrowserLoginRequest: RPCWriteRequest {
  package var authMethod = ""
  package var redirectURI = ""
  package var clientNonce = ""
  package var meta = StringMap()
  package var state = ""
  package var code = Secret()
  package var datacenter = ""
  package var token = ""

  package init() {}

  package static let schema = Schema<ACLBrowserLoginRequest>("structs.ACLOIDCLoginRequest") {
    $0.field("AuthMethod", \.authMethod)
    $0.field("RedirectURI", \.redirectURI)
    $0.field("ClientNonce", \.clientNonce)
    $0.field("Meta", \.meta, .omitEmpty)
    $0.field("State", \.state)
    $0.field("Code", \.code)
    $0.field("Datacenter", \.datacenter)
    $0.field("Token", \.token)
  }
}

extension AuthMethod {
  fileprivate func requireOIDC(_ name: String) throws(ServerError) -> OIDCMethod {
    guard case .oidc(let method) = self else {
      throw .invalid("auth method \(name.goQuoted) is not of type \"oidc\"")
    }
    return method
  }
}
