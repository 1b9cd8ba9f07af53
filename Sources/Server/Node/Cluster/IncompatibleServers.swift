import Model
import ProconsulKernel
import ProconsulRaft

/// New servers of older releases that cannot join the Raft cluster, because something in the state would crash them. A
/// pure core.
struct IncompatibleServers: Sendable, Equatable {
  private(set) var ids: Set<ServerID> = []

  /// - Parameters:
  ///   - newcomers: all servers that could be added now.
  ///   - features: the features that a snapshot of the state uses.
  ///   - format: that of the state.
  /// - Returns: the reasons for servers that are newly excluded.
  mutating func update(_ newcomers: [ServerMember], features: [LogFeature], format: DataFormat) -> [OutdatedServers] {
    let before = ids
    let reasons = newcomers.compactMap { OutdatedServers(format, for: $0) ?? OutdatedServers(features, among: [$0]) }
    ids = Set(reasons.flatMap(\.servers).map(\.id))
    return reasons.filter { before.isDisjoint(with: $0.servers.map(\.id)) }
  }
}
