/// The position of a committed entry. The file is overwritten in place, so it needs no free space on a full disk.
///
///   0  u64  index
///   8  u64  term
///  16  u32  CRC-32C of both
struct CommitFile: Sendable {
  let disk: any Disk
  let directory: String

  var path: String { directory + "/commit" }

  /// Nil if there is no file.
  ///
  /// - Throws: if the file is torn, damaged or unreadable.
  func load() throws(StorageError) -> (index: LogIndex, term: Term)? {
    let bytes: [UInt8]
    do {
      guard try disk.exists(path) else { return nil }
      bytes = try disk.open(path, .read).read(20, at: 0)
    } catch {
      throw .disk(error)
    }
    guard bytes.count == 20 else {
      throw .corrupt(file: path, offset: UInt64(bytes.count), reason: "the file is too short")
    }
    let (index, term) = bytes.withUnsafeBytes {
      (
        LogIndex(littleEndian: $0.loadUnaligned(as: LogIndex.self)),
        Term(littleEndian: $0.loadUnaligned(fromByteOffset: 8, as: Term.self))
      )
    }
    guard bytes == Self.encode(index: index, term: term) else {
      throw .corrupt(file: path, offset: 0, reason: "the checksum does not match")
    }
    return (index, term)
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
    precondition(bytes.count == 20, "`load` reads exactly 20 bytes")
    return bytes
  }
}
