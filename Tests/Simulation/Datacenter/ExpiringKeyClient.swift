import Model
@testable import ProconsulBaseSubjects

@testable import ProconsulKernel
@testable import ProconsulRaft
@testable import ProconsulSimulation
@testable import ProconsulStore

/// Writes keys with and without a TTL. None may go early, and in the end all with a TTL are gone.
final class ExpiringKeyClient: SimulatedClient {
  private static let keys = (0..<8).map { "expiring/\($0)" }

  let number: Int
  /// For each value, the earliest time at which it may go; `.max` without a TTL.
  private var deadlines: [UInt64] = []

  init(number: Int, _ simulation: DatacenterSimulation) {
    self.number = number
    simulation.timeline.observers.append { [unowned self, unowned simulation] before, after in
      for key in Self.keys where after.kvEntry(key).value == nil {
        guard let deadline = deadline(of: key, in: before) else { continue }
        simulation.oversight.expiredKeys += 1
        if deadline == .max || (simulation.wallClocksAgree && simulation.clock.now < deadline) {
          simulation.report("\(key) has expired before its time")
        }
      }
    }
  }

  private func deadline(of key: String, in state: StateSnapshot) -> UInt64? {
    state.kvEntry(key).value.map { deadlines[RegisterClient.number($0.value)] }
  }

  func turn(_ simulation: DatacenterSimulation) {
    var entry = KVEntry()
    entry.key = Self.keys.randomElement(using: &simulation.random) ?? ""
    entry.value = Bytes(Array("\(deadlines.count):".utf8))
    let seconds = Int.random(in: 0...2, using: &simulation.random)
    guard seconds > 0 else {
      deadlines.append(.max)
      return simulation.write(KVApply(.set, entry)) { _ in simulation.resume(self) }
    }
    deadlines.append(simulation.clock.now + UInt64(seconds) * 1_000_000_000)
    var write = KVSetExpiring()
    write.entry = entry
    write.timeToLive = .seconds(simulation.plan.lie == .shortTTLs ? 1 : seconds)
    simulation.write(write) { _ in simulation.resume(self) }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    Self.keys.first { deadline(of: $0, in: state) ?? .max != .max }.map { "\($0) has outlived its TTL" }
  }
}
