package import Model

extension Intention {
  /// Whether the intention, or one of its permissions, has a denial in audit mode.
  package var isAudited: Bool { auditsDenial || permissions.contains(where: \.auditsDenial) }

  /// The intention as it would be with its audited denials enforced.
  package var enforcingAuditedDenials: Intention {
    var enforced = self
    if auditsDenial {
      enforced.action = Self.deny
      enforced.permissions = []
    }
    for index in enforced.permissions.indices where permissions[index].auditsDenial {
      enforced.permissions[index].action = Self.deny
    }
    return enforced
  }
}

/// Evaluates the calls from one service to another against the audited denials of the current intentions.
package struct AuditedDenials {
  private let call: AuditedCall
  /// The intention that decides the calls; nil if the default intention policy decides.
  private let deciding: Intention?
  private let auditsDefaultDeny: Bool

  /// - Parameter intentions: the destination's intentions, in order of precedence.
  package init(of call: AuditedCall, among intentions: [Intention], auditsDefaultDeny: Bool) {
    self.call = call
    self.auditsDefaultDeny = auditsDefaultDeny
    // Names are case-sensitive here, as they are in proxies.
    deciding = intentions.first {
      $0.sourcePeer == call.sourcePeer && $0.source.covers(call.source)
        && [anyService, call.source.name].contains($0.sourceName)
    }
  }

  /// The calls that would still be blocked; nil if there are none. Reports contain no headers or JWTs, so a request is
  /// kept if the decision depends on them.
  package var remaining: AuditedCall? {
    var call = call
    guard let deciding, !deciding.permissions.isEmpty else {
      call.requests = []
      return deciding?.auditsDenial ?? auditsDefaultDeny ? call : nil
    }
    if deciding.auditsDenial { return call }
    guard deciding.isAudited || auditsDefaultDeny else { return nil }
    // The paths of unlisted requests are unknown, so no permission is known to allow them.
    call.requests.removeAll { !$0.path.isEmpty && denials(of: $0, in: deciding.permissions).isEmpty }
    return call.requests.isEmpty ? nil : call
  }

  /// An intention between the two services that keeps the calls from being blocked. It allows nothing that is denied
  /// now.
  ///
  /// - Parameter jwt: the JWT that the destination's entry requires of all its sources.
  /// - Returns: nil if no call would be blocked.
  /// - Throws: if there is no such intention.
  package func intentionAllowingCalls(jwt: IntentionJWTRequirement?) throws(ConfigEntryError) -> SourceIntention? {
    guard let remaining else { return nil }
    guard deciding?.jwt == jwt else {
      throw ConfigEntryError(
        "a new intention would change which JWT \(call.source.label.goQuoted) needs; write it by hand")
    }
    var source = SourceIntention()
    source.name = call.source.name
    source.peer = call.sourcePeer
    if call.source.namespace != call.destination.namespace { source.namespace = call.source.namespace }
    if source.peer.isEmpty, call.source.partition != call.destination.partition {
      source.partition = call.source.partition
    }
    source.permissions = deciding?.permissions ?? []
    if source.permissions.isEmpty {
      source.action = Intention.allow
      return source
    }
    for request in remaining.requests where request.canBeNamed {
      for index in denials(of: request, in: source.permissions).reversed() {
        // A copy of the audited permission keeps its other conditions.
        var permission = index < source.permissions.count ? source.permissions[index] : IntentionPermission()
        guard permission.action != Intention.deny else { continue }
        var http = IntentionHTTPPermission()
        http.pathExact = request.path
        http.header = permission.http?.header ?? []
        http.methods = [request.method]
        permission.action = Intention.allow
        permission.auditsDenial = false
        permission.http = http
        source.permissions.insert(permission, at: index)
      }
    }
    guard source.permissions != deciding?.permissions || deciding?.auditsDenial == true else {
      throw ConfigEntryError(
        "the remaining requests of \(call.source.label.goQuoted) cannot be allowed by method and exact path; "
          + "write a permission by hand"
      )
    }
    return source
  }

  /// The positions of the permissions that may block a request. The position `permissions.count` stands for the default
  /// policy.
  private func denials(of request: AuditedCall.Request, in permissions: [IntentionPermission]) -> [Int] {
    var sample = SampleRequest()
    sample.method = request.method
    sample.path = request.path
    var found: [Int] = []
    var earlier: [IntentionPermission] = []
    for (index, permission) in permissions.enumerated() {
      var http = permission.http ?? IntentionHTTPPermission()
      let headers = exchange(&http.header, with: [])
      guard sample.matches(http, isDenial: false),
        !earlier.contains(where: { $0.http?.header == headers && $0.jwt == permission.jwt })
      else { continue }
      earlier.append(permission)
      let needsJWT = permission.jwt?.providers.isEmpty == false
      // Under default deny, a denial with a JWT also applies without one.
      if permission.auditsDenial || (auditsDefaultDeny && needsJWT && permission.knownAction == .deny) {
        found.append(index)
      }
      // An allowing permission with a JWT denies requests without the JWT, so no request reaches later permissions.
      if headers.isEmpty, !needsJWT || permission.knownAction == .allow { return found }
    }
    return auditsDefaultDeny ? found + [permissions.count] : found
  }
}
