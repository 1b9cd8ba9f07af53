/// The position of a committed entry. The file is overwritten in place, so it needs no free space on a full disk. A
/// torn or damaged file counts as absent.
///
///   0  u64  index
///   8  u64  term
///  16  u32  CRC-32C of both
struct CommitFile: Sendable {
  let disk: any Disk
  let directory: String

  private var path: String { directory + "/commit" }

  func load() -> (index: LogIndex, term: Term)? {
    guard let bytes = try? disk.open(path, .read).read(20, at: 0), bytes.count == 20 else { return nil }
    let (index, term) = bytes.withUnsafeBytes {
      (
        LogIndex(littleEndian: $0.loadUnaligned(as: LogIndex.self)),
        Term(littleEndian: $0.loadUnaligned(fromByteOffset: 8, as: Term.self))
      )
    }
    return bytes == Self.encode(index: index, term: term) ? (index, term) : nil
  }

  func store(index: LogIndex, term: Term) throws(DiskError) {
    let exists = try disk.exists(path)
    let file = try disk.open(path, exists ? .readWrite : .create)
    defer { file.close() }
    try file.write(Self.encode(index: index, term: term), at: 0)
    try file.synchronize()
    if !exists { try disk.synchronizeDirectory(directory) }
  }

  private static func encode(index: LogIndex, term: Term) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendLittleEndian(index)
    bytes.appendLittleEndian(term)
    bytes.appendLittleEndian(bytes.withUnsafeBytes { CRC32C.of($0) })
    assert(bytes.count == 20, "`load` reads exactly 20 bytes")
    return bytes
  }
}
