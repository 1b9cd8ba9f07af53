import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulRoutes

/// `/v1/session/`: leases that hold locks.
extension Endpoints {
  static let sessions: [Endpoint] = [
    Endpoint(
      "/v1/session/create", [],
      Route(.put, .servers, in: .namespace, Sessions.create, doc: .init("Creates a session.", needs: "session:write"))),
    Endpoint(
      "/v1/session/destroy/", [],
      Route(
        .put, .servers, in: .namespace, Sessions.destroy,
        doc: .init("Destroys a session and releases its locks.", suffix: ":id", needs: "session:write"))),
    Endpoint(
      "/v1/session/renew/", .essentialUpdates,
      Route(
        .put, .servers, in: .namespace, Sessions.renew,
        doc: .init("Resets a session's TTL.", suffix: ":id", needs: "session:write"))),
    Endpoint(
      "/v1/session/info/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespace, Sessions.info,
        doc: .init("Shows a session.", suffix: ":id", needs: "session:read"))),
    Endpoint(
      "/v1/session/node/", .metaOnFailure,
      Route(
        .get, .servers, in: .namespaceOrAll, Sessions.ofNode,
        doc: .init("Lists the sessions of a node.", suffix: ":node", needs: "session:read"))),
    Endpoint(
      "/v1/session/list", .metaOnFailure,
      Route(
        .get, .servers, in: .namespaceOrAll, Sessions.list, doc: .init("Lists all sessions.", needs: "session:read"))),
  ]
}

enum Sessions {
  private static let defaultLockDelay = GoDuration.seconds(15)

  static func create(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var session = Session()
    session.node = api.nodeName
    session.nodeChecks = [CheckID.serfHealth]
    session.lockDelay = defaultLockDelay
    if request.body.readableBytes > 0 { try fill(&session, from: request) }
    exchange.write(SessionCreate(session), datacenter: request.datacenter) { id in
      exchange.json { writer in
        writer.beginObject()
        writer.member("ID")
        writer.string(id)
        writer.endObject()
      }
    }
  }

  private static func fill(_ session: inout Session, from request: borrowing Request) throws(HTTPError) {
    let value = try request.json()
    if case .null = value { return }
    if !request.acceptsNamespaces { try Namespaces.check(body: value) }
    guard let members = value.object else {
      throw .badRequest(
        "Request decode failed: "
          + DecodingError.mismatch(path: "", found: value.jsonTypeName, expected: "").apiText("structs.Session"))
    }
    do throws(DecodingError) {
      try session.assign(members, DecodingContext(.api))
    } catch {
      throw .badRequest("Request decode failed: \(error.apiText(Session.schema.name))")
    }
    session.lockDelay = secondsIfSmall(session.lockDelay)
    // Releases before 1.7 called the node checks `Checks`: an empty list or `null` there asks for none, too.
    let namesChecks = members.contains { $0.key.isSameName(as: "Checks") }
    if namesChecks, !members.names("nodechecks"), session.checks.isEmpty { session.nodeChecks = [] }
  }

  /// Old clients send a number of seconds, so a value below one microsecond is taken as seconds.
  static func secondsIfSmall(_ delay: GoDuration) -> GoDuration {
    guard delay.nanoseconds < 1000 else { return delay }
    let (product, overflow) = delay.nanoseconds.multipliedReportingOverflow(by: 1_000_000_000)
    return GoDuration(nanoseconds: overflow ? (delay.nanoseconds < 0 ? .min : .max) : product)
  }

  private static func id(_ request: borrowing Request) throws(HTTPError) -> String {
    if request.suffix.isEmpty { throw .badRequest("The path names no session; append the session's ID") }
    return request.suffix
  }

  static func destroy(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    exchange.write(SessionDestroy(id: try id(request)), datacenter: request.datacenter) { _ in exchange.bool(true) }
  }

  static func renew(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let id = try id(request)
    exchange.write(SessionRenew(id: id), datacenter: request.datacenter) { session in
      guard let session else { return exchange.fail(.notFound("Session id '\(id)' not found")) }
      exchange.json { $0.array(CollectionOfOne(session)) { $1.encodeJSON(&$0) } }
    }
  }

  static func info(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(SessionGet(id: try id(request)), options) { answer in
      send(answer.value.map { [$0] } ?? [], answer, options, exchange)
    }
  }

  static func ofNode(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    if request.suffix.isEmpty { throw .badRequest("The path names no node; append the node's name") }
    exchange.read(NodeSessions(node: request.suffix), options) { send($0.value, $0, options, exchange) }
  }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    exchange.read(SessionList(), options) { send($0.value, $0, options, exchange) }
  }

  private static func send<Reply>(
    _ sessions: [Row<Session>], _ answer: Answer<Reply>, _ options: QueryOptions, _ exchange: Exchange
  ) {
    exchange.list(exchange.head(answer, options), sessions) { $1.encodeJSON(&$0) }
  }
}

extension DynamicObject {
  /// Whether a member with this lowercase name has a non-null value.
  fileprivate func names(_ name: String) -> Bool {
    contains { member in
      if case .null = member.value { return false }
      return member.key.lowercased() == name
    }
  }
}
