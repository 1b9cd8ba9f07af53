import Model
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
import ProconsulSubjectTestSupport

/// Writes keys, instances and sessions into one namespace, under the names that every team uses. Each carries the team's mark.
final class Team: SimulatedClient {
  /// What is named `lasting` has a budget, and what is named `passing` is deleted and created again.
  static let all = ["lasting", "passing", "lasting/default", "lasting/passing", "passing/default", "passing/other"]
    .map(Scope.init(described:))
  static let keys = (0..<6).map { "team/\($0)" }

  let number: Int
  private let scope: Scope
  private var count = 0

  init(number: Int, _ scope: Scope) {
    self.number = number
    self.scope = scope
  }

  func turn(_ simulation: DatacenterSimulation) {
    count += 1
    var entry = KVEntry()
    entry.key = Self.keys.randomElement(using: &simulation.random) ?? ""
    entry.value = Bytes(Array("\(scope):\(count)".utf8))
    switch Int.random(in: 0..<10, using: &simulation.random) {
    case 0..<4: set(entry, simulation)
    case 4:
      var write = KVSetExpiring()
      write.entry = entry
      write.timeToLive = .seconds(1)
      simulation.write(write, in: scope) { _ in simulation.resume(self) }
    case 5, 6: simulation.write(KVApply(.delete, entry), in: scope) { _ in simulation.resume(self) }
    case 7: lock(entry, simulation)
    default: simulation.propose(Self.registration("web", in: scope)) { _ in simulation.resume(self) }
    }
  }

  static func registration(_ id: String, in scope: Scope) -> Command {
    var service = NodeService()
    (service.id, service.service, service.tags) = (id, "web", [scope.description])
    var request = RegisterRequest()
    (request.node, request.address, request.service) = ("n", "10.0.0.1", service)
    return Command.register(request).in(scope)
  }

  private func set(_ entry: KVEntry, _ simulation: DatacenterSimulation) {
    let isMisplaced = simulation.plan.lie == .misplacedWrites && count.isMultiple(of: 5)
    let target = isMisplaced ? Self.all.first { $0 != scope } ?? scope : scope
    let start = simulation.timeline.states.count - 1
    simulation.write(KVApply(.set, entry), in: target) { [self] outcome in
      simulation.timeline.advance()
      let values = simulation.timeline.states[start...].lazy.map { $0.in(target).kvEntry(entry.key).value?.value.value }
      if case .answered(true) = outcome, !values.contains(entry.value) {
        simulation.report("an acknowledged write is missing from the namespace \(target)")
      }
      simulation.resume(self)
    }
  }

  /// The session is never renewed.
  private func lock(_ entry: KVEntry, _ simulation: DatacenterSimulation) {
    var request = SessionRequest()
    request.op = "create"
    request.session.id = Identifier.derived(from: "\(scope):\(count)")
    request.session.node = "n"
    request.session.name = scope.description
    request.session.ttl = "1s"
    request.session.behavior = "release"
    var entry = entry
    entry.session = request.session.id
    simulation.propose(Command.session(request).in(scope)) { [self, entry] _ in
      simulation.write(KVApply(.lock, entry), in: scope) { _ in simulation.resume(self) }
    }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    let own = state.in(scope)
    if !own.sessions().value.isEmpty { return "a session in \(scope) has outlived its TTL" }
    let entries = own.tables.kv.rows.values.map(\.value)
    if entries.contains(where: { !$0.session.isEmpty }) { return "a lock in \(scope) has outlived its session" }
    return entries.contains { $0.expirationTime != Timestamp() } ? "a key in \(scope) has outlived its TTL" : nil
  }
}
