import Model
import ProconsulJWT

extension [JWTProvider] {
  /// Verifies the tokens that a request brings, and changes its headers as their providers say.
  ///
  /// - Parameter now: seconds since 1970.
  /// - Returns: the claims of those that are valid, by provider.
  func claims(of request: Head, keys: (String) -> KeySet?, now: Int64) -> [String: Dynamic] {
    // The service trusts these headers, so callers must not be able to set them.
    for name in compactMap(\.payloadHeader) { request.headers[name] = nil }
    var (claims, consumed) = ([String: Dynamic](), [String]())
    for provider in self {
      guard let keys = keys(provider.name) else { continue }
      for (text, header) in provider.candidates(in: request) {
        guard let token = try? SignedToken(text), provider.accepts(token.claims, now: Double(now)),
          keys.verifies(token)
        else { continue }
        claims[provider.name] = .object(token.claims.members)
        if let header { consumed.append(header) }
        if let name = provider.payloadHeader, let payload = text.cut(at: ".").after?.cut(at: ".").before {
          let padding = provider.forwarding?.padForwardPayloadHeader == true ? -payload.utf8.count & 3 : 0
          request.headers[name] = payload + String(repeating: "=", count: padding)
        }
        break
      }
    }
    for name in consumed { request.headers[name] = nil }
    return claims
  }
}

extension JWTProvider {
  fileprivate var payloadHeader: String? {
    (forwarding?.headerName.asciiLowercased).flatMap { $0.isToken && !Headers.isOfTransport($0) ? $0 : nil }
  }

  /// What may be tokens, each with the header that is not passed on if it is one.
  fileprivate func candidates(in request: Head) -> [(text: String, header: String?)] {
    var found: [(text: String, header: String?)] = []
    func header(_ name: String, prefix: String, isForwarded: Bool) {
      guard let value = request.headers[name], value.begins(with: prefix) else { return }
      found.append((String(value.dropping(bytes: prefix.utf8.count).drop { $0 == " " }), isForwarded ? nil : name))
    }
    if locations.isEmpty {
      header("authorization", prefix: "Bearer ", isForwarded: false)
      if let text = request.parameter("access_token") { found.append((text, nil)) }
    }
    for location in locations {
      if let it = location.header { header(it.name.asciiLowercased, prefix: it.valuePrefix, isForwarded: it.forward) }
      if let name = location.queryParam?.name, let text = request.parameter(name) { found.append((text, nil)) }
      if let name = location.cookie?.name, let text = request.cookie(name) { found.append((text, nil)) }
    }
    return found
  }

  fileprivate func accepts(_ claims: Claims, now: Double) -> Bool {
    let skew = Double(clockSkewSeconds)
    return (issuer.isEmpty || claims.issuer == issuer)
      && (audiences.isEmpty || audiences.contains(where: claims.audience.contains))
      && now - skew <= claims.expiration ?? .infinity && now + skew >= claims.notBefore ?? 0
  }
}
