import Basics
import Model
import ProconsulSubjectTestSupport
import ProconsulTestIsolation
import Testing

@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulServer
@testable import ProconsulStore

/// A datacenter as far as the catalog depends on it: machines that run agents, the pool that they make, and a leader that writes
/// what it hears. Chance says what happens; `settle` gives everybody the time to notice.
private struct History {
  /// An agent process. It writes about itself like the real one: nothing, unless the catalog has its node.
  struct Process {
    var name: String
    var id: String
    var address: String
    var service: String
    var isServer: Bool

    func member(_ status: ClusterMember.Status) -> ClusterMember {
      isServer
        ? .server(name, address, status: status, tags: ["id": id]) : .client(name, address, id: id, status: status)
    }
  }

  /// Whom the pool knows under an exact name. Another address gets the name only after the one before has gone.
  struct Holder {
    var process: Process
    var status: ClusterMember.Status
  }

  let catalog = Catalog()
  var table = MemberTable(datacenter: "dc1")
  var running: [Process] = []
  var pool: [String: Holder] = [:]
  /// What has not been noticed yet.
  var news: [MemberChange] = []
  var outside: [String: Node] = [:]
  var lastID = 0
  var log: [String] = []
  var random: SeededRandom

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  // MARK: what happens

  mutating func happen() {
    switch Int.random(in: 0..<12, using: &random) {
    case 0..<4: start()
    case 4..<6: if let process = running.randomElement(using: &random) { end(process, .failed) }
    case 6: if let process = running.randomElement(using: &random) { end(process, .left) }
    case 7: noticeFailures()
    case 8: forgetOne()
    case 9: registerOutside()
    case 10: changeLeader()
    default: if let process = running.randomElement(using: &random) { synchronise(process) }
    }
    if Bool.random(using: &random) { hear() }
  }

  private mutating func start() {
    let name = ["web1", "Web1", "db1", "s2"].randomElement(using: &random) ?? ""
    let address = "10.0.1.\(Int.random(in: 1...3, using: &random))"
    guard !running.contains(where: { $0.address == address }) else { return }
    let keepsDisk = pool[name].map { $0.process.address == address } == true && Bool.random(using: &random)
    lastID += 1
    let id = keepsDisk ? pool[name]?.process.id ?? "" : "id-\(lastID)"
    let process = Process(name: name, id: id, address: address, service: "service-\(lastID)", isServer: name == "s2")
    running.append(process)
    log.append("start \(name) \(id) at \(address)")
    join(process)
  }

  /// The pool takes a process in, unless its name is another's.
  private mutating func join(_ process: Process) {
    if let holder = pool[process.name], holder.process.address != process.address, holder.status == .alive { return }
    pool[process.name] = Holder(process: process, status: .alive)
    news.append(.changed(process.member(.alive)))
  }

  private mutating func end(_ process: Process, _ status: ClusterMember.Status) {
    running.removeAll { $0.address == process.address }
    log.append("\(status) \(process.name) \(process.id)")
    guard status == .left, pool[process.name]?.process.id == process.id else { return }
    pool[process.name]?.status = .left
    news.append(.changed(process.member(.left)))
  }

  private mutating func noticeFailures() {
    for (name, holder) in pool.sorted(by: { $0.key < $1.key })
    where holder.status == .alive && !isRunning(holder.process) {
      log.append("noticed \(name)")
      pool[name]?.status = .failed
      news.append(.changed(holder.process.member(.failed)))
    }
  }

  private func isRunning(_ process: Process) -> Bool {
    running.contains { $0.id == process.id && $0.address == process.address && $0.name == process.name }
  }

  private mutating func forgetOne() {
    let gone = pool.filter { $0.value.status != .alive }.sorted { $0.key < $1.key }
    guard let (name, holder) = gone.randomElement(using: &random) else { return }
    log.append("forget \(name)")
    pool[name] = nil
    news.append(.forgotten(holder.process.member(holder.status)))
  }

  /// Nodes from outside bear names of their own; now and then somebody writes over that of an agent.
  private mutating func registerOutside() {
    if let process = running.randomElement(using: &random), Bool.random(using: &random) {
      log.append("outside over \(process.name)")
      catalog.register(process.name, process.address)
    } else {
      log.append("outside")
      catalog.register("external", id: Bool.random(using: &random) ? "id-external" : "", "192.0.2.1", service: "db")
      outside["external"] = catalog.node("external")
    }
  }

