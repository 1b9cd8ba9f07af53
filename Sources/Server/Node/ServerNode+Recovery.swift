import Logging
package import ProconsulRaft
import ProconsulStore
import ProconsulSubjectAPI

extension ServerNode {
  /// Replaces the Raft configuration of a stopped server (manual recovery with `peers.json`).
  ///
  /// - Parameter settings: those that the server will start with.
  /// - Throws: see `ManualRecovery.perform`.
  package static func recover(
    _ storage: RaftStorage, _ configuration: RaftConfiguration, settings: Settings
  ) throws(RaftError) {
    let store = StateStore()
    let tasks = ServerTasks(
      ServerTaskContext(
        store: store, settings: settings.subjects, attachment: settings.attachment, localFile: settings.localFile))
    defer { tasks.stop() }
    let machine = CommandApplier(store: store, tasks: tasks, logger: settings.logger, stop: settings.stop) { _ in }
    guard let dropped = try ManualRecovery.perform(configuration, on: storage, machine: machine) else { return }
    settings.logger.warning(
      """
      this server has given up \(dropped.entriesText), which lie in or behind damage. Unless another recovered server has \
      them, their writes are undone: repeat any recent deletion of a token and any expulsion
      """)
  }
}
