import Logging
import ProconsulRaft
import ProconsulStore

extension ServerNode {
  /// Replaces the Raft configuration of a stopped server (manual recovery with `peers.json`).
  ///
  /// - Parameters:
  ///   - logger: logs invalid entries.
  ///   - stop: ends the process if the log contains commands of another release.
  /// - Throws: see `ManualRecovery.perform`.
  package static func recover(
    _ storage: RaftStorage, _ configuration: RaftConfiguration, logger: Logger,
    stop: @escaping @Sendable (_ reason: String) -> Never
  ) throws(RaftError) {
    let machine = CommandApplier(store: StateStore(), logger: logger, stop: stop, applied: { _ in })
    try ManualRecovery.perform(configuration, on: storage, machine: machine)
  }
}
