package import Model
import ProconsulAuthorization
package import ProconsulKernel
package import ProconsulStore
package import ProconsulTelemetry

/// Creates a session and returns its id.
package struct SessionCreate: NamespacedWrite {
  package static let method = "Session.Apply"
  package static let duration = RequestMetrics.duration("session.apply")
  static let ttlMax = GoDuration.hours(24)

  package var session: Session

  package init(_ session: Session) { self.session = session }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<String> {
    var session = session
    if session.node.isEmpty { throw .invalid("the session has no node: set Node") }
    try context.require(.sessionWrite(session.node))
    switch session.behavior {
    case "": session.behavior = SessionBehavior.release
    case SessionBehavior.release, SessionBehavior.delete: break
    default: throw .invalid("unknown Behavior '\(session.behavior)': use release or delete")
    }
    try Self.checkTTL(session.ttl, minimum: context.components.required(SessionSettings.self).minimumTTL)
    repeat {
      session.id = Identifier.random()
    } while context.state.session(session.id).value != nil
    var request = SessionRequest()
    request.datacenter = context.datacenter
    request.op = "create"
    request.session = session
    let id = session.id
    return .command(Command(request)) { (result) throws(ServerError) in
      _ = try result.success(prefix: MatchedPhrase.sessionApplyFailed)
      return id
    }
  }

  static func checkTTL(_ text: String, minimum: GoDuration) throws(ServerError) {
    guard !text.isEmpty else { return }
    guard let ttl = GoDuration(text) else {
      throw .invalid("TTL '\(text)' is not a duration: \(GoDuration.reason(text))")
    }
    if ttl != .zero, ttl < minimum || ttl > ttlMax {
      throw .invalid("\(MatchedPhrase.invalidSessionTTL) \(ttl): use a value from \(minimum) to \(ttlMax)")
    }
  }

  package var request: SessionRequest {
    var request = SessionRequest()
    request.op = "create"
    request.session = session
    return request
  }

  package init(request: SessionRequest) { self.init(request.session) }
}

/// Destroys a session. A missing session is not an error.
package struct SessionDestroy: NamespacedWrite {
  package static let method = "Session.Apply"
  package static let duration = RequestMetrics.duration("session.apply")
  package var id: String

  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Bool> {
    if id.isEmpty { throw .invalid("the request has no session ID") }
    if context.state.session(id).value == nil { return .immediate(true) }
    let command = Self.command(id: id, datacenter: context.datacenter, author: try context.author())
    return .command(command) { (result) throws(ServerError) in
      try result.success(prefix: MatchedPhrase.sessionApplyFailed)
    }
  }

  package static func command(id: String, datacenter: String, author: CommandAuthor = CommandAuthor()) -> Command {
    var request = SessionRequest()
    request.token = author.logged
    request.datacenter = datacenter
    request.op = "destroy"
    request.session.id = id
    return Command(request)
  }

  package var request: SessionRequest {
    var request = SessionRequest()
    request.op = "destroy"
    request.session.id = id
    return request
  }

  package init(request: SessionRequest) { self.init(id: request.session.id) }
  package func response(_ reply: Bool) -> String { "" }
  package func reply(_ response: String) -> Bool { true }
}

/// Restarts the TTL of a session. Returns nil if the session does not exist.
package struct SessionRenew: NamespacedWrite {
  package static let method = "Session.Renew"
  package static let duration = RequestMetrics.duration("session.renew")
  package var id: String

  package init(id: String) { self.id = id }

  package func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Row<Session>?> {
    guard let session = context.state.session(id).value else { return .immediate(nil) }
    try context.require(.sessionWrite(session.value.node))
    try context.reader()?.willNeed {
      session.value.ownPermissions + context.state.keys(lockedBy: id).map { .keyWrite($0.value.key) }
    }
    guard context.components.required((any SessionRenewing).self).arm(session) else { return .immediate(nil) }
    return .immediate(session)
  }

  package var request: SessionSpecificRequest { SessionSpecificRequest(id: id) }
  package init(request: SessionSpecificRequest) { self.init(id: request.id) }

  package func response(_ reply: Row<Session>?) -> IndexedSessions {
    var response = IndexedSessions(reply.map { [$0] } ?? [])
    response.meta.index = max(reply?.value.modifyIndex ?? 0, 1)
    return response
  }

  package func reply(_ response: IndexedSessions) -> Row<Session>? { response.value.first }
}

extension SessionRequest: RPCWriteRequest {}
