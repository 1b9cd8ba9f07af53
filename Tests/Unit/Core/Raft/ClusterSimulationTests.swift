import ProconsulPlantedBugs
import ProconsulTestSeed
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct ClusterSimulationTests {
  @Test func threeServersAgreeDespiteFaults() throws { try run(.init(spares: 0, changesMembership: false)) }

  @Test func fiveServersAgreeDespiteFaults() throws {
    try run(.init(founders: 5, spares: 0, changesMembership: false))
  }

  @Test func serversAgreeWhileTheMembershipChanges() throws { try run(.init()) }

  @Test func serversAgreeDespiteFailingDisks() throws {
    var plan = ClusterSimulation.Plan()
    plan.faults.syncFailure = 5
    plan.faults.writeFailure = 3
    try run(plan)
  }

  @Test func serversAgreeWhenTheyRunOutOfFileDescriptors() throws {
    var plan = ClusterSimulation.Plan()
    plan.faults.shortage = 30
    try run(plan)
  }

  @Test func serversAgreeWhileOperatorsRestoreSnapshots() throws {
    var plan = ClusterSimulation.Plan(spares: 0, changesMembership: false)
    plan.restores = true
    try run(plan)
  }

  @Test func aDamagedStateReachesNoOtherServer() throws {
    try run(.init(spares: 0, changesMembership: false, damagesState: true))
  }

  private static func damagingDisks(seed: UInt64) -> ClusterSimulation.Plan {
    .init(founders: seed % 4 == 3 ? 5 : 3, spares: 0, changesMembership: false, damagesDisks: true)
  }

  @Test func nothingIsLostWhileEachEntryHasAnIntactCopy() throws {
    var damages = 0
    var stopped = 0
    var acknowledged = 0
    for seed in Seeds.range(defaultCount: 10_000, slowdown: 500) {
      var simulation = ClusterSimulation(seed: seed, plan: Self.damagingDisks(seed: seed))
      #expect(throws: Never.self) { try simulation.run() }
      if simulation.hasStopped { stopped += 1 }
      damages += simulation.damageCount
      acknowledged += simulation.acknowledgedCount
    }
    #expect(damages > 0 && acknowledged > 0)
    print("\(damages) faults of disks, \(acknowledged) writes acknowledged, \(stopped) datacenters stopped")
  }

  @Test func damageMeetsOtherFaults() throws {
    for seed in Seeds.range(defaultCount: 600, slowdown: 100) {
      var plan = Self.damagingDisks(seed: seed)
      switch seed % 3 {
      case 0: plan = .init(damagesDisks: true)
      case 1: plan.faults.shortage = 30
      default: plan.faults = SimulatedDisk.Faults(syncFailure: 5, writeFailure: 3)
      }
      var simulation = ClusterSimulation(seed: seed, plan: plan)
      #expect(throws: Never.self) { try simulation.run() }
    }
  }

  #if DEBUG
    @Test(arguments: [
      (PlantedBug.damageAsTornWrite, "lacks the committed entry"), (.forgetfulVoter, "lacks the committed entry"),
      (.noRepair, "no agreement"),
    ])
    func aPlantedBugIsFound(bug: PlantedBug, symptom: String) {
      let isFound = PlantedBug.$planted.withValue(bug) {
        (UInt64(0)..<2000).contains { seed in
          var simulation = ClusterSimulation(seed: seed, plan: Self.damagingDisks(seed: seed))
          do { try simulation.run() } catch { return "\(error)".contains(symptom) }
          return false
        }
      }
      #expect(isFound)
    }
  #endif

  @Test func aSeedReplaysExactly() throws {
    for seed in Seeds.range(defaultCount: 20) {
      var first = ClusterSimulation(seed: seed, plan: .init())
      try first.run()
      var second = ClusterSimulation(seed: seed, plan: .init())
      try second.run()
      #expect(first.fingerprint == second.fingerprint, "seed \(seed)")
    }
  }

  private func run(_ plan: ClusterSimulation.Plan) throws {
    var acknowledged = 0
    var verified = 0
    var changed = 0
    var transferred = 0
    var installed = 0
    var restored = 0
    var repaired = 0
    for seed in Seeds.range(defaultCount: 60) {
      var simulation = ClusterSimulation(seed: seed, plan: plan)
      try simulation.run()
      acknowledged += simulation.acknowledgedCount
      verified += simulation.verifiedCount
      changed += simulation.changedCount
      transferred += simulation.transferredCount
      installed += simulation.snapshotsInstalled
      restored += simulation.restoredCount
      repaired += simulation.repairedCount
    }
    // A simulation without events proves nothing.
    #expect(acknowledged > 0 && verified > 0)
    #expect(restored > 0 || !plan.restores)
    #expect(repaired > 0 || !plan.damagesState)
    print(
      "acknowledged \(acknowledged), verified \(verified), changes \(changed), transfers \(transferred), "
        + "snapshots installed \(installed), restored \(restored)")
  }
}
