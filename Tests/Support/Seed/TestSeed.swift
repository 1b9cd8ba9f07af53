import Glibc

/// The seed of the tests that make random choices. It is the same in every run, so that a change never fails because of an older
/// bug. `make search` sets `TEST_SEED` to other numbers.
package enum TestSeed {
  package static let value = number(in: "TEST_SEED") ?? 0
}

/// The seeds of a simulation: `SIMULATION_SEED=n` replays one, `SIMULATION_SEEDS=n` sets their number, and `SIMULATION_FIRST=n`
/// the first one.
package enum Seeds {
  /// Whether the long simulations run.
  package static var areRequested: Bool {
    number(in: "SIMULATION_ALL") == 1 || number(in: "SIMULATION_SEED") != nil || number(in: "SIMULATION_SEEDS") != nil
  }

  /// - Parameters:
  ///   - defaultCount: how many seeds `make simulation` runs, which sets `SIMULATION_ALL=1`.
  ///   - slowdown: how many times longer a seed takes without optimisation. `make test` runs so many times fewer seeds.
  package static func range(defaultCount: UInt64, slowdown: UInt64 = 10) -> Range<UInt64> {
    if let seed = number(in: "SIMULATION_SEED") { return seed..<seed &+ 1 }
    let count = number(in: "SIMULATION_ALL") == 1 ? defaultCount : (defaultCount + slowdown - 1) / slowdown
    let first = number(in: "SIMULATION_FIRST") ?? 0
    return first..<first &+ (number(in: "SIMULATION_SEEDS") ?? count)
  }
}

private func number(in variable: String) -> UInt64? {
  guard let text = getenv(variable).map({ String(cString: $0) }) else { return nil }
  guard let number = UInt64(text) else { preconditionFailure("\(variable) is not a number: \(text)") }
  return number
}
