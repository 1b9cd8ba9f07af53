import Basics
import Model
package import NIOCore
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulOperator
import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects
import ProconsulSystem
import Synchronization

extension ServerNode: SnapshotBackend {
  package func saveSnapshot(
    _ options: QueryOptions, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) {
    if let refusal = refusal(datacenter: options.datacenter, needsLeader: options.consistency != .stale) {
      return completion(.failure(refusal))
    }
    if options.consistency == .stale { return archive(on: loop, completion) }
    // A leader that was deposed without noticing may lack acknowledged writes.
    raft.verifyLeader { [self] result in
      switch result {
      case .success: archive(on: loop, completion)
      case .failure(let error): loop.execute { completion(.failure(ServerError(error))) }
      }
    }
  }

  private func archive(
    on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Answer<any SnapshotArchiveStream>, ServerError>) -> Void
  ) {
    raft.snapshot { [self] result in
      let answer: Result<Answer<any SnapshotArchiveStream>, ServerError>
      switch result {
      case .failure(let error): answer = .failure(ServerError(error))
      case .success(let reader):
        do throws(SnapshotArchiveError) {
          let archive: any SnapshotArchiveStream = try ArchiveProduction(reader, cluster: members.ownCluster?.id ?? "")
          answer = .success(withMetadata(Answer(value: archive, index: reader.metadata.index)))
        } catch {
          answer = .failure(.storage(error.description))
        }
      }
      loop.execute { completion(answer) }
    }
  }

  package func restoreSnapshot(
    _ archive: SpoolFile, datacenter: String, token: String, on loop: any EventLoop,
    _ completion: @escaping @Sendable (Result<Void, ServerError>) -> Void
  ) {
    if let refusal = refusal(datacenter: datacenter, needsLeader: true) { return completion(.failure(refusal)) }
    let folder = settings.temporaryDirectory
    ArchiveWork.run { [self] in
      let content: ArchiveWork.Content
      do {
        // A restore neither lowers nor raises the format.
        let format = formatRaiser.promisedFormat
        content = try ArchiveWork.unpack(archive, in: folder) {
          format.snapshotStamp + Subjects.all.flatMap { $0.recordsOutlastingRestore(in: store.current) }
        }
        if format < .newest, let saved = try? content.streaming.state().tables.format, saved > format {
          throw ServerError.rejected(
            "the snapshot has data format \(saved), but this datacenter still has format \(format). Run `consul operator "
              + "upgrade finish` first, or restore the snapshot on new servers")
        }
        // Outdated peers that cannot restore the snapshot would stay behind.
        for server in members.outdatedPeers {
          _ = try CompatibilityFilter.adapt(content.file, for: server, in: folder)
          try content.file.rewind()
        }
      } catch {
        return loop.execute { completion(.failure(.rejected("\(error)"))) }
      }
      raft.restore(
        content.file, size: content.size, lastIndex: highestIndexInUse(content),
        ending: RestoredState.ending(restoredAt:),
        prepared: content.streaming
      ) { [self] result in
        let answer = result.map { _ in }.mapError { ServerError($0) }
        if case .success = answer {
          leaderTasks.stateReplaced()
          // The archive lacks the members that joined after it was saved, and still contains those that have left.
          loop.execute { self.memberReconciler.reconcileAll() }
        }
        loop.execute { completion(answer) }
      }
    }
  }

  /// The archive's source cluster may have continued after the archive was saved. Its clients hold those later indexes,
  /// which must not get a different meaning here, so a restore into another cluster skips a range of indexes.
  private func highestIndexInUse(_ content: ArchiveWork.Content) -> UInt64 {
    let own = store.current.historyID
    let isOwn =
      !own.isEmpty && content.lastIndex <= raft.lastIndex && (try? content.streaming.state())?.snapshot.historyID == own
    let gap = min(SnapshotArchiveMetadata.indexesLeftOut, .max - content.lastIndex)
    return isOwn ? content.lastIndex : content.lastIndex + gap
  }

  private func refusal(datacenter: String, needsLeader: Bool) -> ServerError? {
    if !datacenter.isEmpty, datacenter != settings.datacenter { return .noPathToDatacenter(datacenter) }
    return needsLeader && !isLeader ? .noLeader : nil
  }
}

