import Basics
import Model
import ProconsulBaseSubjects
import Synchronization

/// Measures the time from a change of a check at its agent until the last watcher of the service has it. A change is recognised
/// by the check's output.
final class ChangeTracker: Sendable {
  private struct Change {
    let node: String
    let output: String
    let beganAt: UInt64
    /// The agents that do not have it yet.
    var watchers: Set<Int>
  }

  private struct State {
    var lastNumber = 0
    /// By service.
    var outstanding: [Int: [Change]] = [:]
    /// Milliseconds, for the common service and for the others.
    var common: [Double] = []
    var others: [Double] = []

    /// Applies `body` to the changes of a service, and records those that then have no watcher left.
    mutating func update(service: Int, _ body: (inout Change) -> Void) {
      guard var changes = outstanding.removeValue(forKey: service) else { return }
      for index in changes.indices {
        body(&changes[index])
        guard changes[index].watchers.isEmpty else { continue }
        let milliseconds = Double(MonotonicClock.now() - changes[index].beganAt) / 1e6
        if service == Layout.commonService { common.append(milliseconds) } else { others.append(milliseconds) }
      }
      changes.removeAll { $0.watchers.isEmpty }
      if !changes.isEmpty { outstanding[service] = changes }
    }
  }

  private static let outputPrefix = "change "

  private let state = Mutex(State())

  var isSettled: Bool { state.withLock { $0.outstanding.isEmpty } }

  /// The output for the changed check. Nil if the instance has an outstanding change, which the new one could hide.
  func begin(service: Int, node: String, watchers: [Int]) -> String? {
    state.withLock { state in
      guard !watchers.isEmpty, !state.outstanding[service, default: []].contains(where: { $0.node == node }) else {
        return nil
      }
      state.lastNumber += 1
      let output = "\(Self.outputPrefix)\(state.lastNumber)"
      let change = Change(node: node, output: output, beganAt: MonotonicClock.now(), watchers: Set(watchers))
      state.outstanding[service, default: []].append(change)
      return output
    }
  }

  func received(_ instances: [ServiceInstance], ofService service: Int, by agent: Int) {
    // Outside the lock, which all event loops want at once after a change of the common service.
    let outputs = instances.flatMap { $0.checks.map(\.value.output) }.filter { $0.hasPrefix(Self.outputPrefix) }
    state.withLock { state in
      state.update(service: service) { if outputs.contains($0.output) { $0.watchers.remove(agent) } }
    }
  }

  /// No change waits for these agents any more.
  func forget(agents: some Collection<Int>) {
    state.withLock { state in
      for service in Array(state.outstanding.keys) { state.update(service: service) { $0.watchers.subtract(agents) } }
    }
  }

  /// The figures since the last call. Outstanding changes count as lost.
  func takeFigures() -> Figures {
    state.withLock { state in
      defer { state = State(lastNumber: state.lastNumber) }
      var figures = ["lost": Double(state.outstanding.values.map(\.count).reduce(0, +))]
      for (name, times) in [("change", state.others.sorted()), ("common", state.common.sorted())] where !times.isEmpty {
        figures["\(name)_count"] = Double(times.count)
        figures["\(name)_p50_ms"] = times[times.count / 2]
        figures["\(name)_p99_ms"] = times[times.count * 99 / 100]
      }
      return figures
    }
  }
}
