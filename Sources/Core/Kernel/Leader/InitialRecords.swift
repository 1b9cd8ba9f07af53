import ProconsulStore

/// A leader task that writes records which every cluster must have.
package final class InitialRecords: LeaderTask {
  private let duty: PersistentDuty
  private let missing: @Sendable () -> [Command]

  /// - Parameter missing: the commands that create what a state lacks, in order.
  package init(_ leader: LeaderContext, missing: @escaping @Sendable (StateSnapshot) -> [Command]) {
    duty = PersistentDuty(proposals: leader.proposals, loop: leader.loop)
    self.missing = { [store = leader.store] in missing(store.current) }
  }

  package func startLeading() { duty.perform(missing) }
  package func stopLeading() { duty.stop() }
}
