@testable import ProconsulRaft
@testable import ProconsulSimulation

// Faults.
extension DatacenterSimulation {
  func anyConditions() -> SimulatedNetwork.Conditions {
    SimulatedNetwork.Conditions(
      loss: [0, 0, 20, 100].randomElement(using: &random) ?? 0,
      duplication: [0, 50].randomElement(using: &random) ?? 0,
      interruption: [0, 300].randomElement(using: &random) ?? 0,
      delayMax: [1_000_000, 5_000_000, 20_000_000, 150_000_000].randomElement(using: &random) ?? 1_000_000)
  }

  /// One thread of a server is stuck, or its disk hangs, for long enough that the others elect a leader.
  func stall() {
    let candidates = Bool.random(using: &random) ? cluster.leaders : cluster.running
    guard let server = candidates.randomElement(using: &random) else { return }
    let end = cluster.now + UInt64.random(in: 200_000_000...6_000_000_000, using: &random)
    switch Int.random(in: 0..<4, using: &random) {
    case 0: server.diskBusyUntil = end
    case 1: server.applyStalledUntil = end
    default: server.consensusStalledUntil = end
    }
  }

  /// Faults that leave all processes running.
  func disturbServers() {
    switch Int.random(in: 0..<6, using: &random) {
    case 0: cluster.partition()
    case 1: cluster.network.cut = []
    default: stall()
    }
  }

  func disturb() throws {
    switch Int.random(in: 0..<100, using: &random) {
    case 0..<14: cluster.crash()
    case 14..<40:
      if let position = cluster.servers.indices.filter({ !cluster.servers[$0].isRunning }).randomElement(using: &random)
      {
        try start(position)
      }
    case 40..<46: cluster.partition(agents)
    case 46..<52:
      // One direction only.
      let pair = (cluster.servers.map(\.name) + agents).shuffled(using: &random).prefix(2)
      cluster.network.oneWay.insert(Array(pair))
    case 52..<63:
      cluster.network.cut = []
      cluster.network.oneWay = []
      cluster.network.slow = [:]
    case 63..<66: cluster.network.conditions = anyConditions()
    case 66..<68:
      // Slow, but working.
      guard let name = cluster.servers.randomElement(using: &random)?.name else { return }
      cluster.network.slow[name] = UInt64.random(in: 20_000_000...400_000_000, using: &random)
    case 68: cluster.losePowerEverywhere()
    case 69:
      wallClocksAgree = false
      wallClocks.randomElement(using: &random)?.set(Int64.random(in: 0...4_000_000_000, using: &random))
    case 70..<74: cluster.transfer { _ in }
    case 74..<78: cluster.takeSnapshot()
    case 78..<80: cluster.replaceState()
    case 80..<83: stall()
    case 83..<86:
      // The process or its machine is paused; its own clock does not advance meanwhile.
      let pause = UInt64.random(in: 50_000_000...5_000_000_000, using: &random)
      cluster.running.randomElement(using: &random)?.pausedUntil = cluster.now + pause
    case 86..<92:
      let busy = UInt64.random(in: 20_000_000...1_500_000_000, using: &random)
      cluster.running.randomElement(using: &random)?.diskBusyUntil = cluster.now + busy
    case 92..<96 where plan.restores: saveArchive()
    case 96..<100 where plan.restores: restoreArchive()
    default: if plan.spares > 0, pool == nil { cluster.changeMembership { _ in } }
    }
  }
}
