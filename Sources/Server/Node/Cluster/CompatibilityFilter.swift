import Basics
package import Logging
import Model
import ProconsulBaseSubjects
package import ProconsulKernel
import ProconsulMeshRules
package import ProconsulRaft
import ProconsulSnapshotArchive
import ProconsulStore
import ProconsulSubjects
import ProconsulSystem
import Synchronization

/// Keeps Raft data that would crash servers of older releases from them. Instead of log entries that they cannot apply,
/// they receive a snapshot, without the unknown records that a leader can recreate. If the snapshot has other unknown
/// records, they stay behind, and the log says why.
package final class CompatibilityFilter: Sendable {
  /// Nanoseconds between two snapshots for the same server, which may be unable to restore any of them.
  private static let snapshotPause: UInt64 = 30_000_000_000

  private let members: MemberTable
  private let folder: String
  private let logger: Logger
  /// When a snapshot was last requested for each server, by the monotonic clock.
  private let snapshotRequests = Mutex<[ServerID: UInt64]>([:])
  /// Reasons already logged, since every transfer is retried.
  private let logged = Mutex<Set<String>>([])

  /// - Parameter folder: the directory for temporary snapshots.
  package init(members: MemberTable, folder: String, logger: Logger) {
    self.members = members
    self.folder = folder
    self.logger = logger
  }

  /// The server with this id, if it does not support everything that this release writes.
  package func outdatedServer(_ id: ServerID) -> ServerMember? { members.outdatedPeers.first { $0.id == id } }

  /// Whether the address of an absent server now belongs to a Consul server. Consul's responses do not identify the
  /// responder, so the new server would respond in place of the absent one. It would receive data that is not filtered
  /// for it, and prevent the removal of its predecessor.
  package func hasSuccessor(_ id: ServerID, at address: ServerAddress) -> Bool {
    guard members.hasConsulServers, members.server(id: id)?.status != .alive else { return false }
    return members.servers.contains { $0.rpcAddress == address && $0.status == .alive && $0.isActiveConsul }
  }

  private func logOnce(_ reason: String, _ server: ServerMember) {
    guard logged.withLock({ $0.insert(reason).inserted }) else { return }
    logger.error(
      "replication to an outdated server is paused: it cannot restore the state",
      metadata: ["server": "\(server.name)", "reason": "\(reason)"])
  }

  // MARK: Entries

  /// Why a server must not receive these entries; nil if it may.
  package func refusal(of entries: [LogEntry], for id: ServerID) -> String? {
    guard !entries.isEmpty, let server = outdatedServer(id) else { return nil }
    if let problem = OutdatedServers(members.format, for: server) {
      logOnce(problem.description, server)
      return problem.description
    }
    for entry in entries {
      guard let problem = OutdatedServers(entry.features, among: [server]) else { continue }
      requestSnapshot(for: server, because: problem)
      return problem.description
    }
    return nil
  }

  private func requestSnapshot(for server: ServerMember, because problem: OutdatedServers) {
    let now = MonotonicClock.now()
    let isDue = snapshotRequests.withLock { requests in
      if let last = requests[server.id], now < last + Self.snapshotPause { return false }
      requests[server.id] = now
      return true
    }
    guard isDue else { return }
    logger.info(
      "an outdated server receives a snapshot instead of log entries that it cannot apply",
      metadata: ["server": "\(server.name)", "reason": "\(problem)"])
    members.requestSnapshot(for: server.id)
  }

  // MARK: Snapshots

  /// Prepares a received request for storage: a snapshot from Consul gets a final record that marks the term as
  /// Consul's.
  package func toStore(
    _ request: RaftRequest, _ content: (any SnapshotContent)?, from id: ServerID
  ) -> (request: RaftRequest, content: (any SnapshotContent)?) {
    guard case .installSnapshot(var install) = request, let content, (1..<Int64.max / 2).contains(install.size),
      let sender = members.server(id: id), sender.software.own == nil
    else { return (request, content) }
    let ending = RestoredState.ending(sentByConsulIn: install.term)
    install.size += Int64(ending.count)
    return (.installSnapshot(install), ExtendedContent(content, ending: ending))
  }

  /// Converts a whole snapshot. `completion` runs on this object's queue.
  package func adapt(
    _ original: any SnapshotContent, for server: ServerMember,
    _ completion: @escaping @Sendable (Result<AdaptedSnapshot, PeerFailure>) -> Void
  ) {
    SystemThread.detached(name: "older-snapshot") { [self] in
      do {
        if let problem = OutdatedServers(members.format, for: server) { throw problem }
        completion(.success(try Self.adapt(original, for: server, in: folder)))
      } catch {
        logOnce("\(error)", server)
        completion(.failure(.refused("\(error)")))
      }
    }
  }

  /// - Throws: `OutdatedServers` if the server could not restore the snapshot without data loss.
  static func adapt(
    _ original: any SnapshotContent, for server: ServerMember, in folder: String
  ) throws -> AdaptedSnapshot {
    var selection = Selection(server: server, file: try SpoolFile(in: folder))
    var records = SnapshotRecordReader()
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 16)
    defer { buffer.deallocate() }
    while true {
      let count = try original.read(into: buffer)
      if count == 0 { break }
      try records.consume(UnsafeRawBufferPointer(rebasing: buffer[..<count])) { try selection.add($0) }
    }
    try records.finish { try selection.add($0) }
    return try selection.finish()
  }

  /// Selects the records that a server can restore.
  private struct Selection {
    private static let pieceCount = 64 << 10

    let server: ServerMember
    let file: SpoolFile
    private var pending: [UInt8] = []
    private var size: Int64 = 0

    init(server: ServerMember, file: SpoolFile) {
      self.server = server
      self.file = file
    }

    mutating func add(_ element: SnapshotRecordReader.Element) throws {
      guard let type = element.type else { return try write(nil, element.value) }
      if type == SnapshotRecord.configEntry {
        var reader = MessagePackReader(element.value)
        let entry = try ConfigEntryRequest(from: &reader).entry
        if let problem = OutdatedServers(entry.restoredFeatures, among: [server]) { throw problem }
        if let intentions = legacyIntentions(of: entry) {
          for intention in intentions {
            try intention.messagePack.withUnsafeBytes { try write(SnapshotRecord.legacyIntention, $0) }
          }
          return
        }
      } else if let problem = OutdatedServers([Subjects.feature(ofRecord: type)].compactMap { $0 }, among: [server]) {
        if Subjects.snapshotFormat[type]?.isRenewable == true { return }
        throw problem
      } else if let problem = OutdatedServers(
        try Subjects.snapshotFormat.features(inRecord: element.value, ofType: type), among: [server])
      {
        throw problem
      }
      try write(type, element.value)
    }

    /// The legacy rows of an entry, for releases without this kind of config entry.
    private func legacyIntentions(of entry: ConfigEntry) -> [Intention]? {
      OutdatedServers(entry.features, among: [server]) == nil ? nil : entry.as(ServiceIntentions.self)?.intentions
    }

    private mutating func write(_ type: UInt8?, _ value: UnsafeRawBufferPointer) throws {
      if let type { pending.append(type) }
      pending.append(contentsOf: value)
      if pending.count >= Self.pieceCount { try flush() }
    }

    mutating func finish() throws -> AdaptedSnapshot {
      try flush()
      try file.rewind()
      return AdaptedSnapshot(content: file, size: size)
    }

    private mutating func flush() throws {
      try pending.withUnsafeBytes { try file.write($0) }
      size += Int64(pending.count)
      pending.removeAll(keepingCapacity: true)
    }
  }
}

