import Basics
import Model
import NIOCore
import ProconsulAuthorization
import ProconsulHTTPServer
import ProconsulKernel
import ProconsulLocalAgent
import ProconsulRoutes

/// `/v1/event/`: user events.
extension Endpoints {
  static let events: [Endpoint] = [
    Endpoint(
      "/v1/event/fire/", [],
      Route(
        .put, .handler, in: .datacenter, UserEventEndpoints.fire,
        doc: .init(
          "Broadcasts a user event with the body as its payload.", suffix: ":name", needs: "event:write",
          parameters: ["node", "service", "tag"]))),
    Endpoint(
      "/v1/event/list", [],
      Route(
        .get, .handler, in: .datacenter, UserEventEndpoints.list,
        doc: .init(
          "Lists the recent events that this agent received.", needs: "event:read",
          parameters: ["name", "node", "service", "tag"]))),
  ]
}

enum UserEventEndpoints {
  static func fire(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var event = UserEvent()
    event.name = request.suffix
    if event.name.isEmpty { throw .badRequest("The path names no event; use /v1/event/fire/NAME") }
    event.nodeFilter = request.query["node"] ?? ""
    event.serviceFilter = request.query["service"] ?? ""
    event.tagFilter = request.query["tag"] ?? ""
    event.payload = Bytes(Array(request.body.readableBytesView))
    // As in Consul, this denial does not name the missing permission.
    guard exchange.permissions.allows(.eventWrite(event.name)) else {
      throw HTTPError(.forbidden, MatchedPhrase.permissionDenied)
    }
    let datacenter = request.datacenter
    do throws(UserEventError) {
      if datacenter.isEmpty || datacenter == api.backend.datacenter {
        let sent = try api.local.events.fire(event)
        return exchange.json { sent.encodeJSON(&$0) }
      }
      // This agent is not in that datacenter's gossip pool, so a server there broadcasts the event.
      let (sent, payload) = try UserEvents.prepare(event)
      let sending = api.control.fireEvent(
        sent.name, payload: payload, datacenter: datacenter, token: exchange.token, on: exchange.loop)
      exchange.respond(sending) { exchange.json { sent.encodeJSON(&$0) } }
    } catch {
      throw .server(error.description)
    }
  }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let query = EventQuery(
      events: api.local.events, selection: try EventSelection(request.query), seenIndex: options.minIndex)
    if options.minIndex == 0 || query.hasChanged(for: exchange.permissions) { return query.respond(exchange) }
    EventWait(query, exchange).start(for: WaitingTime.amount(options.maxTime))
  }
}

/// Selects events by name and by the node, service and tag filters they were fired with.
private struct EventSelection: Sendable {
  /// Matches an event's filter literally or as a regular expression. An event without a filter always matches.
  private struct FilterMatcher: Sendable {
    /// Limits the pattern's size, because it runs on an event loop against every buffered event.
    static let sizeMax = 256

    let text: String
    let pattern: Pattern

    func admits(_ filter: String) -> Bool { filter.isEmpty || filter == text || pattern.matches(filter) }
  }

  /// "" for all.
  private let name: String
  private let node: FilterMatcher?
  private let service: FilterMatcher?
  private let tag: FilterMatcher?

  /// - Throws: 400 for an invalid regular expression.
  init(_ query: QueryParameters) throws(HTTPError) {
    name = query["name"] ?? ""
    node = try Self.matcher(query, "node")
    service = try Self.matcher(query, "service")
    tag = try Self.matcher(query, "tag")
  }

  private static func matcher(_ query: QueryParameters, _ filter: String) throws(HTTPError) -> FilterMatcher? {
    guard let text = query[filter], !text.isEmpty else { return nil }
    var reason = "expression too large"
    do throws(Pattern.Invalid) {
      let pattern = try Pattern(text)
      if pattern.size <= FilterMatcher.sizeMax { return FilterMatcher(text: text, pattern: pattern) }
    } catch {
      reason = error.reason
    }
    throw .badRequest(UserEventError.invalidFilter(filter: filter, reason: reason).description)
  }

  func includes(_ event: UserEvent) -> Bool {
    (name.isEmpty || event.name == name) && node?.admits(event.nodeFilter) ?? true
      && service?.admits(event.serviceFilter) ?? true && tag?.admits(event.tagFilter) ?? true
  }
}

/// A client's query for events.
private struct EventQuery: Sendable {
  let events: UserEvents
  let selection: EventSelection
  /// The index that the client last saw.
  let seenIndex: UInt64

  private func matching(_ permissions: TokenPermissions) -> [UserEvent] {
    events.all.filter { permissions.allows(.eventRead($0.name)) && selection.includes($0) }
  }

  private static func index(_ events: [UserEvent]) -> UInt64 {
    max(events.last.map { UserEvent.index(ofID: $0.id) } ?? 0, 1)
  }

  /// Whether the newest visible event differs from the one that the client last saw.
  func hasChanged(for permissions: TokenPermissions) -> Bool { Self.index(matching(permissions)) != seenIndex }

  func respond(_ exchange: Exchange) {
    let found = matching(exchange.permissions)
    var head = ResponseHead()
    head.headers = [("X-Consul-Index", String(Self.index(found)))]
    exchange.json(head) { $0.array(found) { $1.encodeJSON(&$0) } }
  }
}

/// A blocking query for events. Confined to the event loop of its exchange.
private final class EventWait {
  private let query: EventQuery
  private let exchange: Exchange
  private var observer: UInt64?
  private var deadline: Scheduled<Void>?

  init(_ query: EventQuery, _ exchange: Exchange) {
    self.query = query
    self.exchange = exchange
  }

  func start(for time: TimeAmount) {
    let loop = exchange.loop
    observer = query.events.observe(loop.hopping { [weak self] in self?.check() })
    deadline = loop.assumeIsolated().scheduleTask(in: time) { self.finish() }
    exchange.onCancel = { self.stop() }
    // An event may have arrived before the observer was registered.
    check()
  }

  private func check() {
    if observer != nil, query.hasChanged(for: exchange.permissions) { finish() }
  }

  private func finish() {
    guard observer != nil else { return }
    stop()
    query.respond(exchange)
  }

  private func stop() {
    deadline?.cancel()
    deadline = nil
    if let observer { query.events.removeObserver(observer) }
    observer = nil
  }
}

/// The wait time and jitter of blocking queries, for data outside the state store.
private enum WaitingTime {
  static func amount(_ asked: GoDuration) -> TimeAmount {
    let wait = asked <= .zero ? GoDuration.minutes(5) : min(asked, .minutes(10))
    return .nanoseconds(wait.nanoseconds + Int64.random(in: 0...max(wait.nanoseconds / 16, 1)))
  }
}
