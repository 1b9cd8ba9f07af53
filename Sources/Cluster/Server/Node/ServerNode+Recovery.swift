import ProconsulRaft
import ProconsulStore

extension ServerNode {
  /// Replaces the Raft configuration of a stopped server (manual recovery with `peers.json`).
  ///
  /// - Parameter settings: those that the server will start with.
  /// - Throws: see `ManualRecovery.perform`.
  package static func recover(
    _ storage: RaftStorage, _ configuration: RaftConfiguration, settings: Settings
  ) throws(RaftError) {
    let store = StateStore()
    let history = HistoryKeeper(store, rules: settings.historyRules, file: settings.historyFile)
    defer { history.stop() }
    let machine = CommandApplier(store: store, history: history, logger: settings.logger, stop: settings.stop) { _ in }
    try ManualRecovery.perform(configuration, on: storage, machine: machine)
  }
}
