import Logging
package import Model
import Synchronization

/// Broadcasts user events to all agents of the datacenter, this one included, by gossip. Received events are passed to
/// `UserEvents.receive`.
package protocol UserEventBroadcaster: Sendable {
  /// - Throws: `UserEventError.notSent`.
  func send(name: String, payload: [UInt8]) throws(UserEventError)
}

/// The latest user events for this agent, and the observers waiting for the next.
package final class UserEvents: Sendable {
  private struct State {
    var ring = UserEventRing()
    var broadcaster: any UserEventBroadcaster
    var audience: @Sendable () -> UserEventAudience = { UserEventAudience() }
    /// Handlers of internal events, by event name.
    var handlers: [String: @Sendable (UserEvent) -> Void] = [:]
    var observers: [UInt64: @Sendable () -> Void] = [:]
    var lastObserver: UInt64 = 0
  }

  private let state: Mutex<State>
  private let logger: Logger

  init(logger: Logger) {
    self.logger = logger
    let loopback = LoopbackBroadcaster()
    state = Mutex(State(broadcaster: loopback))
    loopback.connect(self)
  }

  /// Sets the source of the node and services that event filters match, called for each event.
  func setAudience(_ audience: @escaping @Sendable () -> UserEventAudience) {
    state.withLock { $0.audience = audience }
  }

  /// Sets how events are broadcast; by default they reach only this agent.
  package func setBroadcaster(_ broadcaster: any UserEventBroadcaster) {
    state.withLock { $0.broadcaster = broadcaster }
  }

  /// Passes events with this name only to `handler`: they are internal.
  package func handle(_ name: String, _ handler: @escaping @Sendable (UserEvent) -> Void) {
    state.withLock { $0.handlers[name] = handler }
  }

  // MARK: Sending

  /// Sends an event and returns it with its id.
  ///
  /// - Throws: `UserEventError` for invalid filters and events that are too large.
  package func fire(_ event: UserEvent) throws(UserEventError) -> UserEvent {
    let (event, payload) = try Self.prepare(event)
    let broadcaster = state.withLock { $0.broadcaster }
    try broadcaster.send(name: UserEventPayload.name(of: event), payload: payload)
    return event
  }

  /// Assigns an id to an event and encodes it for gossip.
  ///
  /// - Throws: `UserEventError` for invalid filters.
  package static func prepare(_ event: UserEvent) throws(UserEventError) -> (event: UserEvent, payload: [UInt8]) {
    _ = try UserEventFilter(event)
    var event = event
    event.id = Identifier.random()
    event.version = 1
    return (event, UserEventPayload.encode(event))
  }

  // MARK: Receiving

  /// Handles a received event if it is a user event for this agent.
  package func receive(name: String, payload: [UInt8], lamportTime: UInt64) {
    guard name.hasPrefix(UserEventPayload.prefix) else { return }
    do {
      var event = try UserEventPayload.decode(payload)
      event.lamportTime = lamportTime
      guard try UserEventFilter(event).accepts(state.withLock { $0.audience }()) else {
        logger.debug("ignoring event for other agents", metadata: ["event": "\(event.name)"])
        return
      }
      if let handler = state.withLock({ $0.handlers[event.name] }) { handler(event) } else { add(event) }
    } catch {
      logger.error("failed to decode event", metadata: ["name": "\(name)", "error": "\(error)"])
    }
  }

  private func add(_ event: UserEvent) {
    logger.debug("new event", metadata: ["event_name": "\(event.name)", "event_id": "\(event.id)"])
    let observers = state.withLock { state in
      state.ring.add(event)
      return Array(state.observers.values)
    }
    for observer in observers { observer() }
  }

  // MARK: Reading

  /// The latest events, oldest first.
  package var all: [UserEvent] { state.withLock { $0.ring.events } }

  /// Calls `wake` after every new event, on any thread, until `removeObserver`.
  package func observe(_ wake: @escaping @Sendable () -> Void) -> UInt64 {
    state.withLock { state in
      state.lastObserver &+= 1
      state.observers[state.lastObserver] = wake
      return state.lastObserver
    }
  }

  package func removeObserver(_ observer: UInt64) { state.withLock { _ = $0.observers.removeValue(forKey: observer) } }
}

/// The latest events in order of arrival.
struct UserEventRing {
  static let capacity = 256

  private var slots: [UserEvent] = []
  /// Where the oldest event is once the ring is full.
  private var start = 0

  mutating func add(_ event: UserEvent) {
    if slots.count < Self.capacity {
      slots.append(event)
    } else {
      slots[start] = event
      start = (start + 1) % Self.capacity
    }
  }

  var events: [UserEvent] { Array(slots[start...] + slots[..<start]) }
}

/// Delivers events only to this agent, for agents without gossip.
private final class LoopbackBroadcaster: UserEventBroadcaster, Sendable {
  private struct State {
    weak var events: UserEvents?
    /// The Lamport clock of events. The first Lamport time belongs to the event of a new leader.
    var clock: UInt64 = 2
  }
  private let state = Mutex(State())

  func connect(_ events: UserEvents) { state.withLock { $0.events = events } }

  func send(name: String, payload: [UInt8]) throws(UserEventError) {
    let (events, time) = state.withLock { ($0.events, $0.clock) }
    if let problem = SerfEventSize.problem(name: name, payload: payload, lamportTime: time) { throw .notSent(problem) }
    state.withLock { $0.clock &+= 1 }
    events?.receive(name: name, payload: payload, lamportTime: time)
  }
}
