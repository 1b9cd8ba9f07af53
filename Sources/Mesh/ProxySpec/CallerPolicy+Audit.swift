package import Model
package import ProconsulMeshRules

extension CallerPolicy {
  /// The policy that would apply if the denials in audit mode were enforced, and the data for reporting a call that
  /// only this policy denies. Nil if there are no such denials.
  package var audit: (policy: CallerPolicy, destination: AuditedDestination)? {
    guard let auditedService else { return nil }
    var enforced = self
    enforced.auditedService = nil
    enforced.allowsByDefault = allowsByDefault && !auditsDefaultDeny
    enforced.intentions = intentions.map(\.enforcingAuditedDenials)
    var destination = AuditedDestination()
    destination.service = auditedService
    destination.peers = peers
    destination.hasPermissions = hasPermissions
    return (enforced, destination)
  }
}

/// The data needed to describe a call to one service. Envoy receives it as the name of an access log, and sends it back
/// with the log entries.
package struct AuditedDestination: Record {
  package var service = ServiceName()
  /// See `CallerPolicy`.
  var peers = StringMap()
  var hasPermissions = false

  package init() {}

  /// - Parameters:
  ///   - uri: the SPIFFE ID of the caller.
  ///   - request: nil for a TCP connection.
  ///   - isNew: false if the call is only being reported as still open.
  /// - Returns: nil if the caller is not a service.
  package func call(from uri: String, request: (method: String, target: String)?, isNew: Bool, at now: Timestamp)
    -> AuditedCall?
  {
    guard let identity = SPIFFEIdentity(uri: uri), let source = identity.service else { return nil }
    let peer = peers.first { $0.value.isSameName(as: identity.trustDomain) }?.key
    var call = AuditedCall(from: source, peer: peer ?? "", to: service)
    call.count = isNew ? 1 : 0
    call.first = now
    call.last = now
    if hasPermissions, let request {
      call.requests = [AuditedCall.Request(method: request.method, target: request.target)]
    }
    return call
  }

  package static let schema = Schema<AuditedDestination>("AuditedDestination") {
    $0.field("Service", \.service)
    $0.field("Peers", \.peers, .omitEmpty)
    $0.field("HasPermissions", \.hasPermissions, .omitEmpty)
  }
}
