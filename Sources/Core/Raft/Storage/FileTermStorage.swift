import ProconsulCodec
import ProconsulTelemetry
import Synchronization

/// Term and vote in a small file that is replaced atomically and therefore never half-written. A checksum mismatch means
/// damage.
///
///   0  8 bytes  "PCRAFTTM"
///   8  u32      format version
///  12  u32      length of the vote; 0xFFFFFFFF for none
///  16  u64      term
///  24           vote (UTF-8)
///               during a loss: index and term of `certain` and of `possible` (u64 each), and u8 flags: 1 `includesVotes`, 2 `isRecovery`
///               u32 CRC-32C of everything before
///
/// Releases up to 0.5 read only version 1. Version 2 keeps them from voting while the server has a loss to make up for, and
/// version 3 from a state that has a data format number.
package final class FileTermStorage: TermStorage {
  private static let magic: [UInt8] = Array("PCRAFTTM".utf8)
  private static let version: UInt32 = 3
  private static let lossBytes = 33
  /// In place of the vote, this stands for `StorageLoss.everything`, which earlier releases understand, too.
  private static let incompleteLog = "(log is incomplete)"
  private static let noVote = UInt32.max
  private static let voteBytesMax = 4096

  private let disk: any Disk
  private let directory: String
  /// The lowest version to write. The lock is held during a write.
  private let versionMin = Mutex<UInt32>(1)

  private var path: String { directory + "/term" }

  /// The file is `term` in `directory`, which must exist.
  package init(disk: any Disk, directory: String) {
    self.disk = disk
    self.directory = directory
  }

  package func load() throws(StorageError) -> HardState? {
    try versionMin.withLock { (lowest) throws(StorageError) in try load(&lowest) }
  }

  private func load(_ lowest: inout UInt32) throws(StorageError) -> HardState? {
    RaftMetrics.termReads.increment()
    let disk = self.disk
    let path = self.path
    guard try onDisk({ () throws(DiskError) in try disk.exists(path) }) else { return nil }
    let bytes = try onDisk { () throws(DiskError) in
      try disk.open(path, .read).read(Self.voteBytesMax + 128, at: 0)
    }
    // A process that crashed after the rename may not have made it durable.
    try onDisk { () throws(DiskError) in try disk.synchronizeDirectory(directory) }
    return try bytes.withBytes { bytes throws(StorageError) in
      let state = try Self.decode(bytes, path: path)
      if bytes.littleEndian(at: 8, as: UInt32.self) == Self.version { lowest = Self.version }
      return state
    }
  }

  /// After a failure, either the old or the new state is stored: every attempt writes a new file.
  package func store(_ state: HardState) throws(StorageError) {
    try versionMin.withLock { (lowest) throws(StorageError) in try store(state, lowest) }
  }

  private func store(_ state: HardState, _ lowest: UInt32) throws(StorageError) {
    RaftMetrics.termWrites.increment()
    let bytes = Self.encode(state, versionMin: lowest)
    try onDisk { () throws(DiskError) in try disk.replace(path, in: directory, with: bytes) }
  }

  /// Changes to version 3 for good.
  func lockOutEarlierReleases() throws(StorageError) {
    try versionMin.withLock { (lowest) throws(StorageError) in
      if let state = try load(&lowest), lowest < Self.version { try store(state, Self.version) }
      lowest = Self.version
    }
  }

  static func encode(_ state: HardState, versionMin: UInt32 = 1) -> [UInt8] {
    let isMarker = state.loss == .everything && state.votedFor == nil
    let loss = isMarker ? nil : state.loss
    let vote = (isMarker ? incompleteLog : state.votedFor).map { Array($0.utf8) }
    var bytes = magic
    bytes.appendLittleEndian(max(loss == nil ? 1 : 2, versionMin))
    bytes.appendLittleEndian(vote.map { UInt32(clamping: $0.count) } ?? noVote)
    bytes.appendLittleEndian(state.term)
    bytes.append(contentsOf: vote ?? [])
    if let loss {
      for number in [loss.certain.index, loss.certain.term, loss.possible.index, loss.possible.term] {
        bytes.appendLittleEndian(number)
      }
      bytes.append((loss.includesVotes ? 1 : 0) | (loss.isRecovery ? 2 : 0))
    }
    bytes.appendLittleEndian(bytes.withUnsafeBytes { CRC32C.of($0) })
    return bytes
  }

  static func decode(_ bytes: UnsafeRawBufferPointer, path: String) throws(StorageError) -> HardState {
    guard bytes.count >= 28, bytes[0..<8].elementsEqual(magic) else {
      throw .corrupt(file: path, offset: 0, reason: "not a term file")
    }
    try bytes.checkSumAndVersion(supported: Self.version, path: path)
    let voteLength = bytes.littleEndian(at: 12, as: UInt32.self)
    let end = 24 + (voteLength == noVote ? 0 : Int(voteLength))
    let hasLoss = bytes.littleEndian(at: 8, as: UInt32.self) > 1 && end < bytes.count - 4
    guard end + (hasLoss ? lossBytes : 0) == bytes.count - 4 else {
      throw .corrupt(file: path, offset: 12, reason: "the length of the vote is wrong")
    }
    var state = HardState(term: bytes.littleEndian(at: 16, as: UInt64.self))
    if voteLength != noVote { state.votedFor = String(decoding: bytes[24..<end], as: UTF8.self) }
    if state.votedFor == incompleteLog { return HardState(term: state.term, loss: .everything) }
    func position(at offset: Int) -> LogPosition {
      LogPosition(
        index: bytes.littleEndian(at: offset, as: UInt64.self),
        term: bytes.littleEndian(at: offset + 8, as: UInt64.self))
    }
    if hasLoss {
      state.loss = StorageLoss(
        certain: position(at: end), possible: position(at: end + 16), includesVotes: bytes[end + 32] & 1 != 0,
        isRecovery: bytes[end + 32] & 2 != 0)
    }
    return state
  }
}

extension RaftStorage {
  /// Makes the releases that know no data format numbers refuse these files. It blocks, and has to precede the first snapshot
  /// with a number: release 0.5 stops at the log entry that raises the number, but loads such a snapshot with a warning.
  func lockOutEarlierReleases() throws(StorageError) { try (term as? FileTermStorage)?.lockOutEarlierReleases() }
}

extension RaftNode {
  package func lockOutEarlierReleases() throws(StorageError) { try storage.lockOutEarlierReleases() }
}
