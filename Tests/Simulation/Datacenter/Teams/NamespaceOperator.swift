import Model
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Keeps the first team's namespace with a budget, and deletes and creates that of the second. It also judges every committed change.
final class NamespaceOperator: SimulatedClient {
  private static let keysMax = 4

  let number: Int

  init(number: Int, _ simulation: DatacenterSimulation) {
    self.number = number
    simulation.timeline.observers.append { [unowned simulation] before, after in
      if let problem = Team.all.lazy.compactMap({ Self.problem(in: $0, before, after) }).first {
        simulation.report(problem)
      }
      if !Contents(of: .default, after).marks.isEmpty { simulation.report("a team's data is in the default namespace") }
      let passing = Team.all[1]
      if before.tables.record(of: passing)?.deletedAt != nil, after.tables.record(of: passing) == nil {
        simulation.oversight.vacated += 1
      }
    }
  }

  /// What the teams have written into a namespace, counted here rather than by the store.
  private struct Contents {
    var usage = NamespaceUsage()
    var marks: Set<String> = []
    var lastWrite: UInt64 = 0

    init(of scope: Scope, _ state: StateSnapshot) {
      let own = state.in(scope)
      for entry in Team.keys.compactMap({ own.kvEntry($0).value?.value }) {
        usage.keys += 1
        usage.bytes += entry.key.utf8.count + entry.value.count
        marks.insert(String(decoding: entry.value.bytes.prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self))
        lastWrite = max(lastWrite, entry.createIndex)
      }
      for service in HealthServiceNodes(service: "web").evaluate(own).value.map(\.service.value) {
        usage.instances += 1
        marks.formUnion(service.tags)
        lastWrite = max(lastWrite, service.modifyIndex)
      }
      for session in own.sessions().value.map(\.value) where !session.name.isEmpty {
        usage.sessions += 1
        marks.insert(session.name)
        lastWrite = max(lastWrite, session.createIndex)
      }
    }
  }

  private static func problem(in scope: Scope, _ before: StateSnapshot, _ after: StateSnapshot) -> String? {
    let (contents, record) = (Contents(of: scope, after), after.tables.record(of: scope))
    guard let record else { return contents.marks.isEmpty ? nil : "\(scope) is gone, but not what it held" }
    if !contents.marks.isSubset(of: [scope.namespace]) { return "\(scope) has data of another team" }
    if before.tables.record(of: scope) == nil, !contents.marks.isEmpty { return "\(scope) does not begin empty" }
    if record.deletedAt != nil {
      return contents.lastWrite > record.modifyIndex ? "\(scope) has taken a write while it is being deleted" : nil
    }
    if after.tables.in(scope).usage != contents.usage { return "the usage of \(scope) is miscounted" }
    return scope == Team.all[0] && contents.usage.keys > keysMax ? "\(scope) has exceeded its budget" : nil
  }

  func turn(_ simulation: DatacenterSimulation) {
    var namespace = Namespace(name: Team.all[1].namespace)
    namespace.id = "\(simulation.clock.now)"
    var operation = NamespaceCommand.Operation.set
    switch Int.random(in: 0..<12, using: &simulation.random) {
    case 0..<4:
      namespace.name = Team.all[0].namespace
      namespace.budget = NamespaceBudget()
      namespace.budget?.limits.keys = simulation.plan.lie == .generousBudgets ? Self.keysMax + 1 : Self.keysMax
    case 4:
      // More instances than one command removes.
      let ids = (0..<NamespaceCommand.removalsAtOnce + 10).map { "web-\($0)" }
      simulation.proposeAtLeader(ids.map { Team.registration($0, in: namespace.scope) })
      namespace = simulation.timeline.states.last?.tables.record(of: namespace.scope) ?? namespace
      operation = .delete
    default: break
    }
    simulation.propose(Command(NamespaceCommand(operation, namespace))) { _ in simulation.resume(self) }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    state.tables.record(of: Team.all[1])?.deletedAt == nil ? nil : "a deletion never ends"
  }
}

extension DatacenterSimulation {
  /// - Parameter first: the number of the first one.
  func teamClients(from first: Int) -> [any SimulatedClient] {
    Team.all.enumerated().map { Team(number: first + $0, $1) } + [
      NamespaceOperator(number: first + Team.all.count, self)
    ]
  }
}
