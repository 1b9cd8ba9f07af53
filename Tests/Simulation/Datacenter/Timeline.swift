import Synchronization

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// The committed state at every index, in a run without restores.
final class Timeline {
  private let oversight: Oversight
  private let reference = StateStore { 0 }
  /// By index.
  private(set) var states = [StateSnapshot()]
  /// Checkers of each change, which see it as soon as any server has applied it.
  var observers: [(_ before: StateSnapshot, _ after: StateSnapshot) -> Void] = []

  init(_ oversight: Oversight) { self.oversight = oversight }

  func advance() {
    while case let index = LogIndex(states.count), oversight.checker.state.withLock({ $0.committed[index] != nil }) {
      let before = reference.current
      oversight.applyCommitted(index, to: reference)
      states.append(reference.current)
      for observer in observers { observer(before, reference.current) }
    }
  }

  subscript(index: LogIndex) -> StateSnapshot { states[Int(index)] }
}
