import Synchronization

/// The one server of a simulation whose memory fails. It learns of each failure at once, and remembers that across restarts.
final class SimulatedDamage: Sendable {
  let server: String
  let isKnown = Mutex(false)
  let repairs = Mutex(0)

  init(of server: String) { self.server = server }
}
