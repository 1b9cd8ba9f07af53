import ProconsulTestSeed
import Testing

@testable import ProconsulKernel
@testable import ProconsulRPC
@testable import ProconsulServer
@testable import ProconsulSimulatedDatacenter
@testable import ProconsulSimulation
@testable import ProconsulStore
@testable import ProconsulSubjects

/// See `DatacenterSimulation`, and `Seeds` for running more seeds or replaying one.
@Suite(.enabled(if: Seeds.areRequested, "runs on request: set SIMULATION_ALL=1"))
struct DatacenterSimulationTests {
  @Test func threeServersSatisfyAllInvariants() throws { try run(.three, defaultCount: 150) }

  @Test func fiveServersSatisfyAllInvariants() throws { try run(.five, defaultCount: 50) }

  @Test func invariantsHoldDuringMembershipChanges() throws { try run(.membership, defaultCount: 75) }

  @Test func invariantsHoldDespiteFailingDisks() throws { try run(.disks, defaultCount: 75) }

  /// The leader's handling of crashed agents, and of failed and returning servers, from gossip to the catalog and the Raft
  /// configuration.
  @Test func theLeaderHandlesJoiningAndLeavingAgents() throws {
    let figures = try run(.agents, defaultCount: 4)
    #expect(figures.promoted > 0 && figures.removed > 0)
  }

  @Test func serversWithNewAddressesRejoin() throws {
    let figures = try run(.addresses, defaultCount: 4)
    #expect(figures.moved > 0)
  }

  /// They have new node ids and their old names, some of them new addresses.
  @Test func reinstalledMachinesReplaceTheirPredecessors() throws {
    let figures = try run(.reinstalled, defaultCount: 4)
    #expect(figures.reinstalled > 0)
  }

  @Test func copiesAndSecondRecoveriesDoNoHarm() throws {
    let figures = try run(.strangers, defaultCount: 6)
    #expect(figures.copies > 0 && figures.recoveries > 0)
  }

  @Test func invariantsHoldAfterARestore() throws {
    let figures = try run(.restore, defaultCount: 75)
    #expect(figures.restored > 0)
  }

  @Test func invariantsHoldWhileThreadsStallAndDisksHang() throws {
    let figures = try run(.stalls, defaultCount: 30)
    #expect(figures.expired > 0)
  }

  @Test(arguments: [
    (DatacenterSimulation.Lie.leadersWithoutLease, "answers as leader"), (.frozenContact, "last contact"),
    (.loyalAgents, "of no use"),
  ])
  func outdatedServersAreDetected(_ lie: DatacenterSimulation.Lie, complaint: String) throws {
    var caught = 0
    for seed in UInt64(0)..<10 {
      var plan = Scenario.stalls.plan(seed: seed)
      plan.lie = lie
      do {
        try DatacenterSimulation(seed: seed, plan: plan).run()
      } catch let violation as Violation {
        if violation.what.contains(complaint) { caught += 1 }
      }
    }
    #expect(caught >= 2)
  }

  @Test func peersEndUpWithEachOthersServices() throws {
    let figures = try run(.peering, defaultCount: 32)
    #expect(figures.dials > figures.seeds)
  }

  @Test func missingImportsAreDetected() {
    var plan = Scenario.peering.plan(seed: 1)
    plan.lie = .partialExports
    let violation = #expect(throws: Violation.self) { try DatacenterSimulation(seed: 1, plan: plan).run() }
    #expect(violation?.what.contains("imports differ") == true)
  }

  @Test func zonesKeepOneVoterEach() throws {
    let figures = try run(.zones, defaultCount: 4)
    #expect(figures.demoted > 0)
  }

  @Test func tenantsSeeWhatTheyMayAndKeysExpireOnTime() throws {
    let figures = try run(.tenants, defaultCount: 40)
    #expect(figures.views > 0 && figures.expiredKeys > 0 && figures.histories > 0)
    let cache = figures.cache
    #expect(cache.hits > 0 && cache.misses > 0 && cache.refreshes > 0 && cache.lastGoodAnswers > 0)
  }

  @Test func namespacesAndPartitionsStayApartAndDeletionsEnd() throws {
    let figures = try run(.namespaces, defaultCount: 16)
    #expect(figures.vacated > 0 && figures.snapshots > 0)
  }

