import Model
import ProconsulJWT
import ProconsulProxySpec

/// Verifies the tokens of a request and passes their claims to `RBACFilter`. It rejects nothing itself: an invalid token
/// counts as a missing one.
struct JWTFilter: HTTPFilter {
  private let providers: [JWTProvider]
  private let worker: Worker

  /// Nil unless an intention of the chain requires a token.
  init?(_ chain: ListenerChain, worker: Worker) {
    self.init(providers: Set(chain.callers?.tokenProviderNames ?? []), worker: worker)
  }

  /// Nil if none of the providers exists.
  init?(providers names: Set<String>, worker: Worker) {
    self.worker = worker
    providers = worker.configuration.snapshot.tokenProviders.filter { names.contains($0.name) }
    if providers.isEmpty { return nil }
  }

  func apply(to request: Head, context: inout FilterContext) -> FilterStatus {
    context.claims = verify(request)
    return .next
  }

  /// Removes the valid tokens that are not to be forwarded, and adds their payloads.
  func verify(_ request: Head) -> VerifiedClaims {
    var claims = VerifiedClaims()
    // The service trusts these headers, so clients must not be able to set them.
    for name in providers.compactMap(\.payloadHeader) {
      request.headers[name] = nil
      request.reservedNames.append(name)
    }
    let now = Double(worker.environment.unixSeconds)
    var consumedHeaders: [String] = []
    for provider in providers {
      guard let keys = worker.shared.keySets.keys(of: provider.name) else { continue }
      for candidate in provider.candidates(in: request) {
        guard let token = try? SignedToken(candidate.token) else { continue }
        guard provider.accepts(token.claims, now: now), keys.verifies(token) else { continue }
        claims[provider.name] = .object(token.claims.members)
        if let header = candidate.headerToRemove { consumedHeaders.append(header) }
        provider.forwardPayload(of: candidate.token, in: request)
        break
      }
    }
    // Last, because several providers may read the same header.
    for name in consumedHeaders { request.headers[name] = nil }
    return claims
  }
}

/// A string from a place where a provider expects its tokens.
private struct TokenCandidate {
  let token: String
  /// The header that is not forwarded if the token is valid.
  var headerToRemove: String?
}

extension JWTProvider {
  /// The header in which the service gets the payload of a verified token.
  fileprivate var payloadHeader: String? {
    guard let name = forwarding?.headerName.asciiLowercased, name.isToken, !Headers.isCodecField(name) else {
      return nil
    }
    return name
  }

  fileprivate func forwardPayload(of token: String, in request: Head) {
    guard let name = payloadHeader, let payload = token.cut(at: ".").after?.cut(at: ".").before else { return }
    let padding = forwarding?.padForwardPayloadHeader == true ? -payload.utf8.count & 3 : 0
    request.headers[name] = payload + String(repeating: "=", count: padding)
  }

  fileprivate func candidates(in request: Head) -> [TokenCandidate] {
    var found: [TokenCandidate] = []
    func add(_ token: String?) {
      if let token { found.append(TokenCandidate(token: token)) }
    }
    func addHeader(_ name: String, prefix: String, isForwarded: Bool) {
      guard let value = request.headers[name], value.begins(with: prefix) else { return }
      let token = String(value.dropping(bytes: prefix.utf8.count).drop { $0 == " " })
      found.append(TokenCandidate(token: token, headerToRemove: isForwarded ? nil : name))
    }
    if locations.isEmpty {
      addHeader("authorization", prefix: "Bearer ", isForwarded: false)
      add(request.queryParameter("access_token"))
    }
    for location in locations {
      if let header = location.header {
        addHeader(header.name.asciiLowercased, prefix: header.valuePrefix, isForwarded: header.forward)
      }
      if let name = location.queryParam?.name { add(request.queryParameter(name)) }
      if let name = location.cookie?.name { add(request.cookie(name)) }
    }
    return found
  }

  /// - Parameter now: seconds since 1970.
  fileprivate func accepts(_ claims: Claims, now: Double) -> Bool {
    guard issuer.isEmpty || claims.issuer == issuer else { return false }
    guard audiences.isEmpty || audiences.contains(where: claims.audience.contains) else { return false }
    let skew = Double(clockSkewSeconds)
    let hasExpired = now - skew > (claims.expiration ?? .infinity)
    let hasStarted = now + skew >= (claims.notBefore ?? 0)
    return hasStarted && !hasExpired
  }
}
