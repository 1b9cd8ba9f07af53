import ProconsulAgentConfiguration
import ProconsulServer
import Synchronization

/// The file `last-cluster-id`, with which a client agent returns to the same cluster after a restart, even if the
/// servers of another one are in the majority.
final class LastClusterFile: Sendable {
  /// The ID that the file contained at the start; "" if there was none.
  let initial: String
  private let path: String
  /// The ID that was last given to a thread for writing.
  private let requested: Mutex<String>
  private let writing = Mutex(())

  /// Nil on servers, whose Raft directory names their cluster, and without a data directory.
  init?(_ configuration: RuntimeConfiguration, dataDirectory: String?) {
    guard let dataDirectory, !configuration.isServer else { return nil }
    path = "\(dataDirectory)/last-cluster-id"
    initial = (try? SmallFile.read(path)) ?? ""
    requested = Mutex(initial)
  }

  /// Keeps the file up to date. The agent works without it, so a failed write is not an error.
  func follow(_ members: MemberTable) {
    members.observeServers { [self, unowned members] in
      let id = members.chosenCluster
      guard !id.isEmpty, requested.withLock({ exchange(&$0, with: id) }) != id else { return }
      // Threads may run in any order, so each writes the latest ID.
      Agent.onOwnThread { [self] in
        writing.withLock { _ in try? SmallFile.replace(path, with: requested.withLock { $0 }) }
      }
    }
  }
}
