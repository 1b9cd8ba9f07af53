package import Model

/// A token from an auth method. It is obtained when it is first needed, and again when the servers no longer know it.
package actor LoginSession {
  package struct Credentials: Sendable {
    package var method: String
    /// Read at each login, because platforms rotate it.
    package var bearerTokenFile: String
    /// The bearer token to log in with if `bearerTokenFile` is empty.
    package var bearerToken = Secret()
    package var meta: [String: String]

    package init(method: String, bearerTokenFile: String, meta: [String: String]) {
      self.method = method
      self.bearerTokenFile = bearerTokenFile
      self.meta = meta
    }
  }

  private let credentials: Credentials
  private let anonymous: ConsulClient
  /// Shared by all requests that wait for it, so that they create one token.
  private var login: Task<String, any Error>?
  private var secret: String?

  init(_ credentials: Credentials, _ anonymous: ConsulClient) {
    self.credentials = credentials
    self.anonymous = anonymous
  }

  package func token() async throws -> String {
    if let secret { return secret }
    if let login { return try await login.value }
    let started = Task { [credentials, anonymous] in try await Self.logIn(credentials, anonymous) }
    login = started
    defer { login = nil }
    let obtained = try await started.value
    secret = obtained
    return obtained
  }

  /// Deletes the token, if a server answers soon.
  package func logOut() async {
    guard let token = secret.take() else { return }
    var request = APIRequest("POST", "/v1/acl/logout")
    request.token = token
    request.timeout = .seconds(2)
    _ = try? await anonymous.send(request)
  }

  fileprivate func forget(_ token: String) {
    if secret == token { secret = nil }
  }

  private static func logIn(_ credentials: Credentials, _ client: ConsulClient) async throws -> String {
    let bearer: String
    do {
      let file = credentials.bearerTokenFile
      bearer = file.isEmpty ? credentials.bearerToken.revealed : try FileReader.readTrimmed(file)
    } catch {
      throw ClientError.configuration("Cannot read the bearer token for the login: \(error)")
    }
    do {
      let token = try await client.acl.login(
        authMethod: credentials.method, bearerToken: Secret(bearer), meta: credentials.meta)
      return token.secretID.revealed
    } catch ClientError.unexpectedStatus(let code, let body) {
      throw ClientError.unexpectedStatus(code: code, body: "\(FailureKind.loginPrefix)\(credentials.method): \(body)")
    }
  }
}

/// Adds the token of a login to each request.
struct LoginTransport: Transport {
  let session: LoginSession
  let inner: any Transport

  func send(_ request: WireRequest) async throws -> APIResponse {
    let (response, isTokenUnknown) = try await attempt(request)
    // A request with an unknown token has had no effect.
    return isTokenUnknown ? try await attempt(request).response : response
  }

  func shutdown() async { await inner.shutdown() }

  private func attempt(_ request: WireRequest) async throws -> (response: APIResponse, isTokenUnknown: Bool) {
    let token = try await session.token()
    var request = request
    request.headers.append(("X-Consul-Token", token))
    let response = try await inner.send(request)
    let isTokenUnknown = response.status == 403 && FailureKind(body: response.text) == .unknownToken
    if isTokenUnknown { await session.forget(token) }
    return (response, isTokenUnknown)
  }
}
