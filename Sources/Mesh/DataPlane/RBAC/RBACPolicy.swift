import Basics
import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// The claims of a request's verified tokens, by the name of their provider.
typealias VerifiedClaims = [String: Dynamic]

/// The intentions of a service, compiled for one client.
final class RBACPolicy {
  private struct Permission {
    let match: RequestMatcher
    let jwt: IntentionJWTRequirement?
    let allows: Bool
  }

  static var denyAll: RBACPolicy { RBACPolicy(allowsByDefault: false) }

  /// Applies to every request, in addition to the permissions.
  private let jwt: IntentionJWTRequirement?
  private let permissions: [Permission]
  /// The decision if no permission matches.
  private let allowsByDefault: Bool
  /// For a mesh gateway: the policy of the caller that a request names.
  private var ofCaller: ((PeerIdentity) -> RBACPolicy)?
  /// The policy that would apply if the denials in audit mode were enforced; nil if there are no such denials.
  private var audit: (policy: RBACPolicy, destination: AuditedDestination, caller: String)?

  private init(allowsByDefault: Bool, jwt: IntentionJWTRequirement? = nil, permissions: [Permission] = []) {
    self.allowsByDefault = allowsByDefault
    self.jwt = jwt?.providers.isEmpty == false ? jwt : nil
    self.permissions = permissions
  }

  /// For a mesh gateway, which calls on behalf of the services of peers.
  convenience init(ofCaller: @escaping (PeerIdentity) -> RBACPolicy) {
    self.init(allowsByDefault: false)
    self.ofCaller = ofCaller
  }

  /// The first intention whose source matches the client decides. A default of allow covers only the proxy's own trust
  /// domain and those of the peers that may call.
  ///
  /// - Throws: if a permission has an invalid regular expression. The client must then be denied.
  convenience init(_ rules: CallerPolicy, for peer: PeerIdentity, trustDomain: String) throws(Pattern.Invalid) {
    guard let intention = rules.intention(for: peer, trustDomain: trustDomain) else {
      self.init(allowsByDefault: rules.allowsByDefault && rules.admits(peer, trustDomain: trustDomain))
      return
    }
    var permissions: [Permission] = []
    for permission in rules.permissions(of: intention) {
      let allows = permission.action == Intention.allow
      let match = try RequestMatcher(permission.http, isDenial: !allows)
      permissions.append(Permission(match: match, jwt: permission.jwt, allows: allows))
    }
    let allowsByDefault = permissions.isEmpty ? intention.action == Intention.allow : rules.allowsByDefault
    self.init(allowsByDefault: allowsByDefault, jwt: intention.jwt, permissions: permissions)
  }

  /// Builds the policy together with its counterpart for the denials in audit mode.
  static func audited(_ rules: CallerPolicy, for peer: PeerIdentity, trustDomain: String) throws(Pattern.Invalid)
    -> RBACPolicy
  {
    let policy = try RBACPolicy(rules, for: peer, trustDomain: trustDomain)
    if let (enforced, destination) = rules.audit {
      policy.audit = (try RBACPolicy(enforced, for: peer, trustDomain: trustDomain), destination, peer.uri)
    }
    return policy
  }

  /// The report for a call that this policy has allowed, if a denial in audit mode would block it.
  ///
  /// - Parameter request: nil for a TCP connection.
  func auditedCall(_ request: Head?, claims: VerifiedClaims = [:], isNew: Bool) -> AuditedCall? {
    if let ofCaller {
      let caller = request?.headers[ForwardedHeadersFilter.callerHeader].flatMap(PeerIdentity.init(forwardedIn:))
      return caller.flatMap { ofCaller($0).auditedCall(request, claims: claims, isNew: isNew) }
    }
    guard let audit, !(request.map { audit.policy.allows($0, claims: claims) } ?? audit.policy.allowsTCP) else {
      return nil
    }
    return audit.destination.call(
      from: audit.caller, request: request.map { ($0.method, $0.target) }, isNew: isNew, at: WallClock.now())
  }

  /// Permissions and tokens cannot be checked on a TCP connection, so an intention that has any denies it.
  var allowsTCP: Bool { allowsByDefault && permissions.isEmpty && jwt == nil }
  var deniesEverything: Bool { !allowsByDefault && permissions.isEmpty }

  func allows(_ request: Head, claims: VerifiedClaims) -> Bool {
    if let ofCaller {
      let caller = request.headers[ForwardedHeadersFilter.callerHeader].flatMap(PeerIdentity.init(forwardedIn:))
      return caller.map { ofCaller($0).allows(request, claims: claims) } ?? false
    }
    if let jwt, !jwt.isSatisfied(by: claims) { return false }
    for permission in permissions where permission.match.matches(request) {
      if let jwt = permission.jwt, !jwt.isSatisfied(by: claims) { continue }
      return permission.allows
    }
    return allowsByDefault
  }

  /// Whether a request in flight, which an earlier policy allowed, is allowed by this one.
  func stillAllows(_ info: StreamInfo) -> Bool {
    info.authorizedRequest.map { allows($0.head, claims: $0.claims) } ?? false
  }
}

extension StreamInfo {
  /// The request as the intentions saw it, before a route changed it.
  var authorizedRequest: (head: Head, claims: VerifiedClaims)? {
    guard let request, let authorized else { return nil }
    let original = Head(request.method, request.target, authority: authorized.authority, request.headers)
    original.contentLength = request.contentLength
    original.isUpgrade = request.isUpgrade
    return (original, authorized.claims)
  }
}

extension CallerPolicy {
  /// Whether the caller is in the service's own partition, or in a partition or peer to which the service is exported.
  fileprivate func admits(_ peer: PeerIdentity, trustDomain: String) -> Bool {
    guard let service = peer.service else { return false }
    if trustDomain.asciiLowercased == peer.trustDomain {
      return service.partition == partition || partitions.contains(service.partition)
    }
    return peers.contains {
      $0.value.asciiLowercased == peer.trustDomain
        && Scope(partition: peerPartitions[$0.key] ?? "").partition == service.partition
    }
  }

  fileprivate func intention(for peer: PeerIdentity, trustDomain: String) -> Intention? {
    guard let service = peer.service else { return nil }
    return intentions.first { intention in
      let sourceDomain = intention.sourcePeer.isEmpty ? trustDomain : peers[intention.sourcePeer]
      return sourceDomain?.asciiLowercased == peer.trustDomain && applies(intention, to: service)
    }
  }
}

extension IntentionJWTRequirement {
  /// A token of any one of the providers is enough, if it has all the claims that are listed for that provider.
  func isSatisfied(by claims: VerifiedClaims) -> Bool {
    if providers.isEmpty { return true }
    return providers.contains { provider in
      guard let token = claims[provider.name] else { return false }
      return provider.verifyClaims.allSatisfy { claim in
        guard let value = claim.path.reduce(token as Dynamic?, { $0?[$1] }) else { return false }
        return claim.value.isEmpty || value.string?.isExactly(claim.value) == true
      }
    }
  }
}
