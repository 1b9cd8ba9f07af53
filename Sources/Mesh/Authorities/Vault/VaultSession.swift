import Basics
import Model
import ProconsulCA
import ProconsulMeshRules
import ProconsulOutbound

/// Calls Vault with a valid token: renews it half way, and with an auth method logs in again when it ends or is revoked.
actor VaultSession {
  /// A denied call leads to a new login at most this often, in nanoseconds.
  private static let loginSpacing: UInt64 = 1_000_000_000
  /// Operators are told this long before a token ends that cannot be replaced by a login.
  private static let notice = Duration.seconds(7 * 86400)

  private let api: VaultAPI
  private let namespace: String
  private let method: VaultAuthMethod?
  private let login: VaultLogin
  private let now: @Sendable () -> UInt64
  private var token: Secret?
  /// Nil until Vault has been asked about a configured token.
  private var lease: TokenLease?
  private var loginTime: UInt64 = 0
  private var loggingIn: Task<Secret, any Error>?

  init(
    _ api: VaultAPI, _ options: VaultOptions, login: VaultLogin,
    now: @escaping @Sendable () -> UInt64 = MonotonicClock.now
  ) {
    self.api = api
    self.login = login
    self.now = now
    namespace = options.namespace
    switch options.credentials {
    case .token(let given):
      token = given
      method = nil
    case .login(let given): method = given
    }
  }

  func send(_ call: VaultCall) async throws -> OutboundResponse {
    let used = try await validToken()
    do {
      return try await api.send(call, token: used)
    } catch let error as CAProviderError where error.kind == .denied && method != nil {
      // Vault answers alike for a revoked token and for a missing permission.
      if token == used {
        guard now() &- loginTime > Self.loginSpacing, await isRevoked(used) else { throw error }
        if token == used { token = nil }
      }
      return try await api.send(call, token: try await validToken())
    }
  }

  /// Renews or replaces the token if half of its lease is over.
  func maintain() async throws -> CAUpkeep {
    var upkeep = CAUpkeep()
    _ = try await validToken()
    let wasKnown = lease != nil
    if !wasKnown { try await lookUp() }
    // It is unknown how much of a configured token's lease has passed, so renew it on first use. Without an auth
    // method, renewing is the only option, even if the last renewals gained no time.
    if let lease, method == nil ? lease.isRenewable : lease.isExtendable, !wasKnown || lease.isDue(at: now()) {
      do {
        try await renew()
      } catch let error as CAProviderError where error.kind != .unavailable {
        if method == nil { upkeep.warning = error }
      }
    }
    if let method, lease?.isDue(at: now()) == true { _ = try await logIn(method) }
    guard let lease, let remaining = lease.remaining(at: now()) else { return upkeep }
    if method != nil || lease.isRenewable, let wait = lease.untilRenewal(at: now()), remaining > .zero {
      // A failed renewal is retried as long as the lease has time left.
      upkeep.next = wait > .zero ? wait : max(remaining / 2, .seconds(1))
    }
    if method == nil, !lease.isExtendable, remaining < Self.notice {
      // Somebody else may have renewed it.
      if lease.isOver(at: now()) { self.lease = nil }
      let end = Timestamp(unixSeconds: WallClock.now().unixSeconds + remaining.components.seconds)
      upkeep.warning = CAProviderError(
        .other, "the Vault token cannot be renewed beyond \(end)",
        remedy: "set a periodic token or an AuthMethod with `consul connect ca set-config`")
    }
    return upkeep
  }

  private func validToken() async throws -> Secret {
    if let token, method == nil || lease?.isOver(at: now()) != true { return token }
    guard let method else { throw CAProviderError.unexpectedAnswer(lacking: "token") }
    return try await logIn(method)
  }

  private var lookup: VaultCall { VaultCall(.get, "auth/token/lookup-self", in: namespace) }

  private func isRevoked(_ token: Secret) async -> Bool {
    (try? await api.send(lookup.accepting(403), token: token))?.status == 403
  }

  private func lookUp() async throws {
    let data = try await api.send(lookup, token: token).json["data"]
    guard let seconds = data?["ttl"]?.int else { throw CAProviderError.unexpectedAnswer(lacking: "ttl") }
    lease = TokenLease(
      seconds: seconds, isRenewable: data?["renewable"]?.bool == true, usual: data?["creation_ttl"]?.int, now: now())
  }

  private func renew() async throws {
    let used = token
    let call = VaultCall(.put, "auth/token/renew-self", [:], in: namespace)
    let renewed = try lease(in: try await api.send(call, token: used))
    if token == used { lease = lease.map(renewed.following) }
  }

  private func lease(in response: OutboundResponse) throws(CAProviderError) -> TokenLease {
    let auth = response.json["auth"]
    guard let seconds = auth?["lease_duration"]?.int else { throw .unexpectedAnswer(lacking: "lease_duration") }
    return TokenLease(seconds: seconds, isRenewable: auth?["renewable"]?.bool == true, now: now())
  }

  /// Concurrent callers share one login.
  private func logIn(_ method: VaultAuthMethod) async throws -> Secret {
    if let loggingIn { return try await loggingIn.value }
    let task = Task { try await self.logInNow(method) }
    loggingIn = task
    defer { loggingIn = nil }
    return try await task.value
  }

  private func logInNow(_ method: VaultAuthMethod) async throws -> Secret {
    let fields = try await login.fields(method.login).filter { !$0.value.isEmpty }
    var api = api
    api.secrets += fields.filter { ["jwt", "role_id", "secret_id"].contains($0.name) }.map(\.value)
    let body = Dynamic.object(DynamicObject(fields.map { ($0.name, .string($0.value)) }))
    let response: OutboundResponse
    do {
      response = try await api.send(VaultCall(.put, "auth/\(method.mountPath)/login", body, in: namespace), token: nil)
    } catch let error as CAProviderError where error.kind == .denied || error.kind == .other {
      throw CAProviderError(
        .denied, error.cause, remedy: "check AuthMethod in the CA configuration, and its role in Vault")
    }
    // It goes into a header.
    guard let text = response.json["auth"]?["client_token"]?.string, !text.isEmpty,
      text.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
    else { throw CAProviderError.unexpectedAnswer(lacking: "client_token") }
    lease = try lease(in: response)
    loginTime = now()
    token = Secret(text)
    return Secret(text)
  }
}
