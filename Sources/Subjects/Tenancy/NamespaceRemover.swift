import Model
import ProconsulKernel
import ProconsulStore

/// Empties the namespaces that are marked for deletion, one command after another, so that other writes get in between.
final class NamespaceRemover: LeaderTask {
  private let duty: PersistentDuty
  private let current: @Sendable () -> StateSnapshot

  init(_ leader: LeaderContext) {
    duty = PersistentDuty(proposals: leader.proposals, loop: leader.loop)
    current = leader.current
  }

  func startLeading() {
    duty.perform { [current] in
      let marked = current().tables.namespaceRecords.rows.values.first { $0.value.deletedAt != nil }
      return marked.map { [Command(NamespaceCommand(.vacate, $0.value))] } ?? []
    }
  }

  func stopLeading() { duty.stop() }

  func applied(_ batch: AppliedBatch) {
    if batch.commands(NamespaceCommand.self).contains(where: { $0.command.operation != .set }) { startLeading() }
  }
}
