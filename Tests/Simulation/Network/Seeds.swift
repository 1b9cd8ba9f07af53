import Glibc

@testable import ProconsulRaft

/// The seeds of a simulation: `SIMULATION_SEED=n` replays one, `SIMULATION_SEEDS=n` sets their number, and `SIMULATION_FIRST=n`
/// the first one.
enum Seeds {
  static func range(defaultCount: Int) -> Range<UInt64> {
    if let seed = number("SIMULATION_SEED") { return seed..<seed &+ 1 }
    let first = number("SIMULATION_FIRST") ?? 0
    return first..<first &+ (number("SIMULATION_SEEDS") ?? UInt64(defaultCount))
  }

  private static func number(_ name: String) -> UInt64? {
    getenv(name).flatMap { UInt64(String(cString: $0)) }
  }
}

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
