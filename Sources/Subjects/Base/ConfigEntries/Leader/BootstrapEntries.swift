package import Model
import ProconsulKernel
import ProconsulStore
import Synchronization

/// Creates the entries of `config_entries.bootstrap` that do not exist. Existing ones are kept.
package final class BootstrapEntries: LeaderTask {
  private struct State {
    var entries: [ConfigEntry]
    var isLeading = false
  }

  private let datacenter: String
  private let store: StateStore
  private let duty: PersistentDuty
  private let state: Mutex<State>

  init(_ leader: LeaderContext) {
    datacenter = leader.datacenter
    store = leader.store
    duty = PersistentDuty(proposals: leader.proposals, loop: leader.loop)
    state = Mutex(State(entries: leader.components[[ConfigEntry].self] ?? []))
  }

  /// Setting them on a leader writes the missing ones immediately.
  package var entries: [ConfigEntry] {
    get { state.withLock { $0.entries } }
    set {
      let isLeading = state.withLock {
        $0.entries = newValue
        return $0.isLeading
      }
      if isLeading { writeMissing() }
    }
  }

  package func startLeading() {
    state.withLock { $0.isLeading = true }
    writeMissing()
  }

  package func stopLeading() {
    state.withLock { $0.isLeading = false }
    duty.stop()
  }

  private func writeMissing() { duty.perform { [weak self] in self?.missing() ?? [] } }

  private func missing() -> [Command] {
    let current = store.current
    return entries.filter { current.configEntry($0.kind, $0.name).value == nil }.map { entry in
      var request = ConfigEntryRequest(.upsertIfUnchanged, entry)
      request.datacenter = datacenter
      return Command(request)
    }
  }
}
