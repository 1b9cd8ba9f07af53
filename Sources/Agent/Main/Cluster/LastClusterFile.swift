import Logging
import ProconsulAgentConfiguration
import ProconsulServer
import ProconsulTelemetry
import Synchronization

/// The file `last-cluster-id`, with which a client agent returns to the same cluster after a restart, even if the
/// servers of another one are in the majority.
final class LastClusterFile: Sendable {
  /// The ID that the file contained at the start; "" if there was none.
  let initial: String
  private let path: String
  /// The ID in the file. The lock is held during a write, so an event loop must not take it.
  private let stored: Mutex<String>
  /// The ID that the file has or is about to get; "" after a failed write.
  private let requested: Mutex<String>

  /// Nil on servers, whose Raft directory names their cluster, and without a data directory.
  init?(_ configuration: RuntimeConfiguration, dataDirectory: String?) {
    guard let dataDirectory, !configuration.isServer else { return nil }
    path = "\(dataDirectory)/last-cluster-id"
    initial = (try? SmallFile.read(path)) ?? ""
    stored = Mutex(initial)
    requested = Mutex(initial)
  }

  /// Keeps the file up to date. A failed write is repeated at the next change of a server.
  func follow(_ members: MemberTable) {
    members.observeServers { [self, unowned members] in
      let id = members.chosenCluster
      guard !id.isEmpty, requested.withLock({ exchange(&$0, with: id) }) != id else { return }
      Agent.onOwnThread { [self] in write() }
    }
  }

  /// Threads may run in any order, so each writes the latest ID.
  private func write() {
    stored.withLock { stored in
      let id = requested.withLock { $0 }
      guard !id.isEmpty, id != stored else { return }
      do {
        try SmallFile.replace(path, with: id)
        stored = id
      } catch {
        requested.withLock { if $0 == id { $0 = "" } }
        LogOutput.logger("agent").warning(
          "cannot save the cluster ID, so this agent may choose another cluster after a restart",
          metadata: ["error": "\(error)"])
      }
    }
  }
}
