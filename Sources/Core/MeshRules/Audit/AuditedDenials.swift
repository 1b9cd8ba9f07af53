package import Model

extension Intention {
  /// Whether a denial of it, or of one of its permissions, is in audit mode.
  package var isAudited: Bool { auditsDenial || permissions.contains(where: \.auditsDenial) }

  /// The intention once those denials are enforced.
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

/// What the denials in audit mode mean for the calls from one service to another, by the intentions as they are now.
package struct AuditedDenials {
  private let call: AuditedCall
  /// Nil if the default decides.
  private let deciding: Intention?
  private let auditsDefaultDeny: Bool

  /// - Parameter intentions: those for the destination, in order of precedence.
  package init(of call: AuditedCall, among intentions: [Intention], auditsDefaultDeny: Bool) {
    self.call = call
    self.auditsDefaultDeny = auditsDefaultDeny
    // Like proxies, this tells capitals apart.
    deciding = intentions.first {
      $0.sourcePeer == call.sourcePeer && $0.source.covers(call.source)
        && [anyService, call.source.name].contains($0.sourceName)
    }
  }

  /// Those of the calls that would still be cut; nil for none. Reports have no headers or JWTs, so a request stays if it depends on those.
  package var remaining: AuditedCall? {
    var call = call
    guard let deciding, !deciding.permissions.isEmpty else {
      call.requests = []
      return deciding?.auditsDenial ?? auditsDefaultDeny ? call : nil
    }
    if deciding.auditsDenial { return call }
    guard deciding.isAudited || auditsDefaultDeny else { return nil }
    // Nobody knows the paths of the unlisted requests, so no permission is known to allow them.
    call.requests.removeAll { !$0.path.isEmpty && denials(of: $0, in: deciding.permissions).isEmpty }
    return call.requests.isEmpty ? nil : call
  }

  /// The intention between the two services with which the calls would not be cut. It allows nothing that is denied now.
  ///
  /// - Parameter jwt: what the entry of the destination requires of all its sources.
  /// - Returns: nil if nothing would be cut.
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

  /// The positions of the permissions that may cut a request. Their count stands for the default.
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
      // What is allowed with a JWT is denied without one, so nothing gets past either.
      if headers.isEmpty, !needsJWT || permission.knownAction == .allow { return found }
    }
    return auditsDefaultDeny ? found + [permissions.count] : found
  }
}
