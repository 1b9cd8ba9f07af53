import Basics
import Model
import ProconsulBaseSubjects
import Synchronization

/// Measures the time from a change of a check at its agent until the last watcher of the service has it. A change is recognised
/// by the check's output.
final class ChangeTracker: Sendable {
  /// All event loops want a change of the common service at once, so a watcher reports it without a lock that others share.
  private final class Change: Sendable {
    let service: Int
    let node: String
    let output: String
    let beganAt = MonotonicClock.now()
    /// The number of watchers that do not have it yet.
    let missing: Atomic<Int>

    init(service: Int, node: String, output: String, watchers: Int) {
      self.service = service
      self.node = node
      self.output = output
      missing = Atomic(watchers)
    }

    func isShown(by instances: [ServiceInstance]) -> Bool {
      guard let place = instances.indices.first(where: { instances[$0].node.value.node == node }) else { return false }
      return instances[place].checks.contains { $0.value.output == output }
    }
  }

  private final class AwaitedChanges: Sendable {
    let changes = Mutex<[Change]>([])
  }

  private struct State {
    var lastNumber = 0
    var outstanding: [Change] = []
    /// Milliseconds, for the common service and for the others.
    var common: [Double] = []
    var others: [Double] = []
  }

  private let state = Mutex(State())
  /// By agent.
  private let awaited: [AwaitedChanges]

  init(agentCount: Int) { awaited = (0..<agentCount).map { _ in AwaitedChanges() } }

  var isSettled: Bool { state.withLock { $0.outstanding.isEmpty } }

  /// The output for the changed check. Nil if the instance has an outstanding change, which the new one could hide.
  func begin(service: Int, node: String, watchers: [Int]) -> String? {
    let change = state.withLock { state -> Change? in
      guard !watchers.isEmpty, !state.outstanding.contains(where: { $0.service == service && $0.node == node }) else {
        return nil
      }
      state.lastNumber += 1
      state.outstanding.append(
        Change(service: service, node: node, output: "change \(state.lastNumber)", watchers: watchers.count))
      return state.outstanding.last
    }
    guard let change else { return nil }
    for agent in watchers { awaited[agent].changes.withLock { $0.append(change) } }
    return change.output
  }

  func received(_ instances: [ServiceInstance], ofService service: Int, by agent: Int) {
    stopWaiting(for: agent) { $0.service == service && $0.isShown(by: instances) }
  }

  /// No change waits for these agents any more.
  func forget(agents: some Collection<Int>) {
    for agent in agents { stopWaiting(for: agent) { _ in true } }
  }

  private func stopWaiting(for agent: Int, where isDone: (Change) -> Bool) {
    awaited[agent].changes.withLock { changes in
      let firstDone = changes.partition(by: isDone)
      for change in changes[firstDone...] where change.missing.subtract(1, ordering: .relaxed).newValue == 0 {
        record(change)
      }
      changes.removeSubrange(firstDone...)
    }
  }

  private func record(_ change: Change) {
    let milliseconds = Double(MonotonicClock.now() - change.beganAt) / 1e6
    state.withLock { state in
      // A change that was reported as lost may still arrive.
      guard let place = state.outstanding.firstIndex(where: { $0 === change }) else { return }
      state.outstanding.remove(at: place)
      if change.service == Layout.commonService {
        state.common.append(milliseconds)
      } else {
        state.others.append(milliseconds)
      }
    }
  }

  /// The figures since the last call. Outstanding changes count as lost.
  func takeFigures() -> Figures {
    state.withLock { state in
      defer { state = State(lastNumber: state.lastNumber) }
      var figures = ["lost": Double(state.outstanding.count)]
      for (name, times) in [("change", state.others.sorted()), ("common", state.common.sorted())] where !times.isEmpty {
        figures["\(name)_count"] = Double(times.count)
        figures["\(name)_p50_ms"] = times[times.count / 2]
        figures["\(name)_p99_ms"] = times[times.count * 99 / 100]
      }
      return figures
    }
  }
}
