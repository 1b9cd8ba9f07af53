import NIOCore

/// Lets each message through once per tick.
struct LogThrottle {
  private var lastLogged: [String: NIODeadline] = [:]

  mutating func allows(_ message: String, atTick tick: NIODeadline) -> Bool {
    lastLogged.updateValue(tick, forKey: message) != tick
  }
}
