import Synchronization

/// The agents that run, by number. For any thread.
final class RunningAgents: Sendable {
  private let agents = Mutex<[Int: SimulatedAgent]>([:])

  subscript(number: Int) -> SimulatedAgent? {
    get { agents.withLock { $0[number] } }
    set { agents.withLock { $0[number] = newValue } }
  }

  var all: [SimulatedAgent] { agents.withLock { Array($0.values) } }
}
