import ProconsulKernel
import ProconsulRaft

/// New servers of older releases that cannot join the Raft cluster, because something already in the log would crash them. A
/// pure core.
struct IncompatibleServers: Sendable, Equatable {
  /// By server, the index of the last restore. Deleted objects remain in the log until the next one.
  private var restores: [ServerID: UInt64] = [:]

  var ids: Set<ServerID> { Set(restores.keys) }

  /// - Parameters:
  ///   - newcomers: all servers that could be added now.
  ///   - features: the features used by the state.
  ///   - restoredAt: the index of the last restore.
  /// - Returns: the reasons for servers that are newly excluded.
  mutating func update(_ newcomers: [ServerMember], features: [LogFeature], restoredAt: UInt64) -> [OutdatedServers] {
    let before = restores
    restores = [:]
    var reasons: [OutdatedServers] = []
    for server in newcomers {
      if before[server.id] == restoredAt {
        restores[server.id] = restoredAt
      } else if let reason = OutdatedServers(features, among: [server]) {
        restores[server.id] = restoredAt
        reasons.append(reason)
      }
    }
    return reasons
  }
}