  /// Another server leads, which has met the others in another order, and what was not written is lost.
  private mutating func changeLeader() {
    log.append("another leader")
    news = []
    table = MemberTable(datacenter: "dc1")
    for holder in pool.values.map({ $0.process.member($0.status) }).shuffled(using: &random) { table.put(holder) }
    compareAll()
  }

  // MARK: what is done about it

  mutating func hear() {
    for change in news {
      switch change {
      case .changed(let member):
        table.put(member)
        compare(member)
      case .forgotten(let member):
        table.forget(member)
        compare(member)
      }
    }
    news = []
  }

  /// As `MemberReconciler` does it.
  private func compare(_ member: ClusterMember) {
    let claimants = table.claimants(of: member.name)
    let state = catalog.store.current
    catalog.apply(
      claimants.isEmpty
        ? catalog.reconciliation.commands(forForgotten: member, in: state)
        : catalog.reconciliation.commands(for: claimants, in: state))
  }

  private func compareAll() {
    for member in table.members() { compare(member) }
    catalog.apply(catalog.reconciliation.reapedNodes(among: table.members(), in: catalog.store.current))
  }

  /// The agent registers its node and, if that is accepted, makes the services on it those that it has.
  private func synchronise(_ process: Process) {
    guard catalog.register(process.name, id: process.id, process.address) == .done else { return }
    for row in catalog.store.current.nodeServices(process.name).value?.services ?? []
    where row.value.id != "consul" && row.value.id != process.service {
      var request = DeregisterRequest()
      request.node = process.name
      request.serviceID = row.value.id
      catalog.apply(.deregister(request))
    }
    catalog.register(process.name, id: process.id, process.address, service: process.service, skipNodeUpdate: true)
  }

  mutating func settle() {
    noticeFailures()
    for process in running where pool[process.name].map({ !isRunning($0.process) }) ?? true { join(process) }
    hear()
    for _ in 0..<2 {
      for process in running { synchronise(process) }
      compareAll()
    }
  }

  // MARK: what has to hold then

  /// What is wrong with the catalog; nil if it tells the truth.
  func contradiction() -> String? {
    for (name, claimants) in Dictionary(grouping: pool.values, by: \.process.name.folded) {
      let node = catalog.node(name)
      let living = claimants.filter { $0.status == .alive }.map(\.process)
      // An agent that no leader saw, and whose id was written over, looks like a node from outside.
      let isKnown = catalog.health(name) != nil || claimants.contains { $0.process.id == node?.id }
      if living.isEmpty, !isKnown { continue }
      if living.isEmpty {
        if claimants.allSatisfy({ $0.status == .left }) { return "\(name) has left and is still there" }
        if catalog.health(name) != "critical" { return "\(name) is dead and \(catalog.health(name) ?? "")" }
        continue
      }
      guard let node, catalog.health(name) == "passing" else { return "\(name) lives and is not passing" }
      guard let owner = living.first(where: { $0.id == node.id }), node.address == owner.address else {
        return "\(name) is \(node.id) at \(node.address), not \(living)"
      }
      let services = catalog.store.current.nodeServices(name).value?.services.map(\.value.id).filter { $0 != "consul" }
      if services != [owner.service] { return "\(name) has \(services ?? []), not \(owner.service)" }
    }
    let known = Set(pool.keys.map(\.folded))
    for node in catalog.nodes where !known.contains(node.folded) && catalog.health(node) != nil {
      return "\(node) is unknown and still there"
    }
    for (name, node) in outside where catalog.node(name) != node { return "\(name) was touched" }
    return nil
  }
}

@Suite("Whatever happens to agents, the catalog tells who lives", .exclusive)
struct MemberHistoryTests {
  @Test(arguments: 0..<8)
  func whoLivesIsPassingWhoIsDeadIsCriticalAndWhoLeftIsGone(round: Int) {
    for seed in UInt64(round) * 50..<UInt64(round) * 50 + 50 {
      var history = History(seed: seed)
      for _ in 0..<3 {
        for _ in 0..<Int.random(in: 1...12, using: &history.random) { history.happen() }
        history.settle()
        if let contradiction = history.contradiction() {
          Issue.record("seed \(seed): \(contradiction)\n\(history.log.joined(separator: "\n"))")
          return
        }
        history.log.append("settled")
      }
    }
  }
}
