import Basics
import Model
import ProconsulKernel
import ProconsulOperator
import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulSystem
import Synchronization

/// Gives the `FormatRaiser` this server's members, Raft configuration and disk.
final class ServerUpgradeHost: UpgradeHost {
  private let members: MemberTable
  private let comparer: StateComparer
  private let dataDirectory: String?
  private let raft = Mutex<RaftNode?>(nil)

  init(members: MemberTable, comparer: StateComparer, dataDirectory: String?) {
    self.members = members
    self.comparer = comparer
    self.dataDirectory = dataDirectory
  }

  func start(_ node: RaftNode) { raft.withLock { $0 = node } }
  func stop() { raft.withLock { $0 = nil } }

  var name: String { raft.withLock { $0 }.flatMap { members.server(id: $0.options.id) }?.name ?? "" }

  var obstacle: String? {
    // Only a server without peers can lead before `start`.
    let peers = raft.withLock { $0 }?.latestConfiguration.servers ?? []
    return FormatProgress(members.servers).obstacle(peers: peers.count > 1 ? peers : [])
  }

  func askServers() async -> String? {
    if let obstacle { return obstacle }
    let own = raft.withLock { $0 }?.options.id
    for server in FormatProgress(members.servers).servers where own != nil && server.id != own {
      guard let format = try? await comparer.ask?(server.rpcAddress).newestFormat else {
        return "\(server.name) does not answer: start or remove it"
      }
      if DataFormat(format) < .newest { return "\(server.name) has gone back to an earlier release" }
    }
    return nil
  }

  func saveSnapshot(named name: String) async throws -> String {
    guard let dataDirectory else { return "" }
    guard let raft = raft.withLock({ $0 }) else { throw ServerError.shuttingDown }
    return try await withCheckedThrowingContinuation { continuation in
      raft.snapshot { [members] result in
        ArchiveWork.run {
          continuation.resume(
            with: Result {
              let state = try result.get()
              let path = "\(dataDirectory)/\(name)"
              // The format may have risen before, and that snapshot may be the only way back.
              if FileSystem.kind(of: path) == .regular {
                try FileSystem.move(path, to: "\(path).until-\(WallClock.seconds)")
              }
              try SnapshotArchiveWriter(
                state, size: state.metadata.size, at: state.metadata.position, cluster: members.ownCluster?.id ?? ""
              ).save(as: name, in: dataDirectory, on: FileSystemDisk())
              try ArchiveFolder.verify(path)
              return path
            })
        }
      }
    }
  }
}
