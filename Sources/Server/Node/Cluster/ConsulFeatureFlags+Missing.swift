import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

extension ConsulFeatureFlags {
  /// The first release that has all the features.
  private static let release = ReleaseNumber(1, 11, 2)

  /// The commands that make followers running Consul apply the log as this server does. They are omitted without such
  /// followers, because releases before 1.9 could no longer restore the cluster's archives.
  static func missing(in state: StateSnapshot, for servers: [ServerMember]) -> [Command] {
    let others = servers.filter(\.isActiveConsul)
    guard !others.isEmpty, others.allSatisfy({ $0.software.consul >= release }) else { return [] }
    return all.filter { state.systemMetadata($0.key) == nil }.map { flag in
      var entry = SystemMetadataEntry()
      entry.key = flag.key
      entry.value = Secret(flag.value)
      return Command(SystemMetadataRequest(.upsert, entry))
    }
  }
}
