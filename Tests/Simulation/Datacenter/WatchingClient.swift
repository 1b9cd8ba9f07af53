import Model

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore

/// Watches a key with blocking queries, each at a different server, like programs that use any agent.
final class WatchingClient: SimulatedClient {
  let number: Int
  let key: String
  let onlyReads = true
  private var index: UInt64 = 0
  private var seen: UInt64?

  init(number: Int, key: String) {
    self.number = number
    self.key = key
  }

  func turn(_ simulation: DatacenterSimulation) {
    simulation.follow(key, from: index, seen: seen) { [self] outcome in
      if case .answered(let answer) = outcome {
        // If the index goes back, start again from 0, as documented for blocking queries.
        index = answer.index < index ? 0 : answer.index
        seen = answer.value?.value.modifyIndex
      }
      simulation.resume(self)
    }
  }

  /// Whether it has seen the current value.
  func hasSeen(_ state: StateSnapshot) -> Bool { state.kvEntry(key).value?.value.modifyIndex == seen }
}
