import Model
@testable import ProconsulBaseSubjects
@testable import ProconsulKernel
@testable import ProconsulStore
@testable import ProconsulSubjects

/// Keeps the lasting namespace and partition with a budget, and deletes and creates the passing ones. It also judges every
/// committed change.
final class NamespaceOperator: SimulatedClient {
  private static let keysMax = 4

  let number: Int

  init(number: Int, _ simulation: DatacenterSimulation) {
    self.number = number
    simulation.timeline.observers.append { [unowned simulation] before, after in
      let contents = Dictionary(uniqueKeysWithValues: Team.all.map { ($0, Contents(of: $0, after)) })
      for scope in Team.all {
        if let problem = Self.problem(in: scope, contents, before, after) { simulation.report(problem) }
        if Self.deletionIndex(of: scope, before) != nil, !after.tables.contains(scope) {
          simulation.oversight.vacated += 1
        }
      }
      if !Contents(of: .default, after).marks.isEmpty { simulation.report("a team's data is in the default namespace") }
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

  /// When the namespace or its partition was marked; nil if neither is being deleted.
  private static func deletionIndex(of scope: Scope, _ state: StateSnapshot) -> UInt64? {
    if let namespace = state.tables.record(of: scope), namespace.deletedAt != nil { return namespace.modifyIndex }
    return state.tables.partition(of: scope).flatMap { $0.deletedAt == nil ? nil : $0.modifyIndex }
  }

  private static func problem(
    in scope: Scope, _ all: [Scope: Contents], _ before: StateSnapshot, _ after: StateSnapshot
  ) -> String? {
    guard let contents = all[scope] else { return nil }
    let hasPartition = scope.isDefaultPartition || after.tables.partition(of: scope) != nil
    guard hasPartition, scope.isDefaultNamespace || after.tables.record(of: scope) != nil else {
      return contents.marks.isEmpty && !after.tables.contains(scope) ? nil : "\(scope) is gone, but not what it held"
    }
    if !contents.marks.isSubset(of: [scope.description]) { return "\(scope) has data of another team" }
    if !before.tables.contains(scope), !contents.marks.isEmpty { return "\(scope) does not begin empty" }
    if let index = deletionIndex(of: scope, after) {
      return contents.lastWrite > index ? "\(scope) has taken a write while it is being deleted" : nil
    }
    if after.tables.in(scope).usage != contents.usage { return "the usage of \(scope) is miscounted" }
    var keys = contents.usage.keys
    if !scope.isDefaultPartition {
      keys = all.filter { $0.key.isInSamePartition(as: scope) }.values.reduce(0) { $0 + $1.usage.keys }
      if after.tables.usage(of: .partition(scope.partition)).keys != keys {
        return "the usage of its partition is miscounted in \(scope)"
      }
    }
    return scope.description.hasPrefix("lasting") && keys > keysMax ? "\(scope) has exceeded its budget" : nil
  }

  func turn(_ simulation: DatacenterSimulation) {
    let scope = Team.all.randomElement(using: &simulation.random) ?? .default
    let name = scope.isDefaultNamespace ? scope.partition : scope.namespace
    var budget: NamespaceBudget?
    if name == "lasting" {
      budget = NamespaceBudget()
      budget?.limits.keys = simulation.plan.lie == .generousBudgets ? Self.keysMax + 1 : Self.keysMax
    }
    let deletes = name == "passing" && Int.random(in: 0..<5, using: &simulation.random) == 0
    if deletes {
      // More instances than one command removes.
      let ids = (0..<NamespaceCommand.removalsAtOnce + 10).map { "web-\($0)" }
      simulation.proposeAtLeader(ids.map { Team.registration($0, in: scope) })
    }
    let stored = deletes ? simulation.timeline.states.last?.tables : nil
    let command: Command
    if scope.isDefaultNamespace {
      var partition = Partition(name: name)
      (partition.id, partition.budget) = ("\(simulation.clock.now)", budget)
      command = Command(PartitionCommand(deletes ? .delete : .set, stored?.partition(of: scope) ?? partition))
    } else {
      var namespace = Namespace(scope)
      (namespace.id, namespace.budget) = ("\(simulation.clock.now)", budget)
      command = Command(NamespaceCommand(deletes ? .delete : .set, stored?.record(of: scope) ?? namespace))
    }
    simulation.propose(command) { _ in simulation.resume(self) }
  }

  func disagreement(with state: StateSnapshot, _ simulation: DatacenterSimulation) -> String? {
    Team.all.contains { Self.deletionIndex(of: $0, state) != nil } ? "a deletion never ends" : nil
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
