import Logging
import ProconsulSystem
import Synchronization

/// Persists the states of TTL checks in the background: a heartbeat does not wait for the disk, and of several in a row only
/// the last is written. A crash can lose the latest states; such a check is critical until its next heartbeat.
final class StateWriter: Sendable {
  private struct Pending {
    var states: [String: PersistedCheckState] = [:]
    var isScheduled = false
  }

  private let store: RegistrationStore
  private let writer: WorkerThread
  private let pending = Mutex(Pending())

  init(_ store: RegistrationStore, on writer: WorkerThread) {
    self.store = store
    self.writer = writer
  }

  func save(_ state: PersistedCheckState) {
    let schedule = pending.withLock { pending in
      pending.states[state.checkID] = state
      defer { pending.isScheduled = true }
      return !pending.isScheduled
    }
    if schedule { writer.run { self.writePending() } }
  }

  /// Removes the state of a check, written or not. Must be called on the queue, where no write is in progress.
  func remove(checkID id: String) throws(SystemError) {
    pending.withLock { $0.states[id] = nil }
    try store.remove(.states, id: id)
  }

  /// Waits until all submitted states are on the disk.
  func flush() { writer.runAndWait { self.writePending() } }

  private func writePending() {
    let states = pending.withLock { pending in
      defer { pending = Pending() }
      return pending.states
    }
    for (id, state) in states {
      do throws(SystemError) {
        try store.save(state)
      } catch {
        store.logger.warning("cannot persist check state", metadata: ["check": "\(id)", "error": "\(error)"])
      }
    }
  }
}
