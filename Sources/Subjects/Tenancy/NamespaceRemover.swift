import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// Empties the namespaces and partitions that are marked for deletion, one command at a time, so that other writes can
/// run in between.
final class NamespaceRemover: LeaderTask {
  private let duty: PersistentDuty
  private let current: @Sendable () -> StateSnapshot

  init(_ leader: LeaderContext) {
    duty = PersistentDuty(proposals: leader.proposals, loop: leader.loop)
    current = leader.current
  }

  func startLeading() {
    duty.perform { [current] in
      let tables = current().tables
      if let marked = tables.partitionRecords.rows.values.first(where: { $0.value.deletedAt != nil }) {
        var partition = Partition(name: marked.value.name)
        partition.id = marked.value.id
        return [Command(PartitionCommand(.vacate, partition))]
      }
      let marked = tables.namespaceRecords.rows.values.first { tables.isDueForRemoval($0.value) }
      return marked.map { [Command(NamespaceCommand(.vacate, $0.value))] } ?? []
    }
  }

  func stopLeading() { duty.stop() }

  func applied(_ batch: AppliedBatch) {
    let operations =
      batch.commands(NamespaceCommand.self).map(\.command.operation)
      + batch.commands(PartitionCommand.self).map(\.command.operation)
    let hasLostImports = batch.namespaces.keys.contains { scope in
      let tables = current().tables
      return tables.record(of: scope).map { $0.holdsOnlyImports && tables.isDueForRemoval($0) } ?? false
    }
    if hasLostImports || operations.contains(where: { $0 == .delete || $0 == .vacate }) { startLeading() }
  }
}
