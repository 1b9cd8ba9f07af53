import Basics
import Logging
import Model
import NIOPosix
import ProconsulAge
import ProconsulAgentConfiguration
import ProconsulEnrollment
import ProconsulFiles
import ProconsulKernel
import ProconsulRPC
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects
import ProconsulSystem

/// The verified and decrypted snapshot of `-restore`, with the facts that the first server needs before restoring it.
struct RecoveryBackup: Sendable {
  let path: String
  /// The snapshot archive, in the format that servers accept.
  let archive: SpoolFile
  /// The datacenter's enrollment data; nil if it did not use enrollment.
  let enrolled: EnrolledDatacenter?
  let hasNamespaces: Bool
  /// The RPC addresses of the servers in the snapshot.
  let servers: [String]

  /// Reads the snapshot that `-restore` names, or the newest one in that directory. Like `snapshot restore -newest`, it
  /// never falls back to an earlier state.
  static func choose(_ configuration: RuntimeConfiguration, _ logger: Logger) async throws(AgentError) -> RecoveryBackup
  {
    let path = configuration.enrollment.backup
    guard FileSystem.kind(of: path) == .directory else { return try RecoveryBackup(at: path, configuration) }
    let newest = try await newest(in: ArchiveFolder(path), identityFile: configuration.enrollment.backupIdentityFile)
    for warning in newest.warnings { logger.warning("\(warning)") }
    var failures: [String] = []
    for copy in newest.copies {
      do {
        let backup = try RecoveryBackup(at: copy.place, configuration)
        for failure in failures { logger.warning("\(failure)") }
        return backup
      } catch {
        failures.append("\(error)")
      }
    }
    throw .configuration("\(failures.joined(separator: "; ")). This is the newest snapshot. \(fallbackAdvice)")
  }

  private static let fallbackAdvice = "To recover from an earlier one, pass its file to -restore"

  private static func newest(in folder: ArchiveFolder, identityFile: String) async throws(AgentError) -> NewestArchive {
    do {
      let stored = try folder.archives().map { StoredSnapshot($0, in: folder) }
      return try await NewestArchive(among: stored, decryptor(identityFile), now: WallClock.now())
    } catch NewestArchive.Failure.noArchive {
      throw .configuration("-restore: there is no snapshot named consul-….snap in \(folder.folder)")
    } catch NewestArchive.Failure.unreadable(let snapshot, let cause) {
      throw .configuration(
        "cannot restore \(snapshot.place): \(cause). It may be the newest snapshot. \(fallbackAdvice)")
    } catch NewestArchive.Failure.twoClusters(let text) {
      throw .configuration("-restore: \(text)")
    } catch {
      throw .configuration("cannot restore from \(folder.folder): \(error)")
    }
  }

  /// Reads the whole file, and so must not run on an event loop.
  init(at path: String, _ configuration: RuntimeConfiguration) throws(AgentError) {
    self.path = path
    let state: StateSnapshot
    do {
      let archive = try SpoolFile(in: configuration.dataDirectory)
      state = try Self.read(path, into: archive, identityFile: configuration.enrollment.backupIdentityFile)
      self.archive = archive
    } catch {
      throw .configuration("cannot restore \(path): \(error)")
    }
    enrolled = state.enrolledDatacenter
    hasNamespaces = state.tables.hasNamespaces
    servers = state.catalogServers.map { HostAndPort.join($0.node.address, $0.port) }
  }

  /// Throws if the snapshot's datacenter still has running servers. A second server would take over its client agents,
  /// for example during a recovery drill on the same network.
  func requireStoppedServers(_ configuration: RuntimeConfiguration) async throws(AgentError) {
    guard let authority = enrolled?.authority.certificate else { return }
    let running = await Self.running(among: servers, configuration) { $0.contains(authority) }
    guard running.isEmpty else {
      throw .configuration(
        """
        the datacenter of this snapshot still has running servers, at \(running.joined(separator: ", ")). \
        Stop them permanently before you recover the datacenter, or restore the snapshot on them with `consul \
        snapshot restore`
        """)
    }
  }

  /// The RPC addresses, sorted, at which an enrolled server answers with CAs that `accepts` is true for.
  static func running(
    among servers: [String], _ configuration: RuntimeConfiguration, accepts: @escaping @Sendable ([String]) -> Bool
  ) async -> [String] {
    let dialer = EnrollmentDialer(
      group: MultiThreadedEventLoopGroup.singleton, localAddress: ClusterConnections.localAddress(configuration))
    return await withTaskGroup(of: String?.self) { group in
      for server in Set(servers) {
        group.addTask { (try? await dialer.authorities(at: server)).map(accepts) == true ? server : nil }
      }
      return await group.reduce(into: [String]()) { if let server = $1 { $0.append(server) } }.sorted()
    }
  }

  /// Nil without a file.
  private static func decryptor(_ identityFile: String) throws -> AgeDecryptor? {
    guard !identityFile.isEmpty else { return nil }
    guard let keys = try SmallFile.read(identityFile) else {
      throw AgentError.unusableFile(path: identityFile, reason: "it does not exist")
    }
    return AgeDecryptor(with: try AgeIdentity.all(in: keys))
  }

  private static func read(_ path: String, into archive: SpoolFile, identityFile: String) throws -> StateSnapshot {
    let decryptor = try decryptor(identityFile)
    var decoder: SnapshotDecoder? = SnapshotDecoder(Subjects.snapshotFormat)
    var reading = try ArchiveReading(
      decryptor, archive: { try $0.withUnsafeBytes { try archive.write($0) } }, state: { try decoder?.consume($0) })
    try Files.forEachPiece(of: path) { try reading.consume(Array($0)) }
    _ = try reading.finish()
    try archive.rewind()
    guard let restored = try decoder.take()?.finish() else { preconditionFailure("only this line takes the decoder") }
    if let field = restored.unknownField { throw SnapshotError.unknownField(field) }
    return restored.snapshot
  }
}
