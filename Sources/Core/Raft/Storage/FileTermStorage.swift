import ProconsulTelemetry

/// Term and vote in a small file that is replaced atomically and therefore never half-written. A checksum mismatch means
/// damage; starting without the vote could elect two leaders, so it is an error.
///
///   0  8 bytes  "PCRAFTTM"
///   8  u32      format version
///  12  u32      length of the vote; 0xFFFFFFFF for none
///  16  u64      term
///  24           vote (UTF-8), then u32 CRC-32C of everything before
package final class FileTermStorage: TermStorage {
  private static let magic: [UInt8] = Array("PCRAFTTM".utf8)
  private static let version: UInt32 = 1
  private static let noVote = UInt32.max
  private static let voteBytesMax = 4096

  private let disk: any Disk
  private let directory: String

  private var path: String { directory + "/term" }

  /// The file is `term` in `directory`, which must exist.
  package init(disk: any Disk, directory: String) {
    self.disk = disk
    self.directory = directory
  }

  package func load() throws(StorageError) -> HardState? {
    RaftMetrics.termReads.increment()
    let disk = self.disk
    let path = self.path
    guard try onDisk({ () throws(DiskError) in try disk.exists(path) }) else { return nil }
    let bytes = try onDisk { () throws(DiskError) in
      try disk.open(path, .read).read(Self.voteBytesMax + 64, at: 0)
    }
    // A process that crashed after the rename may not have made it durable.
    try onDisk { () throws(DiskError) in try disk.synchronizeDirectory(directory) }
    return try bytes.withUnsafeBytesTyped { bytes throws(StorageError) in try Self.decode(bytes, path: path) }
  }

  /// After a failure, either the old or the new state is stored: every attempt writes a new file.
  package func store(_ state: HardState) throws(StorageError) {
    RaftMetrics.termWrites.increment()
    try onDisk { () throws(DiskError) in try disk.replace(path, in: directory, with: Self.encode(state)) }
  }

  static func encode(_ state: HardState) -> [UInt8] {
    var bytes = magic
    let vote = state.votedFor.map { Array($0.utf8) }
    bytes.appendLittleEndian(version)
    bytes.appendLittleEndian(vote.map { UInt32(clamping: $0.count) } ?? noVote)
    bytes.appendLittleEndian(state.term)
    bytes.append(contentsOf: vote ?? [])
    bytes.appendLittleEndian(bytes.withUnsafeBytes { CRC32C.of($0) })
    return bytes
  }

  static func decode(_ bytes: UnsafeRawBufferPointer, path: String) throws(StorageError) -> HardState {
    guard bytes.count >= 28, bytes[0..<8].elementsEqual(magic) else {
      throw .corrupt(file: path, offset: 0, reason: "not a term file")
    }
    try bytes.checkSumAndVersion(supported: Self.version, path: path)
    let voteLength = bytes.littleEndian(at: 12, as: UInt32.self)
    guard voteLength != noVote else { return HardState(term: bytes.littleEndian(at: 16, as: UInt64.self)) }
    guard Int(voteLength) == bytes.count - 28 else {
      throw .corrupt(file: path, offset: 12, reason: "the length of the vote is wrong")
    }
    let vote = String(decoding: bytes[24..<24 + Int(voteLength)], as: UTF8.self)
    return HardState(term: bytes.littleEndian(at: 16, as: UInt64.self), votedFor: vote)
  }
}
