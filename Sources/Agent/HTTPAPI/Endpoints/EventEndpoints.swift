import Model
import NIOCore
import ProconsulAuthorization
import ProconsulLocalAgent
import ProconsulRoutes

/// `/v1/event/`: user events.
extension Endpoints {
  static let events: [Endpoint] = [
    Endpoint("/v1/event/fire/", [], Route(.put, .asks, UserEventEndpoints.fire)),
    Endpoint("/v1/event/list", [], Route(.get, .asks, UserEventEndpoints.list)),
  ]
}

enum UserEventEndpoints {
  static func fire(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    var event = UserEvent()
    event.name = request.suffix
    if event.name.isEmpty { throw .badRequest("Missing name") }
    event.nodeFilter = request.query["node"] ?? ""
    event.serviceFilter = request.query["service"] ?? ""
    event.tagFilter = request.query["tag"] ?? ""
    event.payload = Bytes(Array(request.body.readableBytesView))
    // The refusal of an event does not tell what is missing.
    guard exchange.rights.allows(.eventWrite(event.name)) else {
      throw HTTPError(.forbidden, MatchedPhrase.permissionDenied)
    }
    let datacenter = request.datacenter
    do throws(UserEventError) {
      if datacenter.isEmpty || datacenter == api.backend.datacenter {
        let sent = try api.local.events.fire(event)
        return exchange.json { sent.encodeJSON(&$0) }
      }
      // The gossip of other datacenters is not ours: a server there sends the event.
      let (sent, payload) = try UserEvents.prepare(event)
      let sending = api.control.fireEvent(
        sent.name, payload: payload, datacenter: datacenter, token: exchange.token, on: exchange.loop)
      exchange.answer(sending) { exchange.json { sent.encodeJSON(&$0) } }
    } catch {
      throw .server(error.description)
    }
  }

  static func list(_ api: API, _ request: inout Request, _ exchange: Exchange) throws(HTTPError) {
    let options = request.readOptions(exchange)
    let question = EventQuestion(
      events: api.local.events, selection: try EventSelection(request.query), seenIndex: options.minIndex)
    if options.minIndex == 0 || question.isAnswered(for: exchange.rights) { return question.answer(exchange) }
    EventWait(question, exchange).start(for: WaitingTime.amount(options.maxTime))
  }
}

/// Which events a client wants to see: those of a name, and those that were sent to such nodes, services and tags as it says.
private struct EventSelection: Sendable {
  /// What the filter of an event has to be: the same text, or one that the text describes. Without a filter the event was for
  /// everybody.
  private struct Wish: Sendable {
    /// It is matched against all events that the agent remembers, on an event loop.
    static let sizeLimit = 256

    let text: String
    let pattern: Pattern

    func admits(_ filter: String) -> Bool { filter.isEmpty || filter == text || pattern.matches(filter) }
  }

  /// "" for all.
  private let name: String
  private let node: Wish?
  private let service: Wish?
  private let tag: Wish?

  /// - Throws: 400 for a description that is no regular expression.
  init(_ query: QueryParameters) throws(HTTPError) {
    name = query["name"] ?? ""
    node = try Self.wish(query, "node")
    service = try Self.wish(query, "service")
    tag = try Self.wish(query, "tag")
  }

  private static func wish(_ query: QueryParameters, _ filter: String) throws(HTTPError) -> Wish? {
    guard let text = query[filter], !text.isEmpty else { return nil }
    var reason = "expression too large"
    do throws(Pattern.Invalid) {
      let pattern = try Pattern(text)
      if pattern.size <= Wish.sizeLimit { return Wish(text: text, pattern: pattern) }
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

/// What a client wants to know of the events.
private struct EventQuestion: Sendable {
  let events: UserEvents
  let selection: EventSelection
  /// The index of the events that the client has.
  let seenIndex: UInt64

  private func matching(_ rights: Rights) -> [UserEvent] {
    events.all.filter { rights.allows(.eventRead($0.name)) && selection.includes($0) }
  }

  private static func index(_ events: [UserEvent]) -> UInt64 {
    max(events.last.map { UserEvent.index(ofID: $0.id) } ?? 0, 1)
  }

  /// Whether the newest event that somebody may see is another one than the client has.
  func isAnswered(for rights: Rights) -> Bool { Self.index(matching(rights)) != seenIndex }

  func answer(_ exchange: Exchange) {
    let found = matching(exchange.rights)
    var head = ResponseHead()
    head.headers = [("X-Consul-Index", String(Self.index(found)))]
    exchange.json(head) { $0.array(found) { $1.encodeJSON(&$0) } }
  }
}

/// A client that waits for another newest event. Everything here runs on the loop of its exchange.
private final class EventWait: @unchecked Sendable {
  // Sendable: observers of the events only hop to the loop.

  private let question: EventQuestion
  private let exchange: Exchange
  private var observer: UInt64?
  private var deadline: Scheduled<Void>?

  init(_ question: EventQuestion, _ exchange: Exchange) {
    self.question = question
    self.exchange = exchange
  }

  func start(for time: TimeAmount) {
    let loop = exchange.loop
    observer = question.events.observe { [weak self] in
      guard let self else { return }
      loop.execute { self.look() }
    }
    deadline = loop.scheduleTask(in: time) { self.finish() }
    exchange.onCancel = { self.stop() }
    // An event may have come before the observer was there.
    look()
  }

  private func look() {
    if observer != nil, question.isAnswered(for: exchange.rights) { finish() }
  }

  private func finish() {
    guard observer != nil else { return }
    stop()
    question.answer(exchange)
  }

  private func stop() {
    deadline?.cancel()
    deadline = nil
    if let observer { question.events.removeObserver(observer) }
    observer = nil
  }
}

/// How long a client waits for what does not come out of the state: as for blocking queries.
private enum WaitingTime {
  static func amount(_ asked: GoDuration) -> TimeAmount {
    let wait = asked <= .zero ? GoDuration.minutes(5) : min(asked, .minutes(10))
    return .nanoseconds(wait.nanoseconds + Int64.random(in: 0...max(wait.nanoseconds / 16, 1)))
  }
}