/// A snapshot converted for one server.
package struct AdaptedSnapshot: Sendable {
  package var content: SpoolFile
  package var size: Int64
}

/// A stream with further bytes at its end.
private final class ExtendedContent: SnapshotContent {
  private let content: any SnapshotContent
  private let ending: Mutex<ArraySlice<UInt8>>

  init(_ content: any SnapshotContent, ending: [UInt8]) {
    self.content = content
    self.ending = Mutex(ending[...])
  }

  func read(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
    let count = try content.read(into: buffer)
    if count > 0 { return count }
    let room = buffer.count
    let piece = ending.withLock { ending in
      defer { ending = ending.dropFirst(room) }
      return ending.prefix(room)
    }
    buffer.copyBytes(from: piece)
    return piece.count
  }
}

extension LogEntry {
  /// What a server must support to apply this entry.
  var features: [LogFeature] {
    // Only KV commands are chunked, and later chunks may start with any byte.
    guard kind == .command, extensions.isEmpty, let first = data.first else { return [] }
    guard first & Command.ignoreFlag == 0 || FirstRelease.isMark(first) else { return [] }
    if let command = try? Subjects.commands.decode(data) { return command.features }
    return [Subjects.commands.feature(ofType: first & ~Command.ignoreFlag)].compactMap { $0 }
  }
}
