import Model
package import ProconsulJWT
package import ProconsulOutbound
import ProconsulTelemetry

/// The metadata of an OpenID provider (OpenID Connect Discovery 1.0, section 3).
package struct OIDCProvider: Sendable, Equatable {
  package var issuer: String
  package var authorizationEndpoint: String
  package var tokenEndpoint: String
  package var keysURL: String
  package var userInfoEndpoint: String
  /// Whether the client may authenticate with an `Authorization` header, which is the default.
  package var acceptsBasicAuthentication: Bool

  /// Fetches the metadata.
  ///
  /// - Parameter url: without `/.well-known/…`. The provider's issuer must be the same.
  package static func discover(_ url: String, trust: OutboundRoute.Trust) -> LoginFlow<OIDCProvider> {
    let base = url.hasSuffix("/") ? String(url.dropLast()) : url
    let request = OutboundRequest(.get, base + "/.well-known/openid-configuration", trust: trust)
    return .asking(request) { (response) throws(AuthenticationError) in
      guard response.status == 200 else { throw .provider("\(response.statusText): \(response.excerpt)") }
      return .done(try OIDCProvider(json: response.body, url: url))
    }
  }

  init(json: [UInt8], url: String) throws(AuthenticationError) {
    let document: Dynamic
    do throws(JSONError) {
      document = try Dynamic(json: json)
    } catch {
      throw .provider("oidc: failed to decode provider discovery object: \(error)")
    }
    func text(_ name: String) -> String { document[name]?.string ?? "" }
    issuer = text("issuer")
    guard issuer == url else {
      throw .provider(
        "oidc: the discovery document names another issuer than OIDCDiscoveryURL: "
          + "expected \(Redaction.hidden(inURLs: url).goQuoted) got \(issuer.goQuoted)")
    }
    authorizationEndpoint = text("authorization_endpoint")
    tokenEndpoint = text("token_endpoint")
    keysURL = text("jwks_uri")
    userInfoEndpoint = text("userinfo_endpoint")
    let ways = document["token_endpoint_auth_methods_supported"]?.array?.compactMap(\.string)
    acceptsBasicAuthentication = ways?.contains("client_secret_basic") ?? true
  }
}

extension KeySet {
  /// Fetches the keys at a URL.
  package static func fetch(_ url: String, trust: OutboundRoute.Trust) -> LoginFlow<KeySet> {
    var request = OutboundRequest(.get, url, trust: trust)
    request.answerLimit = sizeMax
    return .asking(request, unreachable: { .provider("oidc: get keys failed \($0)") }) {
      (response) throws(AuthenticationError) in
      guard response.status == 200 else {
        throw .provider("oidc: get keys failed: \(response.statusText) \(response.excerpt)")
      }
      return .done(try KeySet(providerResponse: response.body))
    }
  }
}
