import ProconsulTestSeed
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct DiskSimulationTests {
  /// For the long runs, which fill and check many bytes.
  private static func seeds(_ count: UInt64) -> Range<UInt64> { Seeds.range(defaultCount: count, slowdown: 100) }

  @Test func acknowledgedEntriesSurviveEveryCrash() throws {
    var crashes = 0
    for seed in Self.seeds(500) {
      var simulation = SingleServerSimulation(seed: seed, plan: .init())
      try simulation.run()
      crashes += simulation.crashCount
    }
    #expect(crashes > 0)
  }

  @Test func acknowledgedEntriesSurviveFailingSyncsAndWrites() throws {
    for seed in Self.seeds(500) {
      var plan = SingleServerSimulation.Plan()
      plan.faults.syncFailure = 20
      plan.faults.writeFailure = 10
      var simulation = SingleServerSimulation(seed: seed, plan: plan)
      try simulation.run()
    }
  }

  @Test func aFullDiskLosesNothing() throws {
    for seed in Seeds.range(defaultCount: 200) {
      var plan = SingleServerSimulation.Plan()
      plan.faults.capacity = 60 << 10 + Int(seed % 100) * 1500
      var simulation = SingleServerSimulation(seed: seed, plan: plan)
      try simulation.run()
    }
  }

  @Test func aServerWithoutFileDescriptorsRejectsWritesAndKeepsRunning() throws {
    for seed in Self.seeds(500) {
      var plan = SingleServerSimulation.Plan()
      plan.faults.shortage = [20, 60, 150][Int(seed % 3)]
      var simulation = SingleServerSimulation(seed: seed, plan: plan)
      try simulation.run()
    }
  }

  @Test func aSingleServerRepairsAFlippedBitOrNamesTheEntry() throws {
    var tried = 0
    for seed in Seeds.range(defaultCount: 300) {
      var simulation = SingleServerSimulation(seed: seed, plan: .init())
      if try simulation.runDamage() { tried += 1 }
    }
    #expect(tried > 0)
  }

  /// A seed must always replay the same run: nothing may depend on time or on the order of a dictionary.
  @Test func aSeedReplaysExactly() throws {
    for seed in Self.seeds(40) {
      var plan = SingleServerSimulation.Plan()
      plan.faults.syncFailure = 20
      plan.faults.writeFailure = 10
      var first = SingleServerSimulation(seed: seed, plan: plan)
      try first.run()
      var second = SingleServerSimulation(seed: seed, plan: plan)
      try second.run()
      #expect(first.fingerprint == second.fingerprint, "seed \(seed)")
    }
  }

  /// A canary for the checker: it must notice a disk that lies.
  @Test func aDiskThatOnlyPretendsToSyncIsDetected() throws {
    var caught = 0
    for seed in UInt64(0)..<40 {
      var plan = SingleServerSimulation.Plan()
      plan.faults.lies = true
      var simulation = SingleServerSimulation(seed: seed, plan: plan)
      do { try simulation.run() } catch is Violation { caught += 1 }
    }
    #expect(caught >= 30)
  }
}
