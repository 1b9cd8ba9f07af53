import Model
import ProconsulKernel
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects
import Synchronization

/// Runs the tasks of all subjects for each non-default namespace, from its creation until it is marked for deletion.
final class NamespaceTasks: LeaderTask {
  private let leader: LeaderContext
  private let running = Mutex<[Scope: (createIndex: UInt64, context: LeaderContext)]>([:])

  init(_ leader: LeaderContext) { self.leader = leader }

  func components(in scope: Scope) -> Components? { running.withLock { $0[scope]?.context.components } }

  func startLeading() {
    stopLeading()
    let tables = leader.store.current.tables
    for scope in tables.allScopes { update(scope, tables) }
  }

  func stopLeading() {
    for task in running.withLock({ exchange(&$0, with: [:]) }).values.flatMap(\.context.tasks) { task.stopLeading() }
  }

  func resume() {
    for task in running.withLock({ $0.values.flatMap(\.context.tasks) }) { task.resume() }
  }

  func applied(_ batch: AppliedBatch) {
    for (command, _) in batch.commands(NamespaceCommand.self) {
      update(command.namespace.scope, leader.store.current.tables)
    }
    for (command, _) in batch.commands(PartitionCommand.self) {
      let scope = command.partition.scope
      let known = running.withLock { $0.keys.filter { $0.isInSamePartition(as: scope) } }
      for scope in Set(known + [scope]).sorted() { update(scope, leader.store.current.tables) }
    }
    for (scope, batch) in batch.namespaces {
      for task in running.withLock({ $0[scope]?.context.tasks }) ?? [] { task.applied(batch) }
    }
  }

  private func update(_ scope: Scope, _ tables: Tables) {
    guard !scope.isDefault else { return }
    let createIndex = tables.isWritable(scope) ? tables.in(scope).scopeIndex : nil
    let old = running.withLock { $0[scope] }
    guard createIndex != old?.createIndex else { return }
    for task in old?.context.tasks ?? [] { task.stopLeading() }
    guard let createIndex else { return running.withLock { $0[scope] = nil } }
    var context = leader.in(scope)
    for subject in Subjects.all { subject.addNamespaceTasks(to: &context) }
    running.withLock { [context] in $0[scope] = (createIndex, context) }
    for task in context.tasks { task.startLeading() }
  }
}
