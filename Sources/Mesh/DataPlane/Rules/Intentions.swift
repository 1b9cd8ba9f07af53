import Model
import ProconsulProxySpec

/// The service at the other end of a connection, as its verified certificate names it.
struct Caller: Equatable {
  let uri: String
  let trustDomain: String
  let service: String

  /// Nil unless the certificate has exactly one URI (X.509-SVID, section 2), and that is a service's.
  init?(uris: [String]) {
    guard uris.count == 1, let identity = SPIFFEIdentity(uri: uris[0]),
      case .service(namespace: "default", _, let name) = identity.kind
    else { return nil }
    (uri, trustDomain, service) = (uris[0], identity.trustDomain.asciiLowercased, name)
  }
}

/// What one caller may do.
final class Grant {
  struct Permission {
    let match: RequestMatch
    let tokens: IntentionJWTRequirement?
    let allows: Bool
  }

  private let tokens: IntentionJWTRequirement?
  private let permissions: [Permission]
  /// What holds where no permission fits.
  private let allows: Bool

  init(allows: Bool, tokens: IntentionJWTRequirement? = nil, _ permissions: [Permission] = []) {
    self.tokens = tokens?.providers.isEmpty == false ? tokens : nil
    self.permissions = permissions
    self.allows = allows
  }

  /// Bytes show neither paths nor tokens.
  var allowsBytes: Bool { allows && permissions.isEmpty && tokens == nil }
  var allowsNothing: Bool { !allows && permissions.isEmpty }

  /// - Parameter claims: of the request's verified tokens, by provider.
  func allows(_ request: Head, claims: [String: Dynamic]) -> Bool {
    guard tokens?.isMet(by: claims) != false else { return false }
    return permissions.first { $0.match.holds(request) && $0.tokens?.isMet(by: claims) != false }?.allows ?? allows
  }
}

extension CallerPolicy {
  /// The first intention that names the caller decides. Other trust domains get nothing by default.
  ///
  /// - Throws: for a permission that cannot be understood. Nothing may be allowed then.
  func grant(for caller: Caller, trustDomain: String) throws(Pattern.Invalid) -> Grant {
    let found = intentions.first { intention in
      let domain = intention.sourcePeer.isEmpty ? trustDomain : peers[intention.sourcePeer]
      return domain?.asciiLowercased == caller.trustDomain
        && (intention.sourceName == "*" || intention.sourceName.isExactly(caller.service))
    }
    guard let found else { return Grant(allows: allowsByDefault && caller.trustDomain == trustDomain.asciiLowercased) }
    let permissions = try self.permissions(of: found).map { (permission) throws(Pattern.Invalid) in
      let allows = permission.action == Intention.allow
      return Grant.Permission(
        match: try RequestMatch(permission.http, isDenial: !allows), tokens: permission.jwt, allows: allows)
    }
    return Grant(
      allows: permissions.isEmpty ? found.action == Intention.allow : allowsByDefault, tokens: found.jwt, permissions)
  }
}

extension IntentionJWTRequirement {
  fileprivate func isMet(by claims: [String: Dynamic]) -> Bool {
    providers.isEmpty
      || providers.contains { provider in
        guard let token = claims[provider.name] else { return false }
        return provider.verifyClaims.allSatisfy { claim in
          guard let value = claim.path.reduce(token as Dynamic?, { $0?[$1] }) else { return false }
          return claim.value.isEmpty || value.string?.isExactly(claim.value) == true
        }
      }
  }
}
