@testable import ProconsulSimulation

/// The scenarios of simulated datacenters.
enum Scenario: String, CaseIterable, Sendable {
  case three, five
  /// Servers are added and removed.
  case membership
  /// Disks fail.
  case disks
  /// Agents use gossip, and the leader updates the catalog and the Raft configuration.
  case agents
  /// The same, with servers that restart with new addresses.
  case addresses
  /// The same, with reinstalled machines.
  case reinstalled
  /// The same, with copies of agents, and with servers that recover the datacenter a second time.
  case strangers
  /// An operator restores snapshots.
  case restore
  /// Threads are stuck, disks hang and servers are cut off, with time enough for elections, leases and sessions to run out.
  case stalls
  /// Another cluster is peered with this one. Servers are added and removed, or snapshots are restored.
  case peering
  /// Six servers in three redundancy zones, with gossip. Whole zones fail.
  case zones
  /// Agents register instances, tenants watch them through streams, blocking queries and an agent's cache while their tokens
  /// and policies change, and keys expire.
  case tenants
  /// Two teams use the same names in their namespaces. One has a budget, and the other is deleted and created again.
  case namespaces

  func plan(seed: UInt64) -> DatacenterSimulation.Plan {
    var plan = DatacenterSimulation.Plan()
    switch self {
    case .three: break
    case .five: plan.founders = 5
    case .membership: plan.spares = 2
    case .disks:
      plan.disks.syncFailure = 5
      plan.disks.writeFailure = 3
    case .restore:
      plan.founders = seed / 16 % 2 == 0 ? 3 : 5
      plan.restores = true
    case .stalls:
      plan.founders = seed / 16 % 2 == 0 ? 3 : 5
      plan.duration = 30_000_000_000
      plan.pause = 20_000_000...200_000_000
    case .peering:
      plan.isPeered = true
      plan.restores = seed / 16 % 2 == 0
      plan.spares = plan.restores ? 0 : 2
      plan.pause = 5_000_000...100_000_000
    case .tenants:
      plan.founders = seed / 16 % 2 == 0 ? 3 : 5
      plan.hasTenants = true
      plan.hasExpiringKeys = true
      plan.duration = 15_000_000_000
      plan.calm = 50...700
      plan.pause = 20_000_000...300_000_000
    case .namespaces:
      plan.founders = seed / 16 % 2 == 0 ? 3 : 5
      plan.hasNamespaces = true
      plan.duration = 12_000_000_000
      plan.calm = 50...700
      plan.pause = 20_000_000...200_000_000
    case .zones:
      plan.hasZones = true
      plan.spares = 3
      plan.agents = 0
      plan.raftMultiplier = 5
      plan.duration = 150_000_000_000
      plan.calm = 1000...15_000
      plan.pause = 200_000_000...2_000_000_000
    case .agents, .addresses, .reinstalled, .strangers:
      plan.hasStrangers = self == .strangers
      plan.moves = self == .addresses
      plan.reinstalls = self == .reinstalled
      // In a mixed batch every sixteenth seed is one of these.
      let kind = seed ^ seed >> 4
      plan.founders = kind % 2 == 0 ? 3 : 5
      plan.spares = Int(kind / 2 % 2)
      plan.agents = 3
      plan.raftMultiplier = 5
      plan.duration = 120_000_000_000
      plan.pause = 20_000_000...600_000_000
    }
    return plan
  }

  /// The scenario of a seed in a mixed batch.
  init(seed: UInt64) {
    let frequent: [Scenario] = [.three, .five, .membership, .disks]
    let withAgents: [Scenario] = [.agents, .addresses, .reinstalled]
    switch seed % 16 {
    case 15: self = withAgents[Int(seed / 16 % 3)]
    case 7: self = .restore
    case 8: self = .stalls
    case 9: self = .peering
    case 10: self = .tenants
    case 12: self = .namespaces
    case 14 where seed / 16 % 3 == 0: self = .zones
    case 14 where seed / 16 % 3 == 1: self = .strangers
    default: self = frequent[Int(seed % 4)]
    }
  }

  func run(seed: UInt64, lie: DatacenterSimulation.Lie? = nil) throws -> Figures {
    var plan = plan(seed: seed)
    plan.lie = lie
    let simulation = DatacenterSimulation(seed: seed, plan: plan)
    try simulation.run()
    return simulation.figures
  }
}

/// Statistics of simulations: a run without events proves nothing.
struct Figures: Sendable, CustomStringConvertible {
  var seeds = 0
  var answered = 0
  var silent = 0
  var counts = 0
  var watches = 0
  var expired = 0
  var snapshots = 0
  var promoted = 0
  var removed = 0
  var moved = 0
  var reinstalled = 0
  var copies = 0
  var recoveries = 0
  var restored = 0
  var dials = 0
  var demoted = 0
  var histories = 0
  var expiredKeys = 0
  var views = 0
  var vacated = 0
  var cache = CacheFigures()

  static func += (sum: inout Figures, figures: Figures) {
    sum.seeds += figures.seeds
    sum.answered += figures.answered
    sum.silent += figures.silent
    sum.counts += figures.counts
    sum.watches += figures.watches
    sum.expired += figures.expired
    sum.snapshots += figures.snapshots
    sum.promoted += figures.promoted
    sum.removed += figures.removed
    sum.moved += figures.moved
    sum.reinstalled += figures.reinstalled
    sum.copies += figures.copies
    sum.recoveries += figures.recoveries
    sum.restored += figures.restored
    sum.dials += figures.dials
    sum.demoted += figures.demoted
    sum.histories += figures.histories
    sum.expiredKeys += figures.expiredKeys
    sum.views += figures.views
    sum.vacated += figures.vacated
    sum.cache += figures.cache
  }

  var description: String {
    "\(seeds) seeds: \(answered) requests answered, \(silent) not, \(counts) counts behind a lock, "
      + "\(watches) watches answered, \(expired) sessions expired, \(snapshots) snapshots installed, "
      + "\(promoted) servers given a vote, \(removed) taken out, \(moved) moved, "
      + "\(reinstalled) machines set up anew, \(copies) copied, \(recoveries) second recoveries, "
      + "\(restored) archives restored, \(dials) streams dialed by a peer, "
      + "\(demoted) votes taken away, \(histories) histories transferred, \(expiredKeys) keys expired, \(views) views of tenants, "
      + "\(vacated) namespaces emptied in steps; \(cache)"
  }
}

extension DatacenterSimulation {
  var figures: Figures {
    Figures(
      seeds: 1, answered: answered, silent: silent, counts: locks.counts.count, watches: oversight.watchesAnswered,
      expired: oversight.expiredCount, snapshots: cluster.snapshotsInstalled, promoted: judge.promoted,
      removed: judge.removed, moved: moved, reinstalled: reinstalled, copies: copies, recoveries: recoveries,
      restored: effectiveRestorations.count,
      dials: peer?.dials ?? 0, demoted: judge.demoted, histories: changeReader.inherited,
      expiredKeys: oversight.expiredKeys, views: oversight.views, vacated: oversight.vacated,
      cache: cachingAgent?.figures ?? CacheFigures())
  }
}