  @Test(arguments: [
    (Scenario.zones, DatacenterSimulation.Lie.mergedZones, "condition not reached"),
    (.strangers, .namelessClusters, "merges with the datacenter"),
    (.strangers, .trustedCopies, "has become a member"),
    (.tenants, .shortTTLs, "before its time"),
    (.namespaces, .misplacedWrites, "another team"), (.namespaces, .generousBudgets, "exceeded its budget"),
    (.tenants, .unfencedWrites, "has overtaken"), (.tenants, .uncheckedWrites, "without the permission"),
    (.tenants, .lostEvents, "a tenant sees"), (.tenants, .forgottenAccessIndex, "a blocking query has"),
    (.tenants, .unfilteredResults, "a tenant sees"), (.tenants, .forgetfulStreams, "of the cache goes back"),
    (.tenants, .sleepingQueries, "of the cache has"), (.tenants, .lostCalls, "is never answered"),
    (.tenants, .generousMaxAge, "despite max-age"), (.tenants, .generousStaleIfError, "despite stale-if-error"),
  ])
  func faultsOfZonesAndTenantsAreDetected(_ scenario: Scenario, _ lie: DatacenterSimulation.Lie, complaint: String)
    throws
  {
    let isCaught = try (UInt64(0)..<200).contains { seed in
      var plan = scenario.plan(seed: seed)
      plan.lie = lie
      do {
        try DatacenterSimulation(seed: seed, plan: plan).run()
        return false
      } catch let violation as Violation {
        return violation.what.contains(complaint)
      }
    }
    #expect(isCaught)
  }

  @Test func aBatchOfSeedsHasEveryScenario() {
    #expect(Set((UInt64(0)..<48).map { Scenario(seed: $0) }) == Set(Scenario.allCases))
  }

  /// The leader removes two servers at once, after two others were removed and returned.
  @Test func completedRemovalsNoLongerCount() throws {
    let figures = try Scenario.agents.run(seed: 56_047)
    #expect(figures.removed > 2)
  }

  @Test(arguments: [
    (Scenario.membership, UInt64(8)), (.disks, 4), (.agents, 3), (.restore, 8), (.reinstalled, 2), (.peering, 2),
    (.zones, 1), (.tenants, 4),
  ])
  func aSeedReplaysExactly(_ scenario: Scenario, count: UInt64) throws {
    for seed in 0..<count {
      let fingerprints = try (0..<2).map { _ in
        let simulation = DatacenterSimulation(seed: seed, plan: scenario.plan(seed: seed))
        try simulation.run()
        return simulation.fingerprint
      }
      #expect(fingerprints[0] == fingerprints[1], "seed \(seed)")
    }
  }

  /// Canaries: the checkers must notice these faults.
  @Test(arguments: [
    (DatacenterSimulation.Lie.unconfirmedReads, "linearizable"), (.queriesMissingChanges, "misses"),
    (.shortSessions, "after it was renewed"), (.incompleteChanges, "do not lead to the keys"),
  ])
  func violationsAreDetected(_ lie: DatacenterSimulation.Lie, complaint: String) throws {
    var caught = 0
    for seed in UInt64(0)..<20 {
      do {
        try DatacenterSimulation(seed: seed, plan: .init(lie: lie)).run()
      } catch let violation as Violation {
        // Another checker may notice it first: a stale read also makes a client write its count twice.
        if violation.what.contains(complaint) { caught += 1 }
      }
    }
    #expect(caught >= 5)
  }

  @Test(arguments: [
    (DatacenterSimulation.Lie.carelessRemovals, "can only reach"), (.forgottenMembers, "condition not reached"),
  ])
  func neglectedLeaderDutiesAreDetected(_ lie: DatacenterSimulation.Lie, complaint: String) throws {
    var caught = 0
    for seed in UInt64(0)..<3 {
      var plan = Scenario.agents.plan(seed: seed)
      plan.lie = lie
      do {
        try DatacenterSimulation(seed: seed, plan: plan).run()
      } catch let violation as Violation {
        if violation.what.contains(complaint) { caught += 1 }
      }
    }
    #expect(caught > 0)
  }

  @Test func reusedIndexesAfterARestoreAreDetected() throws {
    var caught = 0
    // In most seeds, no client sees the fault, or the checker of queries reports it first.
    for seed in UInt64(0)..<500 where caught == 0 {
      var plan = Scenario.restore.plan(seed: seed)
      plan.lie = .agelessArchives
      do {
        try DatacenterSimulation(seed: seed, plan: plan).run()
      } catch let violation as Violation {
        if violation.what.contains("was returned") { caught += 1 }
      }
    }
    #expect(caught > 0)
  }

  @discardableResult private func run(_ scenario: Scenario, defaultCount: UInt64) throws -> Figures {
    var figures = Figures()
    for seed in Seeds.range(defaultCount: defaultCount) { figures += try scenario.run(seed: seed) }
    print("\(scenario): \(figures)")
    // A simulation without events proves nothing.
    #expect(figures.answered > 0 && figures.counts > 0 && figures.watches > 0)
    return figures
  }
}