/// File and CPU work on archives, which must not run on event loops.
package enum ArchiveWork {
  /// Each job runs on its own thread, since a job may take minutes.
  package static func run(_ job: @escaping @Sendable () -> Void) { SystemThread.detached(name: "archive", job) }

  /// The state of an archive, in a file and being decoded.
  struct Content {
    let file: SpoolFile
    let size: Int64
    /// The highest index of the cluster that the archive was taken from.
    let lastIndex: UInt64
    let streaming: StreamingRestore
  }

  /// Verifies a whole archive and extracts its state to a file.
  ///
  /// - Parameter addition: returns records to append to the state, once the archive is verified.
  static func unpack(_ archive: SpoolFile, in folder: String, addition: () -> [UInt8] = { [] }) throws -> Content {
    let file = try SpoolFile(in: folder)
    let streaming = StreamingRestore(file)
    var beginning: [UInt8] = []
    let reader = try SnapshotArchiveReader { bytes in
      beginning += bytes.prefix(SnapshotDecoder.headerBytesMax - beginning.count)
      try file.write(bytes)
      streaming.grew(by: bytes.count)
    }
    try archive.rewind()
    var buffer = [UInt8](repeating: 0, count: 1 << 20)
    try buffer.withUnsafeMutableBytes { buffer throws in
      while case let count = try archive.read(into: buffer), count > 0 {
        try reader.consume(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      }
    }
    let metadata = try reader.finish()
    let added = addition()
    if !added.isEmpty {
      try added.withUnsafeBytes { try file.write($0) }
      streaming.grew(by: added.count)
    }
    try file.rewind()
    streaming.end()
    // The tables may contain a higher index than the archive's metadata, if indexes had decreased in that cluster.
    let lastIndex = max(metadata.index, SnapshotDecoder.lastIndex(in: beginning) ?? 0)
    return Content(file: file, size: metadata.size + Int64(added.count), lastIndex: lastIndex, streaming: streaming)
  }
}

/// Produces the archive of a stored snapshot on demand.
private final class ArchiveProduction: SnapshotArchiveStream {
  private let writer: Mutex<SnapshotArchiveWriter>
  private let worker = WorkerThread(name: "archive")

  init(_ reader: any SnapshotReader, cluster: String) throws(SnapshotArchiveError) {
    writer = Mutex(
      try SnapshotArchiveWriter(reader, size: reader.metadata.size, at: reader.metadata.position, cluster: cluster))
  }

  func next(
    on loop: any EventLoop, _ completion: @escaping @Sendable (Result<[UInt8]?, ServerError>) -> Void
  ) {
    worker.run { [self] in
      let result: Result<[UInt8]?, ServerError>
      do throws(SnapshotArchiveError) {
        result = .success(try writer.withLock { (writer) throws(SnapshotArchiveError) in try writer.next() })
      } catch {
        result = .failure(.storage(error.description))
      }
      loop.execute { completion(result) }
    }
  }
}

extension SnapshotArchiveWriter {
  convenience init(_ state: any SnapshotContent, size: UInt64, at position: SnapshotPosition, cluster: String = "")
    throws(SnapshotArchiveError)
  {
    let milliseconds = WallClock.nanoseconds / 1_000_000
    let servers = position.configuration.servers.map {
      SnapshotArchiveMetadata.Server(id: $0.id, address: $0.address, isVoter: $0.suffrage == .voter)
    }
    var metadata = SnapshotArchiveMetadata(
      index: position.index, term: position.term, servers: servers, configurationIndex: position.configurationIndex,
      size: Int64(clamping: size), milliseconds: milliseconds)
    metadata.configuration.clusterID = cluster
    metadata.configuration.clusterCreatedAt = HistoryIdentity.creationTime(of: cluster) ?? 0
    try self.init(metadata, modified: milliseconds / 1000) { try state.read(into: $0) }
  }

  /// Writes the whole archive, and blocks until it is durable.
  func save(as name: String, in folder: String, on disk: any Disk) throws {
    let temporary = "\(folder)/archive.tmp"
    let file = try disk.open(temporary, .create)
    defer {
      file.close()
      try? disk.remove(temporary)
    }
    var offset: UInt64 = 0
    while let piece = try next() {
      try file.writePaced(piece, at: offset)
      offset += UInt64(piece.count)
    }
    try file.synchronize()
    try disk.rename(temporary, to: "\(folder)/\(name)")
    try disk.synchronizeDirectory(folder)
  }
}
