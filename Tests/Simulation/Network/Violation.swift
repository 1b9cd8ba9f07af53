@testable import ProconsulRaft

/// A violation found by a simulation.
struct Violation: Error, CustomStringConvertible {
  var seed: UInt64
  var step: Int
  var what: String
  var description: String { "seed \(seed), step \(step): \(what) (replay with SIMULATION_SEED=\(seed))" }
}

extension RaftError {
  /// Whether a disk operation failed, as opposed to wrong content.
  var isFailureOfDisk: Bool {
    switch self {
    case .storage(.disk), .storage(.full), .storage(.noSegment), .storage(.failedBefore): true
    default: false
    }
  }

  /// An operator's restore was lost: its leader was deposed or crashed before others had the state.
  var endsALife: Bool {
    switch self {
    case .restoreAbandoned, .leadershipLost: true
    default: false
    }
  }
}
